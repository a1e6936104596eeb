package dengine.testkit.simulation;

import dengine.testkit.simulation.fault.FaultInjector;
import dengine.testkit.simulation.fault.MembershipOperators;
import dengine.testkit.simulation.fault.PersistentFaults;
import dengine.testkit.simulation.machine.InvariantChecker;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SimulatedNetwork;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.Coverage;
import dengine.testkit.simulation.scenario.EventScheduler;
import dengine.testkit.simulation.scenario.FaultKind;
import dengine.testkit.simulation.scenario.RunParameters;
import dengine.testkit.simulation.scenario.RunPlan;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;

/// One seeded simulation of a cluster of real nodes under network, disk, clock and process faults.
///
/// Random faults come first. Then a connected majority must commit while [PersistentFaults] keeps
/// the other nodes faulty. Then all are healed, must converge, and must have every acknowledged
/// write, also after all of them have lost power at once.
final class Simulation {

  /// What a run was.
  ///
  /// @param items how many things happened
  /// @param nanos simulated time
  /// @param decided whether the history was judged to its end
  /// @param trace digest of everything that happened
  /// @param marks how often which rare things happened
  record Outcome(
      long seed,
      int nodes,
      long items,
      long nanos,
      int elections,
      long successes,
      long unknown,
      long looks,
      boolean decided,
      long trace,
      Map<String, Long> marks) {}

  private static final int PATIENCE_TIMEOUTS = 200;
  private static final int TRANSFER_TIMEOUTS = 5 * PATIENCE_TIMEOUTS;

  /// Long enough for a leader to hand over to a preferred node, which takes three seconds.
  private static final long PERSISTENCE_NANOS = 4500 * RunParameters.MILLI;

  private final RunPlan plan;
  private final EventScheduler scheduler = new EventScheduler();
  private final RandomGenerator random;
  private final RunParameters parameters;
  private final InvariantChecker checker;
  private final Coverage coverage = new Coverage();
  private final SimulatedCluster cluster;
  private final SystemUnderTest.Workload workload;
  private final MembershipOperators membershipOperators;
  private final FaultInjector faultInjector;
  private boolean healing;
  private boolean clientsStopped;

  Simulation(RunPlan plan, SystemUnderTest systemUnderTest) {
    this.plan = plan;
    this.random = new Random(plan.seed());
    this.parameters = RunParameters.random(random, plan);
    this.checker = new InvariantChecker(random, coverage);
    if (!plan.looksAtDisks()) {
      checker.ignoreDisks();
    }
    SimulatedNetwork network = new SimulatedNetwork(scheduler, random, parameters);
    this.cluster =
        new SimulatedCluster(
            plan, parameters, scheduler, random, coverage, checker, network, new TreeMap<>());
    this.workload = systemUnderTest.begin(cluster);
    for (int id = 1; id <= parameters.machines(); id++) {
      cluster.machines().put(id, new SimulatedMachine(cluster, workload, id));
    }
    this.membershipOperators = new MembershipOperators(cluster);
    this.faultInjector = new FaultInjector(cluster, workload, membershipOperators);
    scheduler.afterEach(() -> cluster.machines().values().forEach(checker::sees));
    askForLoad();
  }

  /// Polls the status of all nodes, as an operator would; not while the cluster has to recover,
  /// which must not depend on it.
  private void askForLoad() {
    if (!healing) {
      machines().forEach(machine -> machine.askStatus(checker::bounds));
      scheduler.in(parameters.electionTimeout() / 2, this::askForLoad);
    }
  }

  RunParameters parameters() {
    return parameters;
  }

