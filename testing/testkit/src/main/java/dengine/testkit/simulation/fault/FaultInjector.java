package dengine.testkit.simulation.fault;

import dengine.testkit.simulation.machine.NodeProcess;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SimulatedNetwork;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.EventScheduler;
import dengine.testkit.simulation.scenario.FaultKind;
import dengine.testkit.simulation.scenario.InjectedBug;
import dengine.testkit.simulation.scenario.RunParameters;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.random.RandomGenerator;

/// Injects random faults during the fault phase of a run. Each fault has its own random generator,
/// so disabling one does not affect the next.
public final class FaultInjector {

  private static final List<FaultKind> KINDS =
      Arrays.stream(FaultKind.values()).filter(kind -> !kind.isStanding()).toList();

  private static final List<FaultKind> ASKED =
      KINDS.stream().filter(FaultKind::isAskedFor).toList();

  private final SimulatedCluster cluster;
  private final SystemUnderTest.Workload workload;
  private final RunParameters parameters;
  private final EventScheduler scheduler;
  private final SimulatedNetwork network;
  private final MembershipOperators membershipOperators;
  private boolean over;
  private long number;

  public FaultInjector(
      SimulatedCluster cluster,
      SystemUnderTest.Workload workload,
      MembershipOperators membershipOperators) {
    this.cluster = cluster;
    this.workload = workload;
    this.parameters = cluster.parameters();
    this.scheduler = cluster.scheduler();
    this.network = cluster.network();
    this.membershipOperators = membershipOperators;
  }

  public void begin() {
    number++;
    Random random = new Random(cluster.plan().seed() * 1_000_003 + number);
    scheduler.in(
        1 + random.nextLong(2 * parameters.faultEvery()),
        () -> {
          if (!over) {
            boolean asked = parameters.changes() && random.nextInt(3) == 0;
            List<FaultKind> kinds = asked ? ASKED : KINDS;
            FaultKind kind = kinds.get(random.nextInt(kinds.size()));
            if (cluster.plan().has(kind)) {
              cluster.coverage().hit(kind.name());
              happens(
                  kind, random.nextBoolean() ? cluster.someLeader(random) : anyone(random), random);
            }
            begin();
          }
        });
  }

  public void end() {
    over = true;
    membershipOperators.end();
  }

  private void happens(FaultKind kind, SimulatedMachine machine, RandomGenerator random) {
    long timeout = parameters.electionTimeout();
    List<Integer> ids = cluster.ids();
    int id = machine.id();
    switch (kind) {
      case RESTART -> crashInSnapshotOr(machine::crash, machine, random);
      case RESTART_ALL -> crashAll(random);
      case STOP_GRACEFULLY -> machine.stop();
      case HAND_OVER -> handOver(machine, random.nextInt(4) == 0 ? 0 : anyone(random).id());
      case DRAIN -> workload.drain(machine, random.nextLong(20 * timeout));
      case PAUSE -> machine.pause(random.nextLong(3 * timeout));
      case SUSPEND -> machine.suspend(random.nextLong(6 * timeout));
      case MOVE_MACHINE -> {
        // Like a migrated virtual machine: when it resumes, it has received nothing in the
        // meantime.
        network.isolate(id, ids);
        machine.pause(random.nextLong(6 * timeout));
      }
      case STALL_DISK -> machine.stallDisk(random.nextLong(8 * timeout));
      case CRASH_AT_DISK -> crashAtDisk(machine, random);
      case CRASH_AT_WORD -> crashAtWord(machine, random);
      case FAIL_DISK -> failDisk(machine, random);
      case DAMAGE_DISK -> corruptDisk(machine);
      case SPLIT -> network.split(ids);
      case TATTER -> network.tatter(ids);
      case ISOLATE -> network.isolate(id, ids);
      case MUTE -> ids.forEach(other -> network.cut(id, other));
      case DEAF -> ids.forEach(other -> network.cut(other, id));
      case RESET -> network.reset(id, anyone(random).id());
      case CLOG -> network.clog(id, anyone(random).id(), random.nextLong(4 * timeout));
      case LATE_ANSWERS -> delayResponses(id, random);
      case JUMP_CLOCK -> machine.jumpClock(random.nextLong(-3_600_000, 3_600_000));
      case CUT_CLIENTS -> workload.cut(machine, random.nextLong(30 * timeout));
      case RESET_CLIENTS -> workload.reset(machine);
      case HEAL -> network.heal();
      case FULL_DISK -> machine.disk().fill(random.nextLong(6 * timeout));
      case ROT_SNAPSHOT -> corruptSnapshot(machine, random);
      case WIPE_DISK -> {
        if (membershipOperators.mayWipe(machine)) {
          membershipOperators.wipe(machine);
        }
      }
      default -> membershipOperators.ask(kind, machine, random);
    }
    if (random.nextBoolean()) {
      scheduler.in(random.nextLong(5 * timeout), this::healNetwork);
    }
    startLater(machine, random);
  }

