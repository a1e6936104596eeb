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

  /// Applied configurations, by the index of their entry. The initial configuration has no entry.
  private final TreeMap<Long, Membership> applied = new TreeMap<>();

  /// The terms in which they were appended.
  private final Map<Long, Long> terms = new HashMap<>();

  /// What nodes have said is committed.
  private final Map<Long, Membership> claimed = new HashMap<>();

  private final Map<Integer, Configuration> shown = new HashMap<>();
  private final Set<Disk> recognised = new HashSet<>();
  private final Set<Disk> wiped = new HashSet<>();

  /// Disks that store the cluster's initial members.
  private final Set<Disk> bootstrapDisks = new HashSet<>();

  /// Initial memberships that only a lost disk had stored. That node was alone, so they had no
  /// effect, though a late message may still name them.
  private final Set<Membership> forsaken = new HashSet<>();

  /// Whether there were three voters once since there was one.
  private boolean many;

  /// Whether there was one voter once since there were three.
  private boolean alone;

  MembershipChecker(InvariantChecker checker, Coverage coverage) {
    this.checker = checker;
    this.coverage = coverage;
  }

  /// The last one that was applied anywhere, or [Membership#NONE] before the cluster is
  /// bootstrapped.
  public Membership last() {
    return applied.isEmpty() ? Membership.NONE : applied.lastEntry().getValue();
  }

  public boolean isBootstrapped() {
    return !applied.isEmpty();
  }

  /// A node has stored the initial members of the cluster.
  void bootstrapped(SimulatedMachine node, Membership initialMembers) {
    if (initialMembers.equals(Membership.NONE)) {
      return;
    }
    Membership known = applied.get(0L);
    if (known == null || isForsaken(known)) {
      applied.put(0L, initialMembers);
    }
    checker.check(
        known == null
            || isForsaken(known)
            || isSame(known, initialMembers)
            || isForsaken(initialMembers),
        node,
        "a cluster was bootstrapped with " + known + ", and another with " + initialMembers);
    bootstrapDisks.add(disk(initialMembers, node.id()));
    initialMembers.members().forEach(id -> recognised.add(disk(initialMembers, id)));
    alone |= initialMembers.voters().size() == 1;
    many |= initialMembers.voters().size() >= 3;
  }

  private static Disk disk(Membership membership, int id) {
    return new Disk(id, membership.member(id).incarnation());
  }

  /// Ignores addresses, because each initial member may have been configured with different ones.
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
    bootstrapDisks.removeIf(disk -> disk.node() == node);
    Membership initialMembers = applied.get(0L);
    boolean alone = bootstrapDisks.isEmpty() && applied.size() == 1;
    if (alone && initialMembers != null && initialMembers.voters().size() > 1) {
      forsaken.add(initialMembers);
      applied.clear();
      coverage.hit("bootstrapped alone and lost");
    }
  }

  private boolean isForsaken(Membership initialMembers) {
    return forsaken.stream().anyMatch(each -> isSame(each, initialMembers));
  }

  /// A member told a node whether the cluster knows its disk.
  void tells(SimulatedMachine from, int to, Message.Recognize response) {
    if (!response.member()) {
      coverage.hit("new disk not recognised");
      return;
    }
    Disk disk = new Disk(to, response.incarnation());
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
      Membership initialMembers = applied.get(0L);
      checker.check(
          initialMembers == null
              || membership.equals(Membership.NONE)
              || isSame(initialMembers, membership)
              || isForsaken(membership),
          node,
          "its initial members are " + membership + ", but the cluster's are " + initialMembers);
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