  /// Runs to the end.
  ///
  /// @throws Violation if something happened that never may, or the cluster does not recover
  Outcome run() {
    try {
      simulate();
    } catch (Violation failure) {
      if (!workload.expects(failure)) {
        throw failure;
      }
    } finally {
      workload.close();
    }
    workload.restored().ifPresent(this::runRestored);
    return new Outcome(
        plan.seed(),
        parameters.machines(),
        scheduler.done(),
        scheduler.now(),
        checker.elections(),
        workload.successes(),
        workload.unknown(),
        checker.looks(),
        workload.isDecided(),
        checker.trace(),
        coverage.counts());
  }

  /// A second, shorter run with the same initial members and faults, and no membership changes.
  private void runRestored(SystemUnderTest restored) {
    RunPlan shorter = plan.horizon(plan.horizon() / 4).without(FaultKind.CHANGES);
    Outcome outcome = new Simulation(shorter, restored).run();
    coverage.addAll(outcome.marks());
    checker.mix(outcome.trace());
  }

  private void simulate() {
    machines().forEach(workload::install);
    machines().forEach(SimulatedMachine::start);
    workload.begin();
    faultInjector.begin();
    scheduler.runUntil(plan.horizon() * parameters.electionTimeout());
    faultInjector.end();
    // Membership changes in flight are decided before any machine is left permanently broken.
    scheduler.runUntil(scheduler.now() + parameters.electionTimeout());
    healing = true;
    requireProgressWhileFaultsPersist();
    awaitService("after all nodes were healed");
    scheduler.runUntil(scheduler.now() + 2 * parameters.electionTimeout());
    awaitRepairs();
    // A restart deletes leaked parts, so look for them first.
    machines().forEach(machine -> machine.disk().checkNoPartLeaked());
    // In the middle of the clients' work, so that there is something to lose.
    machines().forEach(SimulatedMachine::losePower);
    machines().forEach(SimulatedMachine::start);
    stopClients();
    awaitService("after all nodes had lost power together");
    awaitAgreement();
    awaitShortLogs();
    workload.judge();
    awaitNoLeakedParts();
  }

  /// A member that started without a state must be repaired, without another restart. Its new state
  /// is verified only once it has caught up, which it never does if the clients write faster than
  /// its link can carry. So they stop early if that takes long.
  private void awaitRepairs() {
    long patience = scheduler.now() + PATIENCE_TIMEOUTS * parameters.electionTimeout();
    long end = scheduler.now() + TRANSFER_TIMEOUTS * parameters.electionTimeout() / 2;
    for (SimulatedMachine machine : machines()) {
      while (machine.lacksState() && checker.memberships().last().isMember(machine.id())) {
        if (scheduler.now() > patience && machine.hasNewState()) {
          stopClients();
        }
        scheduler.runUntil(scheduler.now() + parameters.electionTimeout());
        checker.check(scheduler.now() <= end, machine, "it is never repaired");
      }
    }
  }

  private void stopClients() {
    if (!clientsStopped) {
      clientsStopped = true;
      workload.end();
    }
  }

  /// An open snapshot keeps its parts, so every transfer has to end first.
  private void awaitNoLeakedParts() {
    long end = scheduler.now() + TRANSFER_TIMEOUTS * parameters.electionTimeout();
    for (SimulatedMachine machine : machines()) {
      while (machine.disk().hasReaders()) {
        scheduler.runUntil(scheduler.now() + parameters.electionTimeout());
        checker.check(scheduler.now() <= end, machine, "it never closes a snapshot");
      }
      machine.disk().checkNoPartLeaked();
    }
  }

  private List<SimulatedMachine> machines() {
    return List.copyOf(cluster.machines().values());
  }

  private void requireProgressWhileFaultsPersist() {
    PersistentFaults faults = new PersistentFaults(cluster, workload, membershipOperators);
    boolean persist = faults.begin();
    awaitService("after a majority was healed");
    if (persist && plan.hasPriorities()) {
      long end = scheduler.now() + PERSISTENCE_NANOS;
      while (scheduler.now() < end) {
        scheduler.runUntil(scheduler.now() + 4 * parameters.electionTimeout());
        awaitService("while faults persist outside of a connected majority");
      }
      coverage.hit("progress while faults persist");
    }
    faults.end();
  }

