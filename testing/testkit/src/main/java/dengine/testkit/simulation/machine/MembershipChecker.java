package dengine.testkit.simulation.machine;

import dengine.engine.Configuration;
import dengine.raft.Entry;
import dengine.raft.Membership;
import dengine.raft.Message;
import dengine.raft.SnapshotPoint;
import dengine.testkit.simulation.scenario.Coverage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// Checks that all nodes agree on the committed membership at each index, and that no disk unknown
/// to the cluster participates.
public final class MembershipChecker {

  private record Disk(int node, long incarnation) {}

  private final InvariantChecker checker;
  private final Coverage coverage;

  /// By the index of their entry, as they were applied; that of the founders has none.
  private final TreeMap<Long, Membership> applied = new TreeMap<>();

  /// The terms in which they were appended.
  private final Map<Long, Long> terms = new HashMap<>();

  /// What nodes have said is committed.
  private final Map<Long, Membership> claimed = new HashMap<>();

  private final Map<Integer, Configuration> shown = new HashMap<>();
  private final Set<Disk> recognised = new HashSet<>();
  private final Set<Disk> wiped = new HashSet<>();

  /// Disks on which it is written who founded the cluster.
  private final Set<Disk> founded = new HashSet<>();

  /// Founders that only a lost disk had stored. That node was alone, so nothing came of it, though
  /// a late message may still name them.
  private final Set<Membership> forsaken = new HashSet<>();

  /// Whether there were three voters once since there was one.
  private boolean many;

  /// Whether there was one voter once since there were three.
  private boolean alone;

  MembershipChecker(InvariantChecker checker, Coverage coverage) {
    this.checker = checker;
    this.coverage = coverage;
  }

  /// The last one that was applied anywhere; [Membership#NONE] while no cluster is founded.
  public Membership last() {
    return applied.isEmpty() ? Membership.NONE : applied.lastEntry().getValue();
  }

  public boolean isFounded() {
    return !applied.isEmpty();
  }

  /// A node wrote down who founds the cluster.
  void founded(SimulatedMachine node, Membership founders) {
    if (founders.equals(Membership.NONE)) {
      return;
    }
    Membership known = applied.get(0L);
    if (known == null || isForsaken(known)) {
      applied.put(0L, founders);
    }
    checker.check(
        known == null || isForsaken(known) || isSame(known, founders) || isForsaken(founders),
        node,
        "a cluster was bootstrapped with " + known + ", and another with " + founders);
    founded.add(disk(founders, node.id()));
    founders.members().forEach(id -> recognised.add(disk(founders, id)));
    alone |= founders.voters().size() == 1;
    many |= founders.voters().size() >= 3;
  }

  private static Disk disk(Membership membership, int id) {
    return new Disk(id, membership.member(id).incarnation());
  }

  /// Founders may have been configured with another address each.
  private static boolean isSame(Membership one, Membership other) {
    return one.voters().equals(other.voters())
        && one.learners().equals(other.learners())
        && one.members().stream().allMatch(id -> disk(one, id).equals(disk(other, id)));
  }

  /// A node's new disk has nothing of the old one.
  void wiped(int node, long incarnation) {
    wiped.add(new Disk(node, incarnation));
  }

  /// A node's disk is lost.
  void loses(int node) {
    founded.removeIf(disk -> disk.node() == node);
    Membership founders = applied.get(0L);
    boolean alone = founded.isEmpty() && applied.size() == 1;
    if (alone && founders != null && founders.voters().size() > 1) {
      forsaken.add(founders);
      applied.clear();
      coverage.hit("founded alone and lost");
    }
  }

  private boolean isForsaken(Membership founders) {
    return forsaken.stream().anyMatch(each -> isSame(each, founders));
  }

