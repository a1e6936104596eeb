package dengine.testkit.simulation.machine;

import dengine.engine.NodeStatus;
import dengine.engine.ReplicaStatus;
import dengine.engine.spi.LogStore;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageException;
import dengine.raft.HardState;
import dengine.raft.Message;
import dengine.raft.Position;
import dengine.raft.Raft;
import dengine.raft.RaftOptions;
import dengine.raft.RecoveredLog;
import dengine.storage.FileStorageEngine;
import dengine.testkit.simulation.Violation;
import dengine.testkit.simulation.scenario.Coverage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Checks Raft's safety invariants against every message and status of a node. It detects two
/// leaders in a term, terms and votes that regress, two states at one revision, and messages that
/// acknowledge data that is not on disk (Figure 3 of the paper; rules D1-D9).
public final class InvariantChecker {

  /// A disk check opens a copy of the disk, so only some acknowledgements are checked. Votes are
  /// rare, so a larger share of them is checked.
  private static final int LOOK_ONE_ACKNOWLEDGEMENT_IN = 40;

  private static final int LOOK_ONE_VOTE_IN = 4;

  private static final int LARGEST_ENTRY = 1000;
  private static final int MAX_CALLS = 500;

  private final RandomGenerator random;
  private final Map<Long, Integer> leaders = new HashMap<>();
  private final Map<Integer, Long> terms = new HashMap<>();
  private final Map<Long, Integer> votes = new HashMap<>();
  private final Map<Long, Long> states = new HashMap<>();
  private final MembershipChecker memberships;
  private final CommittedLogChecker committed;
  private final SnapshotTransferCoverage snapshotTransferCoverage;

  /// What a node showed last.
  private record Shown(SystemUnderTest.RunningNode running, long position) {}

  private final Map<Integer, Shown> shown = new HashMap<>();

  /// The nodes that have started without a state, because a part was corrupted on purpose.
  private final Set<Integer> lostState = new HashSet<>();

  private final Coverage coverage;
  private @Nullable Violation first;
  private boolean judges = true;
  private boolean looksAtDisks = true;
  private boolean checksSnapshots = true;
  private long looks;
  private long trace;

  public InvariantChecker(RandomGenerator random, Coverage coverage) {
    this.random = random;
    this.coverage = coverage;
    this.memberships = new MembershipChecker(this, coverage);
    this.committed = new CommittedLogChecker(this, memberships);
    this.snapshotTransferCoverage = new SnapshotTransferCoverage(coverage);
  }

  /// Who takes part.
  public MembershipChecker memberships() {
    return memberships;
  }

  /// What was applied.
  public CommittedLogChecker committed() {
    return committed;
  }

  /// The leader of a term, or 0 if none was seen.
  int leader(long term) {
    return leaders.getOrDefault(term, 0);
  }

  /// A node has another disk than before, so the promises it made with the old one are forgotten.
  /// Elections are still checked, by the leaders of each term.
  void wiped(int node) {
    memberships.loses(node);
    terms.remove(node);
    votes.keySet().removeIf(key -> key % 64 == node);
  }

  /// A disk was rolled back on purpose, so terms and votes may be used again.
  public void forgetElections() {
    leaders.clear();
    terms.clear();
    votes.clear();
  }

  /// A node has a snapshot, its own or a copy of another one's.
  void hasSnapshot(SimulatedMachine node, SnapshotStore.Snapshot snapshot) {
    if (checksSnapshots) {
      committed.hasSnapshot(node, snapshot);
    }
    snapshotTransferCoverage.arrived(node);
  }

  /// A node starts or resumes receiving a snapshot.
  void receives(SimulatedMachine node, long received) {
    snapshotTransferCoverage.begins(node, received);
  }

  /// A node has found a part that was corrupted on purpose, so alarms about it are justified.
  void startedWithoutState(int node) {
    lostState.add(node);
    coverage.hit("started without a state");
  }

  /// Checks only outcomes. Used for injected bugs, which must be found by their effects on users.
  public void ignoreDisks() {
    looksAtDisks = false;
  }

  /// Accepts anything, for nodes that are in a run only to disturb others.
  public void ignoreViolations() {
    judges = false;
  }

  /// Accepts any snapshot, for runs whose nodes differ on purpose and so cannot use [#sees].
  public void ignoreSnapshots() {
    checksSnapshots = false;
  }

  /// The number of disk checks so far.
  public long looks() {
    return looks;
  }

  /// The number of elections.
  public int elections() {
    return leaders.size();
  }

