package dengine.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.engine.Node;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.raft.RaftOptions;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/// A service's command on a follower does not wait for the leader's commit-notice timer, and a
/// query does not wait for a round of heartbeats.
final class FollowerLatencySimulationTest {

  /// So long that the timer stands out from the simulated disks and network.
  private static final Duration HEARTBEAT = Duration.ofSeconds(4);

  private static final Duration HALF_THE_TIMER = HEARTBEAT.dividedBy(40);

  record Visit() implements Command<Void> {}

  record Ping() implements Query<Boolean> {}

  record Visits(Table<Long, Boolean> indexes) {}

  private static final Service<Visits, Void> SERVICE =
      Service.transactional("visits", Visits.class)
          .action(
              Visit.class, (visits, visit, context) -> visits.indexes().put(context.index(), true))
          .query(Ping.class, (visits, ping) -> true);

  @Test
  void noCommandOfASeriesWaitsEvenRightAfterABurstOnTheLeader() {
    Cluster cluster = new Cluster();
    for (int i = 0; i < 40; i++) {
      cluster.submitOn(1);
    }

    for (int i = 0; i < 40; i++) {
      assertThat(cluster.submitOn(2)).as("command %d", i).isLessThan(HALF_THE_TIMER);
    }
  }

  @Test
  void aQueryNeedsNoRoundOfHeartbeats() {
    Cluster cluster = new Cluster();
    cluster.submitOn(2);
    long before = cluster.node(1).confirmingRequests();

    cluster.callOn(2, service -> service.queryAsync(new Ping()));

    assertThat(cluster.node(1).confirmingRequests()).isEqualTo(before + 1);
  }

  private static final class Cluster extends ScriptedCluster {

    /// The seed is fixed, because it also chooses how slow the disks and the network are.
    Cluster() {
      super(1, false);
      startAll();
    }

    @Override
    public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
      List<MemberAddress> members =
          simulated.ids().stream()
              .map(id -> MemberAddress.voter(id, machine(id).address()))
              .toList();
      EngineConfig config =
          EngineConfig.of(parts.id(), members, parts.directory())
              .withClusterId(SimulatedMachine.CLUSTER)
              .withRaft(RaftOptions.DEFAULT.withTiming(HEARTBEAT.plusSeconds(1), HEARTBEAT));
      return new Deployment.Running(
          EmbeddedEngine.builder(config)
              .service(SERVICE)
              .openStorage(parts.storage())
              .transport(parts.transport())
              .clock(parts.process())
              .execution(parts.process())
              .random(random)
              .addedByOthers()
              .start());
    }

    @Override
    Node node(int id) {
      return machine(id).running().node();
    }

    /// Returns the simulated time that a command takes.
    Duration submitOn(int id) {
      return callOn(id, service -> service.submitAsync(new Visit()));
    }

    Duration callOn(int id, Function<EmbeddedService<Visits, Void>, CompletableFuture<?>> request) {
      SimulatedMachine machine = machine(id);
      var service = ((Deployment.Running) machine.running()).engine().service(SERVICE);
      long start = machine.process().nanoTime();
      List<CompletableFuture<?>> call = new ArrayList<>();
      machine.run(machine.process(), () -> call.add(request.apply(service)));
      finish(call.getFirst());
      return Duration.ofNanos(machine.process().nanoTime() - start);
    }

    @Override
    public long successes() {
      return 0;
    }
  }
}
