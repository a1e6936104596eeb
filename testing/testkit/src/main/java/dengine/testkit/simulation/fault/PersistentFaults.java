package dengine.testkit.simulation.fault;

import dengine.raft.Membership;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SimulatedNetwork;
import dengine.testkit.simulation.machine.SystemUnderTest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/// Heals just enough machines for a connected majority, and keeps the others faulty. Random faults
/// come and go, which can hide that a cluster makes no progress while one of them lasts.
public final class PersistentFaults {

  /// What a machine outside of the majority suffers, in addition to its links that are already cut.
  private enum Fault {
    DEAF,
    MUTE,
    PARTLY_CONNECTED,
    HANGS_AS_LEADER
  }

  private final SimulatedCluster cluster;
  private final SimulatedNetwork network;
  private final SystemUnderTest.Workload workload;
  private final MembershipOperators membershipOperators;
  private boolean over;

  public PersistentFaults(
      SimulatedCluster cluster,
      SystemUnderTest.Workload workload,
      MembershipOperators membershipOperators) {
    this.cluster = cluster;
    this.network = cluster.network();
    this.workload = workload;
    this.membershipOperators = membershipOperators;
  }

  /// Returns whether any machine stays faulty.
  public boolean begin() {
    Random random = new Random(cluster.random().nextLong());
    List<Integer> faulty = chooseMinority(random);
    network.healAllBut(faulty);
    network.use(cluster.parameters().healed());
    for (SimulatedMachine machine : machines()) {
      if (faulty.contains(machine.id())) {
        inject(Fault.values()[random.nextInt(Fault.values().length)], machine, random);
      } else {
        heal(machine);
      }
    }
    return !faulty.isEmpty();
  }

  /// Heals everything.
  public void end() {
    over = true;
    network.heal();
    machines().forEach(this::heal);
  }

  /// A machine that is down stays down. One that could still be elected gets a healthy disk and
  /// CPU, because nothing replaces a leader that is merely too slow for the clients' deadlines.
  private void inject(Fault fault, SimulatedMachine machine, Random random) {
    int id = machine.id();
    switch (fault) {
      case DEAF -> cluster.ids().forEach(other -> network.cut(other, id));
      case MUTE -> cluster.ids().forEach(other -> network.cut(id, other));
      case PARTLY_CONNECTED -> {
        machine.use(cluster.parameters().healed());
        network.cut(id, cluster.anyone(random).id());
        network.cut(cluster.anyone(random).id(), id);
      }
      case HANGS_AS_LEADER -> {
        machine.use(cluster.parameters().healed());
        hangIfLeading(machine);
      }
    }
  }

  private void hangIfLeading(SimulatedMachine machine) {
    if (over) {
      return;
    }
    long timeout = cluster.parameters().electionTimeout();
    if (machine.leads()) {
      machine.pause(4 * timeout);
    }
    cluster.scheduler().in(machine.leads() ? 5 * timeout : timeout, () -> hangIfLeading(machine));
  }

  private List<Integer> chooseMinority(Random random) {
    List<SimulatedMachine> shuffled = new ArrayList<>(machines());
    Collections.shuffle(shuffled, random);
    List<Membership> all = new ArrayList<>(List.of(cluster.checker().memberships().last()));
    machines().forEach(machine -> all.add(machine.membership()));
    all.removeIf(membership -> membership.voters().isEmpty());
    // The bootstrap needs all members.
    boolean bootstrapped =
        machines().stream()
            .filter(machine -> all.stream().anyMatch(it -> it.isMember(machine.id())))
            .allMatch(SimulatedMachine::takesPart);
    List<Integer> broken = new ArrayList<>();
    for (SimulatedMachine machine : shuffled) {
      broken.add(machine.id());
      if (!bootstrapped || !isDispensable(machine, broken, all)) {
        broken.removeLast();
      }
    }
    return broken;
  }

  /// Whether the cluster stays available without this machine and those that are already broken,
  /// whichever configuration applies. A learner that breaks just as it is promoted takes the
  /// cluster down, and so does a majority in which one node has lost its disk or its state.
  private boolean isDispensable(
      SimulatedMachine machine, List<Integer> broken, List<Membership> all) {
    // A half-full follower keeps its outdated state until enough other voters have one again.
    if (machine.lacksState() && machines().stream().anyMatch(PersistentFaults::isHalfFull)) {
      return false;
    }
    List<Integer> without = new ArrayList<>(broken);
    if (membershipOperators.wiped() != 0) {
      without.add(membershipOperators.wiped());
    }
    machines().stream().filter(SimulatedMachine::lacksState).forEach(it -> without.add(it.id()));
    return all.stream()
        .allMatch(
            it ->
                !it.learners().contains(machine.id())
                    && hasMajority(it.voters(), without)
                    && (it.outgoing().isEmpty() || hasMajority(it.outgoing(), without)));
  }

  private static boolean isHalfFull(SimulatedMachine machine) {
    return machine.disk().log().filter(log -> log.snapshots().isHalfFull()).isPresent();
  }

  private static boolean hasMajority(List<Integer> voters, List<Integer> without) {
    return 2 * voters.stream().filter(id -> !without.contains(id)).count() > voters.size();
  }

  private void heal(SimulatedMachine machine) {
    workload.heal();
    machine.use(cluster.parameters().healed());
    machine.resume();
    machine.start();
  }

  private List<SimulatedMachine> machines() {
    return List.copyOf(cluster.machines().values());
  }
}