  /// Digest of everything that was seen.
  public long trace() {
    return trace;
  }

  public void mix(long what) {
    trace = Long.rotateLeft(trace * 0x9e3779b97f4a7c15L + what, 23);
  }

  void sends(SimulatedMachine from, int to, Message message) {
    mix(from.id() * 31L + to);
    mix(digest(message));
    if (!(message instanceof Message.Introduce
        || message instanceof Message.Transfer
        || message instanceof Message.Forward)) {
      memberships.acts(from, message);
    }
    switch (message) {
      case Message.Replicate unused -> leads(from, message.term());
      case Message.Heartbeat unused -> leads(from, message.term());
      case Message.OfferSnapshot unused -> leads(from, message.term());
      case Message.Vote vote when vote.granted() && !vote.pre() -> {
        advances(from, message);
        votes(from, vote.term(), to);
        look(from, message, to);
      }
      case Message.AskVote ask when !ask.pre() -> {
        advances(from, message);
        votes(from, ask.term(), from.id());
        look(from, message, from.id());
      }
      case Message.Replicated unused -> {
        advances(from, message);
        look(from, message, to);
      }
      case Message.Vote unused -> coverage.hit("vote denied");
      case Message.Conflict unused -> coverage.hit("logs in conflict");
      case Message.Outdated unused -> coverage.hit("leader told that its term is over");
      case Message.CampaignNow unused -> coverage.hit("asked to take over");
      case Message.Recognize response -> memberships.tells(from, to, response);
      case Message.NotMember unused -> coverage.hit("told that it is no longer a member");
      case Message.Transfer.Ask ask -> snapshotTransferCoverage.asks(from, to, ask);
      case Message.Transfer.End end -> snapshotTransferCoverage.ends(end);
      case Message.Forward unused -> coverage.hit("calls passed on to the leader");
      case Message.Transfer.Piece unused -> {}
      case Message.Introduce unused -> {}
      case Message.AskVote unused -> {}
      case Message.HeartbeatAck unused -> {}
    }
  }

  /// A node that has promised something in a term can never be in an earlier one again.
  private void advances(SimulatedMachine node, Message message) {
    long known = terms.getOrDefault(node.id(), 0L);
    check(message.term() >= known, node, "its term went from " + known + " to " + message);
    terms.put(node.id(), message.term());
  }

  private void leads(SimulatedMachine node, long term) {
    Integer other = leaders.putIfAbsent(term, node.id());
    check(
        other == null || other == node.id(),
        node,
        "election safety: it leads term " + term + ", and so does node " + other);
  }

  private void votes(SimulatedMachine node, long term, int candidate) {
    Integer before = votes.putIfAbsent(term * 64 + node.id(), candidate);
    check(
        before == null || before == candidate,
        node,
        "it voted in term " + term + " for " + before + " and for " + candidate);
  }

  /// Opens what would be left of the disk and checks that the promise is on it.
  private void look(SimulatedMachine node, Message message, int candidate) {
    int oneIn =
        message instanceof Message.Replicated ? LOOK_ONE_ACKNOWLEDGEMENT_IN : LOOK_ONE_VOTE_IN;
    if (!looksAtDisks || random.nextInt(oneIn) != 0 || node.disk().isCorrupt()) {
      return;
    }
    looks++;
    MachineDisk disk = node.disk();
    try (FileStorageEngine left = disk.reopen(disk.platter())) {
      LogStore.Recovered found = left.log().recovered();
      HardState hard = found.hardState();
      check(hard.term() >= message.term(), node, "sent " + message + " with " + hard + " on disk");
      if (message instanceof Message.Vote || message instanceof Message.AskVote) {
        check(
            hard.term() > message.term() || hard.vote() == candidate,
            node,
            "sent " + message + " for " + candidate + " with " + hard + " on disk");
      } else if (message instanceof Message.Replicated ack) {
        checkHolds(node, ack, found);
      }
    } catch (StorageException corrupt) {
      throw violated(new Violation("node " + node.id() + " could not read its own disk", corrupt));
    }
  }

  /// What is acknowledged is there, and it is what the node wrote there: an entry of another term,
  /// whose truncation was lost, is not.
  private void checkHolds(SimulatedMachine node, Message.Replicated ack, LogStore.Recovered found) {
    long index = ack.matched();
    check(
        found.log().lastIndex() >= index,
        node,
        "sent " + ack + " with entries to " + found.log().lastIndex() + " on disk");
    Optional<Position> written = node.disk().log().flatMap(log -> log.image().at(index));
    if (written.isPresent() && index >= found.log().base().index()) {
      long there = termAt(found.log(), index);
      check(
          written.get().term() == there,
          node,
          "sent %s for an entry of term %d, on disk is one of %d"
              .formatted(ack, written.get().term(), there));
    }
  }

