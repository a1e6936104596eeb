package dengine.testkit.simulation;

import dengine.engine.Node;
import dengine.engine.NodeBuilder;
import dengine.engine.NodeOptions;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.SnapshotStore;
import dengine.raft.Membership;
import dengine.testkit.simulation.disk.ExpectedSnapshots;
import dengine.testkit.simulation.machine.NodeProcess;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.RunParameters;
import java.time.Duration;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;

/// Runs [TableMachine] under all faults. Node 2 only knows the portable format, and node 3 changes
/// its store at some restarts. The simulator compares the states at every index.
final class TableWorkload implements SystemUnderTest.Workload {

  private record Running(Node node, TableMachine machine, boolean halfFull)
      implements SystemUnderTest.RunningNode {
    @Override
    public long position() {
      return machine.index;
    }

    @Override
    public long digest() {
      return machine.hash();
    }

    @Override
    public boolean mayDiverge() {
      return halfFull; // a node without a state raises the same alarm
    }
  }

  private static final int PORTABLE_NODE = 2;
  private static final int CHANGING_NODE = 3;

  /// After this time, a node starts its first scrub.
  private static final Duration SCRUB_DELAY = Duration.ofHours(1);

  private final SimulatedCluster cluster;
  private final RandomGenerator random;
  private final RunParameters parameters;
  private final boolean halfFull;
  private boolean writing = true;
  private long successes;

  TableWorkload(SimulatedCluster cluster) {
    this(cluster, false);
  }

  /// @param halfFull whether a node has to discard its state before it can receive a snapshot
  TableWorkload(SimulatedCluster cluster, boolean halfFull) {
    this.halfFull = halfFull;
    this.cluster = cluster;
    this.random = cluster.random();
    this.parameters = cluster.parameters();
  }

  @Override
  public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
    if (halfFull) {
      ExpectedSnapshots snapshots = (ExpectedSnapshots) parts.storage().snapshots();
      snapshots.makeHalfFull();
      cluster.coverage().hitIf(snapshots.discarded().isPresent(), "started after a discard");
    }
    boolean hasTables =
        parts.id() != PORTABLE_NODE && (parts.id() != CHANGING_NODE || random.nextInt(4) > 0);
    TableMachine machine =
        new TableMachine(
            parts.machine().disk().files(),
            parts.directory().resolve("state"),
            hasTables,
            cluster.coverage()::hit);
    cluster
        .coverage()
        .hitIf(!hasTables && hasParts(parts.storage().snapshots()), "tables converted");
    Membership initial = parts.machine().initial();
    TreeMap<Integer, Membership.Member> details = new TreeMap<>();
    for (int id : initial.members()) {
      details.put(id, new Membership.Member(cluster.machine(id).address(), 0, false, 0));
    }
    MetaStore.Identity identity = new MetaStore.Identity(SimulatedMachine.CLUSTER, parts.id());
    Node node =
        new NodeBuilder(identity, initial.withDetails(details))
            .address(parts.machine().address())
            .storage(parts.storage())
            .stateMachine(machine)
            .transport(parts.transport())
            .clock(parts.process())
            .execution(parts.process())
            .random(random)
            .options(
                NodeOptions.DEFAULT
                    .withRaft(parameters.raft())
                    .withSnapshots(parameters.snapshots())
                    .withPersistence(parameters.persistence()))
            .start();
    return new Running(node, machine, halfFull);
  }

  private static boolean hasParts(SnapshotStore store) {
    Optional<SnapshotStore.Snapshot> newest = store.latest();
    if (newest.isEmpty()) {
      return false;
    }
    try (SnapshotStore.Reading reading = store.open(newest.get().point().position())) {
      return reading.parts().isPresent();
    }
  }

  @Override
  public void begin() {
    long timeout = parameters.electionTimeout();
    keepWriting();
    for (SimulatedMachine machine : cluster.machines().values()) {
      cluster.scheduler().in(1 + random.nextLong(30 * timeout), () -> makeScrubDue(machine));
    }
  }

  private void keepWriting() {
    if (writing) {
      write(cluster.someLeader(random), () -> {});
      cluster.scheduler().in(1 + random.nextLong(parameters.think()), this::keepWriting);
    }
  }

  private static void makeScrubDue(SimulatedMachine machine) {
    NodeProcess process = machine.process();
    if (process != null) {
      process.skip(SCRUB_DELAY.toNanos());
    }
  }

  private void write(SimulatedMachine machine, Runnable onSuccess) {
    NodeProcess process = machine.process();
    if (process != null && process.running() instanceof Running running) {
      byte[] command = TableMachine.command(random);
      machine.run(
          process,
          () ->
              running.node.propose(
                  command,
                  parameters.deadline(),
                  (unused, failure) -> {
                    if (failure == null) {
                      successes++;
                      onSuccess.run();
                    }
                  }));
    }
  }

  @Override
  public void end() {
    writing = false;
  }

  @Override
  public boolean isServed() {
    AtomicBoolean served = new AtomicBoolean();
    cluster.machines().values().stream()
        .filter(SimulatedMachine::leads)
        .forEach(machine -> write(machine, () -> served.set(true)));
    cluster.scheduler().runUntil(cluster.scheduler().now() + parameters.electionTimeout());
    return served.get();
  }

  @Override
  public void judge() {}

  @Override
  public long successes() {
    return successes;
  }

  @Override
  public long unknown() {
    return 0;
  }

  @Override
  public boolean isDecided() {
    return true;
  }
}
