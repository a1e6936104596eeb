package dengine.testkit.simulation;

import dengine.raft.Membership;
import dengine.testkit.simulation.fault.FaultInjector;
import dengine.testkit.simulation.fault.MembershipOperators;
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
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/// One seeded simulation of a cluster of real nodes under network, disk, clock and process faults.
///
/// Trouble comes first. Then a random majority is healed while the rest stays as broken as it is
/// for ever, and must make progress. Then all are healed, must come to agree, and must show every
/// acknowledged write, once more after all of them lost power at once.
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
      long answered,
      long unknown,
      long looks,
      boolean decided,
      long trace,
      Map<String, Long> marks) {}

  private static final int PATIENCE_TIMEOUTS = 200;
  private static final int TRANSFER_TIMEOUTS = 5 * PATIENCE_TIMEOUTS;

  private final RunPlan plan;
  private final EventScheduler scheduler = new EventScheduler();
  private final RandomGenerator random;
  private final RunParameters parameters;
  private final InvariantChecker checker;
  private final SimulatedNetwork network;
  private final Coverage coverage = new Coverage();
  private final SimulatedCluster cluster;
  private final SystemUnderTest.Workload workload;
  private final MembershipOperators membershipOperators;
  private final FaultInjector faultInjector;
  private boolean healing;

  Simulation(RunPlan plan, SystemUnderTest systemUnderTest) {
    this.plan = plan;
    this.random = new Random(plan.seed());
    this.parameters = RunParameters.random(random, plan);
    this.checker = new InvariantChecker(random, coverage);
    if (!plan.looksAtDisks()) {
      checker.ignoreDisks();
    }
    this.network = new SimulatedNetwork(scheduler, random, parameters);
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
        workload.answered(),
        workload.unknown(),
        checker.looks(),
        workload.isDecided(),
        checker.trace(),
        coverage.counts());
  }

  /// A second, shorter run with the same founders and faults, whose members do not change.
  private void runRestored(SystemUnderTest restored) {
    RunPlan shorter = plan.horizon(plan.horizon() / 4).without(FaultKind.CHANGES);
    Simulation second = new Simulation(shorter, restored);
    try {
      Outcome outcome = second.run();
      coverage.addAll(outcome.marks());
      checker.mix(outcome.trace());
    } catch (Violation failure) {
      if (!second.mustBeRestoredAgain()) {
        throw failure;
      }
      coverage.hit("restored cluster lost a majority while it formed");
    }
  }

  /// Whether one member has formed the cluster and a majority restarted before they had. Each start
  /// makes a restored directory another disk, so that cluster can never elect its first leader.
  private boolean mustBeRestoredAgain() {
    return checker.elections() == 0
        && machines().stream()
            .filter(SimulatedMachine::takesPart)
            .map(SimulatedMachine::membership)
            .anyMatch(formed -> !hasMajority(formed.voters(), withOtherDisks(formed)));
  }

  private List<Integer> withOtherDisks(Membership formed) {
    return formed.voters().stream()
        .filter(id -> formed.member(id).incarnation() != 0)
        .filter(id -> formed.member(id).incarnation() != cluster.machine(id).incarnation())
        .toList();
  }

  private void simulate() {
    machines().forEach(workload::install);
    machines().forEach(SimulatedMachine::start);
    workload.begin();
    faultInjector.begin();
    scheduler.runUntil(plan.horizon() * parameters.electionTimeout());
    faultInjector.end();
    // Membership changes under way are decided before any machine is left broken for good.
    scheduler.runUntil(scheduler.now() + parameters.electionTimeout());
    healing = true;
    healMajority();
    awaitService("after a majority was healed");
    healAll();
    awaitService("after all nodes were healed");
    scheduler.runUntil(scheduler.now() + 2 * parameters.electionTimeout());
    // In the middle of the clients' work, so that there is something to lose.
    machines().forEach(SimulatedMachine::losePower);
    machines().forEach(SimulatedMachine::start);
    workload.end();
    awaitService("after all nodes had lost power together");
    awaitAgreement();
    awaitShortLogs();
    workload.judge();
  }

  private List<SimulatedMachine> machines() {
    return List.copyOf(cluster.machines().values());
  }

  /// Only so many that they can go on are healed; the others stay cut off, dead or paused, and what
  /// they still send arrives, or what is sent to them.
  private void healMajority() {
    network.heal();
    network.use(parameters.healed());
    List<SimulatedMachine> shuffled = new ArrayList<>(machines());
    Collections.shuffle(shuffled, new Random(random.nextLong()));
    List<Membership> all = new ArrayList<>(List.of(checker.memberships().last()));
    machines().forEach(machine -> all.add(machine.membership()));
    all.removeIf(membership -> membership.voters().isEmpty());
    // Founding a cluster needs all its members.
    boolean founded =
        machines().stream()
            .filter(machine -> all.stream().anyMatch(it -> it.isMember(machine.id())))
            .allMatch(SimulatedMachine::takesPart);
    List<Integer> broken = new ArrayList<>();
    for (SimulatedMachine machine : shuffled) {
      broken.add(machine.id());
      if (founded && isDispensable(machine, broken, all)) {
        boolean deaf = random.nextBoolean();
        for (int other : cluster.ids()) {
          network.cut(deaf ? other : machine.id(), deaf ? machine.id() : other);
        }
      } else {
        broken.removeLast();
        heal(machine);
      }
    }
  }

  /// Whether the cluster goes on without a machine and those that are broken already, whichever of
  /// the configurations counts. A learner that breaks just when it is promoted takes the cluster
  /// with it, and so does a majority one of which has lost its disk.
  private boolean isDispensable(
      SimulatedMachine machine, List<Integer> broken, List<Membership> all) {
    List<Integer> without = new ArrayList<>(broken);
    if (membershipOperators.wiped() != 0) {
      without.add(membershipOperators.wiped());
    }
    return all.stream()
        .allMatch(
            it ->
                !it.learners().contains(machine.id())
                    && hasMajority(it.voters(), without)
                    && (it.outgoing().isEmpty() || hasMajority(it.outgoing(), without)));
  }

  private static boolean hasMajority(List<Integer> voters, List<Integer> without) {
    return 2 * voters.stream().filter(id -> !without.contains(id)).count() > voters.size();
  }

  private void healAll() {
    network.heal();
    machines().forEach(this::heal);
  }

  private void heal(SimulatedMachine machine) {
    workload.heal();
    machine.use(parameters.healed());
    machine.goOn();
    machine.start();
  }

  private void awaitService(String when) {
    long end = scheduler.now() + PATIENCE_TIMEOUTS * parameters.electionTimeout();
    while (!workload.isServed()) {
      scheduler.runUntil(scheduler.now() + parameters.electionTimeout());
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
    return machines().stream()
        .map(SimulatedMachine::running)
        .mapToLong(it -> it == null ? 0 : it.node().snapshotActivity().bytesReceived())
        .sum();
  }

  /// Once no node is behind, entries older than the newest snapshot and the retained ones are
  /// deleted, or will be with the next snapshot. A node that was interrupted needs one more
  /// snapshot for that, so clients go on meanwhile.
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
