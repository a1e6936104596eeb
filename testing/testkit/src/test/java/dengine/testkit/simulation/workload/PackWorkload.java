package dengine.testkit.simulation.workload;

import dengine.api.OutcomeUnknownException;
import dengine.embedded.EngineConfig;
import dengine.embedded.Replica;
import dengine.engine.Node;
import dengine.engine.replica.SupportedVersions;
import dengine.raft.ClusterVersion;
import dengine.testkit.simulation.machine.NodeProcess;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.RunParameters;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/// Submits commands to a real [Replica] in bursts that are large enough to make it pack them.
@NullMarked
public final class PackWorkload implements SystemUnderTest.Workload {

  /// A node packs while it has at least 128 commands in flight.
  private static final int BURST = 130;

  /// Long enough to retry a pack after the node has caught up from a snapshot.
  private static final Duration LONG_DEADLINE = Duration.ofSeconds(5);

  private static final int MAX_PACK_BYTES = 32 * 8;

  /// The steps of an upgrade from a release that cannot read packs.
  private enum Phase {
    OLD_MEMBERS,
    HELD,
    RELEASED
  }

  private record Running(Replica<?, String, String> replica, AtomicInteger inFlight)
      implements SystemUnderTest.RunningNode {
    @Override
    public Node node() {
      return replica.node();
    }

    @Override
    public long position() {
      return node().appliedIndex();
    }

    /// The history compares the nodes after each command.
    @Override
    public long digest() {
      return 0;
    }

    @Override
    public long largestBatch() {
      return MAX_PACK_BYTES;
    }

    /// A call may have several attempts, and the leader also has those of other nodes.
    @Override
    public int burstCalls() {
      return 8 * BURST;
    }
  }

  private final SimulatedCluster cluster;
  private final RunParameters parameters;
  private final RandomGenerator random;
  private final PackHistory history;
  private final boolean upgrades;
  private final long faultNanos;
  private int busy = 1;
  private int serials;
  private long successes;
  private long unknown;

  /// @param upgrades whether the cluster spends a third of the faults in each [Phase]
  public PackWorkload(SimulatedCluster cluster, boolean upgrades) {
    this.cluster = cluster;
    this.parameters = cluster.parameters();
    this.random = cluster.random();
    this.history = new PackHistory(cluster);
    this.upgrades = upgrades;
    this.faultNanos = cluster.plan().horizon() * parameters.electionTimeout();
  }

  private Phase phase() {
    long third = 3 * cluster.scheduler().now() / faultNanos;
    return !upgrades || third >= 2 ? Phase.RELEASED : third == 1 ? Phase.HELD : Phase.OLD_MEMBERS;
  }

  @Override
  public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
    EngineConfig config =
        EngineProcess.config(cluster, parts)
            .withClusterId(SimulatedMachine.CLUSTER)
            .withRaft(parameters.raft())
            .withSnapshots(parameters.snapshots())
            .withPersistence(parameters.persistence());
    var replica =
        Replica.builder(config, () -> history.new Counter())
            .openStorage(parts.storage())
            .transport(new ChangedReports(parts.transport(), this::reported, same -> same))
            .autoUpgrade(!upgrades)
            .clock(parts.process())
            .execution(parts.process())
            .random(random)
            .addedByOthers()
            .start();
    return new Running(replica, new AtomicInteger());
  }

  private ClusterVersion reported(ClusterVersion newest) {
    return phase() == Phase.OLD_MEMBERS
        ? new ClusterVersion(SupportedVersions.PACKED_COMMANDS - 1, newest.stateMachine())
        : newest;
  }

  @Override
  public void begin() {
    if (cluster.scheduler().now() >= faultNanos) {
      return;
    }
    if (random.nextInt(20) == 0 || !cluster.machine(busy).isUp()) {
      busy = cluster.anyone(random).id();
    }
    on(cluster.machine(busy), this::burst);
    on(cluster.anyone(random), running -> submit(running, parameters.deadline(), () -> {}));
    if (upgrades && phase() != Phase.HELD) { // old members must prevent even this
      on(cluster.someLeader(random), PackWorkload::upgrade);
    }
    cluster.scheduler().in(1 + random.nextLong(parameters.electionTimeout()), this::begin);
  }

  private static void upgrade(Running running) {
    var unused = running.node().upgrade();
  }

  private void burst(Running running) {
    int size = random.nextBoolean() ? BURST : 1 + random.nextInt(8);
    int engine = running.node().committedMembership().membership().version().engine();
    if (size == BURST && engine == SupportedVersions.PACKED_COMMANDS - 1) {
      cluster.coverage().hit("burst at the old version, " + phase());
    }
    Duration deadline = random.nextBoolean() ? LONG_DEADLINE : parameters.deadline();
    for (int i = 0; i < size && running.inFlight.get() < BURST; i++) {
      submit(running, deadline, () -> {});
    }
    if (deadline.equals(LONG_DEADLINE) && random.nextInt(8) == 0) {
      leaveBehind(running.node().id());
    }
  }

  /// The node's commands still reach the leader, but it may need a snapshot to catch up with them.
  private void leaveBehind(int node) {
    long end = cluster.scheduler().now() + 3 * parameters.electionTimeout();
    if (end < faultNanos) {
      cluster.ids().forEach(other -> cluster.network().cut(other, node));
      cluster.scheduler().at(end, cluster.network()::heal);
      busy = cluster.someLeader(random).id();
    }
  }

  private void submit(Running running, Duration deadline, Runnable onSuccess) {
    int serial = ++serials;
    int floor = history.floor();
    running.inFlight.incrementAndGet();
    var unused =
        running
            .replica
            .submitAsync(Integer.toString(serial), deadline)
            .whenComplete(
                (result, failure) -> {
                  running.inFlight.decrementAndGet();
                  if (history.ended(serial, floor, result, failure)) {
                    successes++;
                    onSuccess.run();
                  } else if (failure instanceof OutcomeUnknownException) {
                    unknown++;
                  }
                });
  }

  private static void on(SimulatedMachine machine, Consumer<Running> action) {
    NodeProcess process = machine.process();
    if (process != null && process.running() instanceof Running running) {
      machine.run(process, () -> action.accept(running));
    }
  }

  @Override
  public void end() {}

  @Override
  public boolean isServed() {
    AtomicInteger served = new AtomicInteger();
    cluster.machines().values().stream()
        .filter(SimulatedMachine::leads)
        .forEach(
            machine ->
                on(
                    machine,
                    running -> submit(running, parameters.deadline(), served::incrementAndGet)));
    cluster.scheduler().runUntil(cluster.scheduler().now() + parameters.electionTimeout());
    return served.get() > 0;
  }

  @Override
  public void judge() {
    history.judge();
  }

  @Override
  public long successes() {
    return successes;
  }

  @Override
  public long unknown() {
    return unknown;
  }

  @Override
  public boolean isDecided() {
    return true;
  }
}
