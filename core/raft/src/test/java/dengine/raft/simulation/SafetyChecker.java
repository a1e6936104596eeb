package dengine.raft.simulation;

import dengine.raft.Effect;
import dengine.raft.Entry;
import dengine.raft.HardState;
import dengine.raft.Membership;
import dengine.raft.Message;
import dengine.raft.Position;
import dengine.raft.Raft;
import dengine.raft.RaftOptions;
import dengine.raft.RoleChange;
import dengine.raft.SnapshotPoint;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.regex.Matcher;

/// Checks the safety properties of Raft (Figure 3 of the paper) and the durability rules D1-D9 on
/// every effect of every node. It watches each [Scenario] and each [Simulation].
public final class SafetyChecker {

  /// A safety property is violated.
  static final class Violation extends AssertionError {
    private static final long serialVersionUID = 1;

    Violation(String what) {
      super(what);
    }
  }

  /// The cluster makes no progress.
  static final class Stuck extends AssertionError {
    private static final long serialVersionUID = 1;

    Stuck(String what) {
      super(what);
    }
  }

  private static final int LARGEST_ENTRY = 400;

  private record Link(Entry entry, Position previous) {}

  /// The committed configurations by the index of their entry.
  private final TreeMap<Long, Membership> configurations = new TreeMap<>();

  private final Map<Integer, SimulatedNode> nodes = new TreeMap<>();
  private final Map<Long, Integer> leaders = new HashMap<>();
  private final Map<Position, Link> links = new HashMap<>();
  private final Map<Integer, HardState> promised = new HashMap<>();
  private final List<Entry> committed = new ArrayList<>();

  /// The term in which each committed entry was committed; it may be later than the term of the
  /// entry.
  private final List<Long> committedIn = new ArrayList<>();

  private boolean checksPromises = true;
  private Optional<ClusterTimeChecker> time = Optional.empty();

  SafetyChecker(Membership membership) {
    configurations.put(0L, membership);
  }

  /// The committed entries up to an index.
  List<Entry> history(long upTo) {
    return List.copyOf(committed.subList(0, (int) upTo));
  }

  /// The last committed configuration.
  Membership membership() {
    return configurations.lastEntry().getValue();
  }

  /// Checks only outcomes, not what must be durable first. An injected bug must be found by its
  /// effect on users.
  void ignorePromises() {
    checksPromises = false;
  }

  /// Also checks the cluster time against the simulated time.
  void compareTime(ClusterTimeChecker passed) {
    time = Optional.of(passed);
  }

  void add(SimulatedNode node) {
    nodes.put(node.id(), node);
  }

  /// Entries known to be committed, from index 1 on.
  List<Entry> committed() {
    return committed;
  }

  /// A node's disk is lost, and its promises with it. A double vote would still show by two leaders
  /// in one term.
  void forget(int node) {
    promised.remove(node);
  }

  /// Number of elected leaders.
  int elections() {
    return leaders.size();
  }

  /// Checks one effect at the moment it leaves the core.
  void see(SimulatedNode node, Effect effect) {
    switch (effect) {
      case Effect.Persist write -> seePersist(node, write);
      case Effect.Send(int to, Message message) -> seeSend(node, to, message);
      case Effect.Apply(List<Entry> entries) -> seeApply(node, entries);
      case Effect.Announce(RoleChange change) -> seeRole(node, change);
      case Effect.Fatal(Throwable cause) -> {
        if (cause instanceof Violation violation) {
          throw violation;
        }
        if (!node.isExpectedToFail()) {
          throw new IllegalStateException("node " + node.id() + " stopped: " + cause, cause);
        }
      }
      case Effect.Install(SnapshotPoint point) -> node.handOutAfter(point.position().index());
      case Effect.Configured(long index, Membership membership, boolean isCommitted) -> {
        if (isCommitted && index > 0) {
          Membership known = configurations.get(index);
          // The effect comes before the check of the commit index, by which this class learns of
          // the configuration.
          check(
              known == null || known.equals(membership),
              node,
              "committed configuration {} is {}, not {}",
              index,
              known,
              membership);
        }
      }
      case Effect.ReadEntries unused -> {}
      case Effect.ServeReads unused -> {}
      case Effect.Accept unused -> {}
      case Effect.Refuse unused -> {}
      case Effect.Compact unused -> {}
      case Effect.SendSnapshot unused -> {}
      case Effect.FetchSnapshot unused -> {}
      case Effect.Found unused -> {}
    }
  }

  /// Checks the state of a node after an event.
  void seeState(SimulatedNode node, long commitBefore) {
    Raft raft = node.raft();
    long commit = raft.commit();
    check(commit >= commitBefore, node, "commit went back from {} to {}", commitBefore, commit);
    check(raft.applied() <= commit, node, "applied {} of {}", raft.applied(), commit);
    for (long index = commitBefore + 1; index <= commit; index++) {
      commit(node, node.disk().written().entry(index));
    }
    seeLoad(node, raft, raft.load());
  }

