package dengine.testkit.simulation.fault;

import dengine.engine.Node;
import dengine.engine.NodeException;
import dengine.raft.Membership;
import dengine.raft.MembershipChange;
import dengine.testkit.simulation.machine.NodeProcess;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.FaultKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Simulated operators that change the membership under load, mostly through the leader, and
/// replace disks. They request any change at any time, and the cluster must reject those that would
/// lose its quorum. It cannot reject a disk loss, so a disk is wiped only after the previous one
/// has been restored from other nodes, and only if a majority remains.
public final class MembershipOperators {

  private static final int VOTERS_NEEDED = 3;

  private final SimulatedCluster cluster;
  private final List<NodeProcess> changing = new ArrayList<>();

  /// The machine whose disk was lost last, perhaps not restored yet; 0 for none.
  private int wiped;

  private boolean over;

  public MembershipOperators(SimulatedCluster cluster) {
    this.cluster = cluster;
  }

  void end() {
    over = true;
  }

  /// The machine whose disk was lost and is not yet restored; 0 for none.
  public int wiped() {
    return wiped;
  }

  /// @param machine the machine that the change concerns
  void ask(FaultKind kind, SimulatedMachine machine, RandomGenerator random) {
    int id = machine.id();
    if (!cluster.parameters().changes() && kind != FaultKind.TAKE_SNAPSHOT) {
      return;
    }
    switch (kind) {
      case TAKE_SNAPSHOT -> takeSnapshot(machine);
      case ADD -> add(machine, random.nextInt(6) == 0, 0, random);
      case REPLACE -> add(stranger(random), false, voter(random), random);
      case PROMOTE -> change(new MembershipChange.Promote(List.of(learner(random))), random);
      case DEMOTE -> shrink(new MembershipChange.Demote(id), random);
      case REMOVE ->
          shrink(
              new MembershipChange.Remove(
                  random.nextInt(3) > 0 ? List.of(id) : both(id, cluster.anyone(random).id())),
              random);
      case REDUCE -> reduce(random);
      case READDRESS -> readdress(machine, machine.address(), random);
      case MOVE_AWAY -> moveAway(machine, random);
      default -> throw new IllegalArgumentException(kind + " is not a valid request");
    }
  }

  private static List<Integer> both(int one, int other) {
    return one == other ? List.of(one) : List.of(one, other);
  }

  private Membership members() {
    return cluster.checker().memberships().last();
  }

  private int voter(RandomGenerator random) {
    return pick(members().voters(), random);
  }

  private int learner(RandomGenerator random) {
    return pick(members().learners(), random);
  }

  private static int pick(List<Integer> some, RandomGenerator random) {
    return some.isEmpty() ? 1 : some.get(random.nextInt(some.size()));
  }

  private SimulatedMachine stranger(RandomGenerator random) {
    List<Integer> others = new ArrayList<>(cluster.ids());
    others.removeAll(members().members());
    return others.isEmpty() ? cluster.anyone(random) : cluster.machine(pick(others, random));
  }

  private void takeSnapshot(SimulatedMachine machine) {
    if (cluster.plan().has(FaultKind.SNAPSHOTS)) {
      on(
          machine,
          node -> {
            var unused = node.snapshot();
          });
    }
  }

  /// An operator that adds a node may not know its disk yet.
  private void add(
      SimulatedMachine machine, boolean readOnly, int replaces, RandomGenerator random) {
    long incarnation = random.nextBoolean() ? machine.incarnation() : 0;
    Membership.Member member =
        new Membership.Member(machine.address(), incarnation, readOnly, replaces);
    NodeProcess process = machine.process();
    if (process != null) {
      machine.meetEverybody(process);
    }
    MembershipChange change = new MembershipChange.Add(machine.id(), member);
    if (replaces == 0) {
      change(change, random);
    } else {
      shrink(change, random);
    }
  }

  /// All but one leave, or all but a few.
  private void reduce(RandomGenerator random) {
    List<Integer> others = new ArrayList<>(members().members());
    int stay = others.size() < 2 ? 0 : random.nextInt(3) > 0 ? 1 : 2;
    for (int i = 0; i < stay && !others.isEmpty(); i++) {
      int stays = pick(others, random);
      others.removeIf(id -> id == stays);
    }
    if (!others.isEmpty()) {
      shrink(new MembershipChange.Remove(others), random);
    }
  }