  /// The majority may include a voter that needs a snapshot first, in chunks as small as one byte.
  /// So the time limit starts again while a voter receives chunks, but not forever.
  private void awaitService(String when) {
    long patience = PATIENCE_TIMEOUTS * parameters.electionTimeout();
    long end = scheduler.now() + patience;
    long limit = end + TRANSFER_TIMEOUTS * parameters.electionTimeout();
    long received = snapshotBytesOfVoters();
    while (!workload.isServed()) {
      scheduler.runUntil(scheduler.now() + parameters.electionTimeout());
      if (snapshotBytesOfVoters() > received) {
        end = Math.min(limit, scheduler.now() + patience);
      }
      received = snapshotBytesOfVoters();
      if (scheduler.now() > end) {
        throw new Violation("the cluster is unavailable " + when + ": " + machines());
      }
    }
  }

  /// Members may have to take turns to receive a snapshot, in chunks as small as one byte. So the
  /// time limit starts again whenever the members together lag less than ever before. While chunks
  /// arrive it is longer, but a transfer that starts over again and again still exceeds it.
  private void awaitAgreement() {
    long end = scheduler.now() + PATIENCE_TIMEOUTS * parameters.electionTimeout();
    long leastLag = lag();
    while (!agree()) {
      long received = snapshotBytesReceived();
      scheduler.runUntil(scheduler.now() + parameters.electionTimeout());
      if (lag() < leastLag) {
        leastLag = lag();
        end = scheduler.now() + PATIENCE_TIMEOUTS * parameters.electionTimeout();
      }
      long grace = snapshotBytesReceived() > received ? TRANSFER_TIMEOUTS : 0;
      if (scheduler.now() > end + grace * parameters.electionTimeout()) {
        throw new Violation("the nodes do not converge: " + machines());
      }
    }
  }

  private long snapshotBytesReceived() {
    return snapshotBytesOf(id -> true);
  }

  private long snapshotBytesOfVoters() {
    return snapshotBytesOf(checker.memberships().last()::isVoter);
  }

  private long snapshotBytesOf(IntPredicate ids) {
    return machines().stream()
        .filter(machine -> ids.test(machine.id()))
        .map(SimulatedMachine::running)
        .mapToLong(it -> it == null ? 0 : it.node().snapshotActivity().bytesReceived())
        .sum();
  }

  /// Once no node is behind, entries older than the newest snapshot and the retained ones are
  /// deleted, or will be with the next snapshot. A node that was interrupted needs one more
  /// snapshot for that, so clients keep running in the meantime.
  private void awaitShortLogs() {
    long often = parameters.snapshots().policy().maxEntries();
    long end = scheduler.now() + PATIENCE_TIMEOUTS * parameters.electionTimeout();
    while (often != Long.MAX_VALUE && workload.takesSnapshots() && !areShort(often)) {
      boolean unused = workload.isServed();
      if (scheduler.now() > end) {
        throw new Violation("logs are not compacted: " + machines());
      }
    }
  }

  private boolean areShort(long often) {
    long before = often + parameters.snapshots().retainedLogEntries();
    return checker.memberships().last().members().stream()
        .allMatch(id -> cluster.machine(id).disk().isBounded(often, before));
  }

  /// All nodes that are members in the end have applied the same entries.
  private boolean agree() {
    return lag() == 0 && !checker.memberships().last().isJoint();
  }

  /// The number of entries that all members lack compared with the newest state. A member that is
  /// down lacks at least one.
  private long lag() {
    List<Long> positions =
        checker.memberships().last().members().stream()
            .map(id -> cluster.machine(id).running())
            .map(running -> running == null ? -1 : running.position())
            .toList();
    long newest = Math.max(0, Collections.max(positions));
    return positions.stream().mapToLong(position -> newest - position).sum();
  }
}
