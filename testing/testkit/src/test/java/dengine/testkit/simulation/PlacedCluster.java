package dengine.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.api.Bytes;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.engine.Node;
import dengine.engine.spi.Placement;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.EventScheduler;
import dengine.testkit.simulation.scenario.RunParameters;
import dengine.testkit.simulation.scenario.RunPlan;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;

/// Simulated voters with priorities and a steady writer. It has only the faults that a test causes.
final class PlacedCluster implements SystemUnderTest.Workload {
  final SimulatedCluster simulated;
  private final EventScheduler scheduler = new EventScheduler();
  private final int[] priorities;
  private long writes;

  private record Running(EmbeddedEngine engine) implements SystemUnderTest.RunningNode {
    @Override
    public Node node() {
      return engine.node();
    }

    @Override
    public long position() {
      return engine.store().revision();
    }

    @Override
    public long digest() {
      return engine.store().stateHash();
    }
  }

  PlacedCluster(long seed, int... priorities) {
    this.priorities = priorities.clone();
    RunPlan plan = SimulatedClusters.withoutFaults(RunPlan.of(seed).nodes(priorities.length));
    Random random = new Random(seed);
    RunParameters parameters = SimulatedClusters.parameters(random, plan).healed();
    simulated = SimulatedClusters.create(plan, parameters, scheduler, random);
    for (int id = 1; id <= priorities.length; id++) {
      simulated.machines().put(id, new SimulatedMachine(simulated, this, id));
    }
    simulated.machines().values().forEach(SimulatedMachine::start);
    begin();
    await(5000, this::isServed);
  }

  @Override
  public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
    List<MemberAddress> members =
        simulated.ids().stream().map(id -> MemberAddress.voter(id, machine(id).address())).toList();
    EngineConfig config =
        EngineConfig.of(parts.id(), members, parts.directory())
            .withClusterId(SimulatedMachine.CLUSTER)
            .withRaft(simulated.parameters().raft());
    return new Running(
        EmbeddedEngine.builder(config)
            .placement(new Placement(priorities[parts.id() - 1], ""))
            .openStorage(parts.storage())
            .transport(parts.transport())
            .clock(parts.process())
            .execution(parts.process())
            .random(simulated.random())
            .addedByOthers()
            .start());
  }

  @Override
  public void begin() {
    for (SimulatedMachine machine : simulated.machines().values()) {
      if (machine.leads() && machine.running() instanceof Running(EmbeddedEngine engine)) {
        machine.run(
            machine.process(),
            () -> {
              var unused =
                  engine.client().async().put(Bytes.of("key"), Bytes.EMPTY).thenRun(() -> writes++);
            });
      }
    }
    scheduler.in(20 * RunParameters.MILLI, this::begin);
  }

  SimulatedMachine machine(int id) {
    return simulated.machine(id);
  }

  Node node(int id) {
    return machine(id).running().node();
  }

  /// 0 if there is none.
  int leader() {
    return simulated.ids().stream().filter(id -> machine(id).leads()).findFirst().orElse(0);
  }

  void setDrained(int id, boolean drained) {
    await(1000, node(id).drain(drained, true)::isDone);
  }

  void run(long millis) {
    scheduler.runUntil(scheduler.now() + millis * RunParameters.MILLI);
  }

  /// Returns how many simulated milliseconds it took.
  int await(int maxMillis, BooleanSupplier condition) {
    int waited = 0;
    while (!condition.getAsBoolean()) {
      assertThat(waited++).as("waiting on %s", simulated.machines()).isLessThan(maxMillis);
      run(1);
    }
    return waited;
  }

  @Override
  public boolean isServed() {
    return writes > 0;
  }

  @Override
  public long successes() {
    return writes;
  }

  @Override
  public long unknown() {
    return 0;
  }

  @Override
  public boolean isDecided() {
    return true;
  }

  @Override
  public void end() {}

  @Override
  public void judge() {}
}