  private void readdress(SimulatedMachine machine, String address, RandomGenerator random) {
    change(new MembershipChange.Readdress(machine.id(), address), random);
  }

  /// The machine gets another address, and its node is started again there.
  private void moveAway(SimulatedMachine machine, RandomGenerator random) {
    if (!cluster.checker().memberships().isBootstrapped() || !machine.takesPart()) {
      return;
    }
    machine.crash();
    machine.move("node-" + machine.id() + ":" + (2 + random.nextInt(1000)));
    cluster.coverage().hit("machine moved");
    // An operator tells the cluster, sooner or later, and repeats it if the call failed.
    for (int i = 1; i <= 4; i++) {
      cluster
          .scheduler()
          .in(
              i * random.nextLong(2 * cluster.parameters().electionTimeout()),
              () -> {
                if (!over) {
                  readdress(machine, machine.address(), random);
                }
              });
    }
  }

  /// Takes votes away; never while a disk is being replaced.
  private void shrink(MembershipChange change, RandomGenerator random) {
    if (wiped == 0 || isRestored()) {
      change(change, random);
    }
  }

  private void change(MembershipChange change, RandomGenerator random) {
    SimulatedMachine asked =
        random.nextInt(6) == 0 ? cluster.anyone(random) : cluster.someLeader(random);
    on(
        asked,
        node -> {
          NodeProcess process = Objects.requireNonNull(asked.process());
          changing.add(process);
          var unused =
              node.changeMembership(change)
                  .handle(
                      (result, failure) -> {
                        changing.remove(process);
                        count(change, failure);
                        return null;
                      });
        });
  }

  private void count(MembershipChange change, @Nullable Throwable failure) {
    @Nullable Throwable cause = failure instanceof CompletionException e ? e.getCause() : failure;
    String outcome =
        switch (cause) {
          case null -> "done";
          case NodeException.Refused refused -> refused.refusal().getClass().getSimpleName();
          default -> cause.getClass().getSimpleName();
        };
    cluster.coverage().hit("asked to " + change.getClass().getSimpleName() + ": " + outcome);
  }

  private void on(SimulatedMachine machine, Consumer<Node> action) {
    NodeProcess process = machine.process();
    if (process != null) {
      machine.run(
          process,
          () -> {
            SystemUnderTest.RunningNode running = process.running();
            if (running != null && !over) {
              action.accept(running.node());
            }
          });
    }
  }

  /// A machine gets an empty disk, if the cluster can bear that now.
  boolean mayWipe(SimulatedMachine machine) {
    if (wiped != 0 && isRestored()) {
      wiped = 0;
    }
    changing.removeIf(process -> !process.isAlive());
    return cluster.parameters().changes()
        && wiped == 0
        && changing.isEmpty()
        && members().voters().size() >= VOTERS_NEEDED
        && machine.takesPart()
        && machines().map(SimulatedMachine::membership).allMatch(MembershipOperators::isPlain);
  }

  void wipe(SimulatedMachine machine) {
    wiped = machine.id();
    cluster.coverage().hit("disk wiped");
    machine.wipe();
  }

  private Stream<SimulatedMachine> machines() {
    return cluster.machines().values().stream();
  }

  /// Whether it has many voters, if any, and nothing is about to change that.
  private static boolean isPlain(Membership current) {
    return current.voters().isEmpty()
        || (!current.isJoint()
            && current.voters().size() >= VOTERS_NEEDED
            && current.details().values().stream().allMatch(member -> member.replaces() == 0));
  }

  /// Whether the cluster has given back what was on the lost disk.
  private boolean isRestored() {
    SimulatedMachine machine = cluster.machine(wiped);
    Membership members = members();
    return machine.takesPart()
        && (!members.isMember(wiped)
            || (members.member(wiped).incarnation() == machine.incarnation()
                && machine
                    .disk()
                    .log()
                    .map(log -> log.safe().lastIndex() >= cluster.checker().committed().lastIndex())
                    .orElse(false)));
  }
}