  /// Everything that waits in a core has a bound.
  private void seeLoad(SimulatedNode node, Raft raft, Raft.Load load) {
    RaftOptions o = node.options();
    check(load.pendingReads() <= o.maxPendingReads(), node, "reads without bound: {}", load);
    check(
        load.applyingBytes() < 2L * o.maxApplyBytes() + LARGEST_ENTRY,
        node,
        "hands out without bound: {}",
        load);
    check(
        load.tailBytes()
            <= o.maxTailBytes() + 2 * o.maxUnappliedBytes() + o.maxMessageBytes() + LARGEST_ENTRY,
        node,
        "keeps entries without bound: {}",
        load);
    check(
        load.unappliedBytes() <= load.tailBytes() + load.applyingBytes(),
        node,
        "counts entries as not applied that are neither in memory nor being applied: {}",
        load);
    check(
        load.unappliedBytes() == 0 || raft.applied() < raft.last().index(),
        node,
        "counts entries as not applied, and has applied everything: {}",
        load);
    int members = nodes.size();
    check(load.held() <= 3 * members * load.unwritten(), node, "holds without bound: {}", load);
  }

  private void commit(SimulatedNode node, Entry entry) {
    if (entry.index() <= committed.size()) {
      Entry known = committed.get((int) entry.index() - 1);
      check(known.equals(entry), node, "committed {} where {} is committed", entry, known);
      return;
    }
    check(entry.index() == committed.size() + 1, node, "committed {} after a gap", entry);
    // By the configuration before the commit, or by the one that the commit led to.
    Membership current = node.raft().membership();
    check(
        isOnQuorum(entry, membership()) || isOnQuorum(entry, current),
        node,
        "committed {}, which no quorum holds durably",
        entry);
    committed.add(entry);
    time.ifPresent(passed -> passed.committed(entry));
    if (entry.kind() == Entry.Kind.MEMBERSHIP) {
      configurations.put(entry.index(), Membership.decode(entry.payload()));
    }
    committedIn.add(node.raft().hardState().term());
  }

  private boolean isOnQuorum(Entry entry, Membership membership) {
    return isQuorum(
        membership,
        id -> {
          SimulatedNode voter = nodes.get(id);
          return voter != null && voter.holds(entry.position());
        });
  }

  /// Whether these nodes are a quorum, by its definition: a majority of the voters and, of a joint
  /// configuration, a majority of the outgoing voters.
  public static boolean isQuorum(Membership membership, Predicate<Integer> isThere) {
    return isMajority(membership.voters(), isThere)
        && (!membership.isJoint() || isMajority(membership.outgoing(), isThere));
  }

  private static boolean isMajority(List<Integer> voters, Predicate<Integer> isThere) {
    return 2 * voters.stream().filter(isThere).count() > voters.size();
  }

  private void seePersist(SimulatedNode node, Effect.Persist write) {
    Position previous = node.disk().written().last();
    if (write.reset().isPresent()) {
      previous = write.reset().get().position();
      check(
          previous.equals(committed.get((int) previous.index() - 1).position()),
          node,
          "C3: resets its log to {}, which is not what is committed",
          previous);
    }
    if (write.truncateFrom() > 0) {
      previous = node.disk().written().at(write.truncateFrom() - 1);
    }
    for (Entry entry : write.entries()) {
      Link link = new Link(entry, previous);
      Link known = links.putIfAbsent(entry.position(), link);
      time.ifPresent(passed -> passed.written(entry));
      check(known == null || known.equals(link), node, "log matching: {} is not {}", link, known);
      previous = entry.position();
    }
    write.hardState().ifPresent(next -> seeHardState(node, next));
  }

  private void seeHardState(SimulatedNode node, HardState next) {
    HardState before = node.disk().written().hard();
    check(next.term() >= before.term(), node, "term went back from {} to {}", before, next);
    check(
        next.term() > before.term() || before.vote() == 0 || before.vote() == next.vote(),
        node,
        "vote changed within the term from {} to {}",
        before,
        next);
    if (checksPromises) {
      HardState promise = promised.getOrDefault(node.id(), HardState.INITIAL);
      check(
          next.term() > promise.term()
              || (next.term() == promise.term()
                  && (promise.vote() == 0 || promise.vote() == next.vote())),
          node,
          "promised {}, now {}",
          promise,
          next);
    }
  }

