package dengine.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.ClusterVersionException;
import dengine.fixtures.TestSeed;
import dengine.raft.ClusterVersion;
import dengine.raft.MembershipChange;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.workload.RowNodes;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A cluster that loses an initial member while it forms stays at the oldest cluster version.
@Tag("medium")
final class LostFounderSimulationTest {

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void tablesWorkOnceTheMemberIsRemovedOrBack(boolean removes) {
    RowCluster cluster = stuck();
    int leader = cluster.awaitLeader();
    var rejected = RowNodes.add(cluster.engine(leader), 1);
    var upgrade = cluster.node(leader).upgrade();
    cluster.await(() -> rejected.isDone() && upgrade.isDone());
    assertThat(rejected.exceptionNow())
        .isInstanceOf(ClusterVersionException.class)
        .hasMessageContaining("dengine member remove");
    assertThat(upgrade.exceptionNow()).hasMessageContainingAll("node 3", "dengine member remove");

    if (removes) {
      cluster.finish(
          cluster.node(leader).changeMembership(new MembershipChange.Remove(List.of(3))));
    } else {
      cluster.machine(3).start();
    }

    cluster.run(5000);
    cluster.finish(RowNodes.add(cluster.engine(leader), 1));
  }

  /// Searches for a moment between the bootstrap and the first entry. The restarts make the other
  /// members forget which versions node 3 supports.
  private static RowCluster stuck() {
    for (int millis = 0; millis < 2000; millis += 10) {
      RowCluster cluster = new RowCluster(TestSeed.get() + millis);
      for (int id = 1; id <= 3; id++) {
        cluster.simulated.machines().put(id, new SimulatedMachine(cluster.simulated, cluster, id));
      }
      cluster.simulated.machines().values().forEach(SimulatedMachine::start);
      cluster.run(millis % 200);
      cluster.machine(3).crash();
      List.of(1, 2).forEach(cluster::restart);
      cluster.run(5000);
      if (cluster.node(1).appliedIndex() > 0
          && cluster.node(1).membership().membership().version().equals(ClusterVersion.OLDEST)) {
        return cluster;
      }
    }
    throw new AssertionError("no cluster has stayed at the oldest version");
  }
}