  private static long termAt(RecoveredLog log, long index) {
    long term = log.base().term();
    for (RecoveredLog.TermRun run : log.runs()) {
      if (run.firstIndex() <= index) {
        term = run.term();
      }
    }
    return term;
  }

  /// Compares what a node shows with what others showed at the same revision.
  public void sees(SimulatedMachine node) {
    SystemUnderTest.RunningNode running = node.running();
    if (running == null) {
      return;
    }
    memberships.shows(node, running.node().membership());
    long position = running.position();
    Shown before = shown.get(node.id());
    if (before == null || !before.running.equals(running)) {
      before = new Shown(running, 0);
    }
    if (position == before.position) {
      return;
    }
    check(
        position > before.position,
        node,
        "its state went back from " + before.position + " to " + position);
    shown.put(node.id(), new Shown(running, position));
    committed.applied(node, before.position, position);
    long hash = running.digest();
    mix(hash);
    Long known = states.putIfAbsent(position, hash);
    check(
        known == null || known == hash,
        node,
        "at position " + position + " it has a state that differs from another node's");
    checkNoAlarm(node, running);
  }

  /// The states are equal, so the nodes' own comparison must not say otherwise.
  private void checkNoAlarm(SimulatedMachine node, SystemUnderTest.RunningNode running) {
    ReplicaStatus replicas = running.node().replicas();
    coverage.hitIf(replicas.agreedIndex() > 0, "digests compared");
    coverage.hitIf(
        lostState.contains(node.id())
            && replicas.member(node.id()).filter(it -> it.repairs() > 0).isPresent(),
        "repaired after a start without a state");
    if (!running.mayDiverge()
        && ((replicas.divergences() > 0 && lostState.isEmpty())
            || replicas.members().stream().anyMatch(this::isFalseAlarm))) {
      check(false, node, "it raised an alarm although all states are equal: " + replicas);
    }
  }

  private boolean isFalseAlarm(ReplicaStatus.Member member) {
    return member.state().isAlarming()
        && !(member.state() != ReplicaStatus.State.DISPUTED && lostState.contains(member.id()));
  }

  /// Whatever waits in a node has a bound.
  public void bounds(SimulatedMachine node, NodeStatus status) {
    Raft.Load core = status.load().core();
    RaftOptions o = node.parameters().raft();
    SystemUnderTest.RunningNode running = node.running();
    long largest = LARGEST_ENTRY + (running == null ? 0 : running.largestBatch());
    long entries = o.maxTailBytes() + 2 * o.maxUnappliedBytes() + o.maxMessageBytes() + largest;
    check(
        core.pendingReads() <= o.maxPendingReads()
            && core.applyingBytes() < 2L * o.maxApplyBytes() + largest
            && core.tailBytes() <= entries
            && core.held() <= 3 * node.parameters().machines() * core.unwritten()
            && core.unappliedBytes() <= core.tailBytes() + core.applyingBytes()
            && status.load().calls() <= MAX_CALLS + (running == null ? 0 : running.burstCalls())
            && status.load().readers() <= MAX_CALLS,
        node,
        "too much work is pending: " + status.load());
  }

  /// Says the same in every process: no identity hashes.
  private static long digest(Message message) {
    long kind = message.getClass().getSimpleName().hashCode();
    return switch (message) {
      case Message.Replicate m ->
          kind ^ m.term() ^ (m.previous().index() << 16) ^ ((long) m.entries().size() << 40);
      case Message.Replicated m -> kind ^ m.term() ^ (m.matched() << 16);
      case Message.Transfer.Piece m -> kind ^ m.offset() ^ ((long) m.bytes().length << 40);
      default -> kind ^ message.term();
    };
  }

  public void check(boolean holds, SimulatedMachine node, String what) {
    if (!holds && judges) {
      throw violated(new Violation("node " + node.id() + ": " + what));
    }
  }

  /// Records the violation, because an engine treats anything thrown inside it as its own bug.
  public Violation violated(Violation violation) {
    if (first == null) {
      first = violation;
    }
    return first;
  }

  /// Throws what was found, if anything was.
  public void verify() {
    if (first != null) {
      throw first;
    }
  }
}