  /// A member told a node whether the cluster knows its disk.
  void tells(SimulatedMachine from, int to, Message.Recognize answer) {
    if (!answer.member()) {
      coverage.hit("new disk not recognised");
      return;
    }
    Disk disk = new Disk(to, answer.incarnation());
    boolean known =
        from.cluster().machines().values().stream()
            .flatMap(machine -> machine.disk().log().stream())
            .flatMap(log -> log.configurations().stream())
            .anyMatch(it -> it.isMember(to) && disk(it, to).equals(disk));
    checker.check(known, from, "it recognised " + disk + ", which no configuration has");
    recognised.add(disk);
  }

  /// A node said something that only members say.
  void acts(SimulatedMachine node, Message message) {
    long incarnation = node.disk().log().map(log -> log.meta().incarnation()).orElse(0L);
    checker.check(
        recognised.contains(new Disk(node.id(), incarnation)),
        node,
        "it said " + message + " before any node recognised its disk " + incarnation);
  }

  /// An entry was applied for the first time.
  void committed(SimulatedMachine node, Entry entry) {
    if (entry.kind() != Entry.Kind.MEMBERSHIP) {
      return;
    }
    Membership next = Membership.decode(entry.payload());
    Membership before = last();
    Membership claim = claimed.get(entry.index());
    checker.check(
        claim == null || claim.equals(next),
        node,
        "the configuration of " + entry.index() + " is " + next + ", a message said " + claim);
    count(entry, before, next);
    applied.put(entry.index(), next);
    terms.put(entry.index(), entry.term());
  }

  /// A node shows what it goes by.
  void shows(SimulatedMachine node, Configuration configuration) {
    if (configuration.equals(shown.put(node.id(), configuration)) || !configuration.committed()) {
      return;
    }
    Membership membership = configuration.membership();
    if (configuration.index() == 0) {
      Membership founders = applied.get(0L);
      checker.check(
          founders == null
              || membership.equals(Membership.NONE)
              || isSame(founders, membership)
              || isForsaken(membership),
          node,
          "its initial members are " + membership + ", but the cluster's are " + founders);
      return;
    }
    Membership known = claimed.putIfAbsent(configuration.index(), membership);
    Membership there = applied.getOrDefault(configuration.index(), known);
    checker.check(
        there == null || there.equals(membership),
        node,
        "at index " + configuration.index() + " it has " + membership + ", others " + there);
  }

  void snapshotHas(SimulatedMachine node, SnapshotPoint point) {
    Map.Entry<Long, Membership> there = applied.floorEntry(point.position().index());
    boolean same =
        there != null
            && there.getKey() == point.membershipIndex()
            && (there.getKey() == 0
                ? isSame(there.getValue(), point.membership()) || isForsaken(point.membership())
                : there.getValue().equals(point.membership()));
    checker.check(same, node, "it has a snapshot with " + point + " where others have " + there);
  }

  private void count(Entry entry, Membership before, Membership next) {
    if (next.isJoint()) {
      coverage.hit("joint configuration");
      int leader = checker.leader(entry.term());
      if (leader != 0 && !next.voters().contains(leader)) {
        coverage.hit("leader gave away its own vote");
      }
      return;
    }
    if (before.isJoint() && terms.getOrDefault(applied.lastKey(), 0L) < entry.term()) {
      coverage.hit("joint configuration left by another leader");
    }
    List<Integer> voters = next.voters();
    for (int id : voters) {
      if (wiped.remove(disk(next, id))) {
        coverage.hit("voter again after its disk was lost");
      }
    }
    if (voters.size() == 1) {
      coverage.hitIf(many, "three voters reduced to one");
      alone = true;
      many = false;
    } else if (voters.size() >= 3) {
      coverage.hitIf(alone, "lone voter grown to three");
      alone = false;
      many = true;
    }
    if (before.isJoint()) {
      Set<Integer> left = new HashSet<>(before.outgoing());
      voters.forEach(left::remove);
      coverage.hitIf(
          !left.isEmpty() && voters.size() == before.outgoing().size(), "voter replaced");
      coverage.hitIf(voters.size() > before.outgoing().size(), "learner promoted");
    }
  }
}