  /// No message may promise what a crash could take back (D1-D7).
  private void seeSend(SimulatedNode node, int to, Message message) {
    if (!checksPromises) {
      return;
    }
    SimulatedDisk.Image durable = node.disk().durable();
    HardState own = durable.hard();
    switch (message) {
      case Message.Vote(long term, boolean granted, boolean pre) when granted && !pre -> {
        check(own.equals(new HardState(term, to)), node, "D1: granted {} with {}", message, own);
        promised.put(node.id(), new HardState(term, to));
      }
      case Message.AskVote ask when !ask.pre() -> {
        HardState needed = new HardState(ask.term(), node.id());
        check(own.equals(needed), node, "D2/D3: sent {} with {} on disk", ask, own);
        check(durable.holds(ask.last()), node, "D3: sent {} with {}", ask, durable.last());
        promised.put(node.id(), needed);
      }
      case Message.Replicated ack -> {
        check(own.term() >= ack.term(), node, "D4: sent {} with {} on disk", ack, own);
        Position at = node.disk().written().at(ack.matched());
        check(durable.holds(at), node, "D4: sent {}, durable to {}", ack, durable.last());
      }
      case Message.Replicate replicate ->
          check(own.term() >= replicate.term(), node, "D6: sent {} with {}", replicate, own);
      case Message.Heartbeat beat ->
          check(own.term() >= beat.term(), node, "D6: sent {} with {} on disk", beat, own);
      case Message.OfferSnapshot offer ->
          check(own.term() >= offer.term(), node, "D6: sent {} with {}", offer, own);
      case Message.Vote unused -> {}
      case Message.AskVote unused -> {}
      case Message.Conflict unused -> {}
      case Message.HeartbeatAck unused -> {}
      case Message.Outdated unused -> {}
      case Message.Introduce unused -> {}
      case Message.Recognize unused -> {}
      case Message.NotMember unused -> {}
      case Message.Transfer unused -> {}
      case Message.Forward unused -> {}
      case Message.CampaignNow unused -> {}
    }
  }

  private void seeApply(SimulatedNode node, List<Entry> entries) {
    for (Entry entry : entries) {
      check(entry.index() == node.handedOut() + 1, node, "applies {} out of order", entry);
      node.handOut(entry);
      if (checksPromises) {
        check(
            node.disk().durable().holds(entry.position()),
            node,
            "D9: applies {}, durable to {}",
            entry,
            node.disk().durable().last());
      }
      if (entry.index() <= committed.size()) {
        Entry known = committed.get((int) entry.index() - 1);
        check(known.equals(entry), node, "applies {} instead of {}", entry, known);
      }
    }
  }

  private void seeRole(SimulatedNode node, RoleChange change) {
    if (change.role() != RoleChange.Kind.LEADER) {
      return;
    }
    Integer other = leaders.putIfAbsent(change.term(), node.id());
    check(other == null, node, "election safety: term {} has leader {}", change.term(), other);
    SimulatedDisk.Image log = node.disk().written();
    // §5.4: a node that learns late of its election may find that a later term has committed
    // entries since.
    Optional<Entry> missing =
        committed.stream()
            .filter(e -> committedIn.get((int) e.index() - 1) < change.term())
            .filter(e -> !log.holds(e.position()))
            .findFirst();
    check(
        missing.isEmpty(),
        node,
        "leader completeness: leads term {} without {}",
        change.term(),
        missing);
  }

  private static void check(boolean holds, SimulatedNode node, String what, Object... values) {
    if (!holds) {
      String text = what;
      for (Object value : values) {
        text = text.replaceFirst("\\{}", Matcher.quoteReplacement(String.valueOf(value)));
      }
      throw new Violation("node " + node.id() + ": " + text);
    }
  }

  /// Checks that the cluster time never runs faster than real time: a key with a lifetime of a
  /// minute lives at least a minute, whichever node leads, and whatever times were in truncated
  /// entries.
  static final class ClusterTimeChecker {

    private static final double NANOS_PER_MILLI = 1e6;

    /// Times are whole milliseconds.
    private static final double ROUNDING = 1.001;

    private final LongSupplier realNanos;
    private final double drift;
    private final Map<Position, Long> made = new HashMap<>();
    private long latest;

    /// The least lead of the cluster time over real time so far.
    private double leastAhead = Double.MAX_VALUE;

    /// @param drift by how much a clock may run faster than real time
    ClusterTimeChecker(LongSupplier realNanos, double drift) {
      this.realNanos = realNanos;
      this.drift = drift;
    }

    /// A leader reads the clock for an entry that it will append later.
    void stamped(Position position) {
      made.put(position, realNanos.getAsLong());
    }

    /// A node writes an entry; the first such node has created it.
    void written(Entry entry) {
      made.putIfAbsent(entry.position(), realNanos.getAsLong());
    }

    /// An entry is committed.
    void committed(Entry entry) {
      if (entry.time() < latest) {
        throw new SafetyChecker.Violation(
            "cluster time goes back from " + latest + " to " + entry.time() + " with " + entry);
      }
      latest = entry.time();
      double real = made.get(entry.position()) / NANOS_PER_MILLI * (1 + drift);
      double ahead = entry.time() - real;
      if (ahead > leastAhead + ROUNDING) {
        throw new SafetyChecker.Violation(
            "cluster time passes by "
                + (ahead - leastAhead)
                + " ms more than real time with "
                + entry
                + " at "
                + entry.time());
      }
      leastAhead = Math.min(leastAhead, ahead);
    }
  }
}