  /// After the fault phase, [PersistentFaults] decides what is healed.
  private void healNetwork() {
    if (!over) {
      network.heal();
    }
  }

  private void crashAtDisk(SimulatedMachine machine, RandomGenerator random) {
    crashInSnapshotOr(() -> machine.disk().crashAt(random.nextInt(8)), machine, random);
  }

  private void crashInSnapshotOr(Runnable other, SimulatedMachine machine, RandomGenerator random) {
    if (machine.disk().hasParts() && random.nextBoolean()) {
      machine.disk().crashInSnapshot(random.nextInt(2));
    } else {
      other.run();
    }
  }

  /// A corrupt part is soon replaced, so a restart would rarely find it by chance.
  private static void corruptSnapshot(SimulatedMachine machine, RandomGenerator random) {
    machine.disk().rot();
    if (machine.disk().hasCorruptPart() && random.nextBoolean()) {
      machine.crash();
    }
  }

  private static void corruptDisk(SimulatedMachine machine) {
    machine.crash();
    machine.disk().corruptLog();
  }

  private void crashAll(RandomGenerator random) {
    for (SimulatedMachine machine : cluster.machines().values()) {
      machine.crash();
      startLater(machine, random);
    }
  }

  private void handOver(SimulatedMachine from, int to) {
    SystemUnderTest.RunningNode running = from.running();
    NodeProcess process = from.process();
    if (running != null && process != null) {
      from.run(
          process,
          () -> {
            var done = running.node().transferLeadership(to);
            var unused = done.thenRun(() -> cluster.coverage().hit("handed over"));
          });
    }
  }

  /// Delays what a node receives, then cuts off what it sends: late responses must not make a
  /// leader believe that it still has followers.
  private void delayResponses(int id, RandomGenerator random) {
    long timeout = parameters.electionTimeout();
    long late = timeout / 2 + random.nextLong(2 * timeout);
    for (int other : cluster.ids()) {
      network.slow(other, id, late, 5 * timeout);
      scheduler.in(
          random.nextLong(timeout),
          () -> {
            if (!over) {
              network.cut(id, other);
            }
          });
    }
  }

  private static void crashAtWord(SimulatedMachine machine, RandomGenerator random) {
    NodeProcess process = machine.process();
    if (process != null) {
      process.dieAtWord(random.nextInt(20));
    }
  }

  private static void failDisk(SimulatedMachine machine, RandomGenerator random) {
    String how = random.nextBoolean() ? "Input/output error" : "No space left on device";
    machine.disk().failAt(random.nextInt(8), how);
  }

  /// Whatever happened to the machine, some time later it is up; its disk works again.
  private void startLater(SimulatedMachine machine, RandomGenerator random) {
    scheduler.in(
        1 + random.nextLong(4 * parameters.electionTimeout()),
        () -> {
          if (!over && !machine.isUp()) {
            exchangeDisk(machine, random);
            machine.start();
          }
        });
  }

  private SimulatedMachine anyone(RandomGenerator random) {
    return cluster.anyone(random);
  }

  /// Injected bugs that appear when a node restarts on a different disk.
  private void exchangeDisk(SimulatedMachine machine, RandomGenerator random) {
    InjectedBug bug = cluster.plan().bug();
    if (bug == InjectedBug.DISK_FROM_THE_PAST) {
      machine.disk().swap(random.nextInt(3) == 0);
    } else if (bug == InjectedBug.DISK_WIPED && random.nextInt(3) == 0) {
      machine.disk().wipeButForIdentity();
    }
  }
}
