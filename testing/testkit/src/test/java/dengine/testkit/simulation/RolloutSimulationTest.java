package dengine.testkit.simulation;

import static dengine.testkit.simulation.RolloutCluster.CONVERTED;
import static dengine.testkit.simulation.RolloutCluster.NEW;
import static dengine.testkit.simulation.RolloutCluster.OLD;
import static dengine.testkit.simulation.RolloutCluster.VIEWS;
import static dengine.testkit.simulation.RolloutCluster.WITHOUT_ADD;
import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.InvalidRequestException;
import dengine.fixtures.TestSeed;
import dengine.machine.Service;
import dengine.testkit.simulation.RolloutCluster.Add;
import dengine.testkit.simulation.RolloutCluster.Reset;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Who leads while the nodes run different releases of an application.
final class RolloutSimulationTest {

  static LongStream seeds() {
    return LongStream.range(0, TestSeed.count(2)).map(i -> TestSeed.get() + i);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void commandsOfAnUpgradedMajoritySucceedAtTheirFirstAttempt(long seed) {
    var cluster = new RolloutCluster(seed);
    cluster.deploy(2, NEW, VIEWS);
    assertThat(cluster.submit(2, NEW, new Reset()).exceptionNow())
        .isInstanceOf(InvalidRequestException.class);
    assertThat(cluster.stableLeader()).isOne();
    assertThat(cluster.warnings())
        .contains("on nodes 1, 3; ", "once a majority", "lacks the service \"views\" of node 2");

    cluster.deploy(3, NEW, VIEWS);

    assertThat(cluster.submit(seed % 2 == 0 ? 2 : 3, NEW, new Reset())).isCompleted();
    assertThat(cluster.submit(2, VIEWS, new Add())).isCompletedWithValue(1L);
    assertThat(cluster.submit(1, OLD, new Add())).isCompletedWithValue(1L);
    assertThat(cluster.stableLeader()).isIn(2, 3);
    cluster.deploy(1, NEW, VIEWS);
    cluster.await(() -> cluster.warnings().isEmpty());
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("medium")
  void noCommandFailsInAnEagerRollout(long seed) {
    var cluster = new RolloutCluster(seed);
    cluster.isEager = true;

    for (int id : List.of(2, 3, 1)) {
      cluster.deploy(id, OLD, VIEWS);

      assertThat(cluster.submit(id, VIEWS, new Add())).isCompleted();
      assertThat(cluster.stableLeader()).isEqualTo(2);
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("medium")
  void aConversionLeadsOnlyOnceARollbackIsImpossibleAnyway(long seed) {
    var cluster = new RolloutCluster(seed);
    cluster.isEager = true;
    cluster.deploy(2, CONVERTED);
    cluster.deploy(3, CONVERTED);
    assertThat(cluster.stableLeader()).isOne();
    assertThat(cluster.warnings()).contains("cannot roll back");

    cluster.elect(2);
    cluster.finish(cluster.submit(2, CONVERTED, new Reset()));
    leadWithoutAChoice(cluster);

    cluster.await(() -> cluster.awaitLeader() != 1);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("medium")
  void aLeaderWithoutTheServiceDoesNotHandOverToAConversion(long seed) {
    var cluster = new RolloutCluster(seed);
    cluster.deploy(1);
    cluster.run(2000);
    cluster.deploy(2);
    cluster.deploy(3);
    cluster.elect(1);
    cluster.run(2000);

    cluster.deploy(2, CONVERTED);
    cluster.deploy(3, CONVERTED);

    assertThat(cluster.stableLeader()).isOne();
    cluster.deploy(3, OLD);
    assertThat(cluster.submit(3, OLD, new Add())).isCompletedWithValue(2L);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("medium")
  void aLeaderThatStopsPassesOverAConversion(long seed) {
    var cluster = new RolloutCluster(seed);
    int converted = 2 + cluster.random.nextInt(2);
    cluster.deploy(converted, CONVERTED);
    cluster.run(3000);

    cluster.deploy(1, OLD);

    assertThat(cluster.stableLeader()).isEqualTo(5 - converted);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("medium")
  void aReleaseThatAlsoRemovesACommandLeadsWithAMajority(long seed) {
    var cluster = new RolloutCluster(seed);

    cluster.deploy(2, WITHOUT_ADD);
    assertThat(cluster.stableLeader()).isOne();
    assertThat(cluster.warnings()).contains("until a majority of the voters runs another release");

    cluster.deploy(3, WITHOUT_ADD);

    assertThat(cluster.submit(3, WITHOUT_ADD, new Reset())).isCompleted();
    int leader = cluster.stableLeader();
    cluster.deploy(5 - leader, OLD);
    assertThat(cluster.submit(1, OLD, new Add())).isCompletedWithValue(1L);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("medium")
  void prioritiesAndDrainsOutrankAReleaseThatOnlyAdds(long seed) {
    var cluster = new RolloutCluster(seed);
    cluster.deploy(2, NEW);
    cluster.finish(cluster.node(2).drain(true, false));
    cluster.priority = 0;

    cluster.deploy(3, NEW);

    assertThat(cluster.stableLeader()).isOne();
    assertThat(cluster.warnings()).contains("drained or have a lower priority");
    cluster.finish(cluster.node(2).drain(false, false));
    cluster.await(cluster.machine(2)::leads);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("medium")
  void aManualTransferHoldsUntilTheRolloutIsOver(long seed) {
    var cluster = new RolloutCluster(seed);
    cluster.deploy(2, NEW);
    cluster.deploy(3, NEW);
    cluster.finish(cluster.submit(3, NEW, new Reset()));

    cluster.elect(1);

    assertThat(cluster.stableLeader()).isOne();
    assertThat(cluster.warnings()).contains("after a manual transfer");
    cluster.deploy(2, NEW);
    assertThat(cluster.stableLeader()).isOne();
    cluster.deploy(2, OLD);
    cluster.deploy(3, OLD);
    assertThat(cluster.stableLeader()).isOne();
    cluster.deploy(2, NEW);
    cluster.deploy(3, NEW);
    assertThat(cluster.submit(3, NEW, new Reset())).isCompleted();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("medium")
  void aTransferAwayFromTheOnlyNewNodeIsNotUndone(long seed) {
    var cluster = new RolloutCluster(seed);
    cluster.isEager = true;
    cluster.deploy(2, NEW);
    cluster.await(cluster.machine(2)::leads);
    cluster.run(2000);

    cluster.finish(cluster.node(2).transferLeadership(0));

    assertThat(cluster.stableLeader()).isIn(1, 3);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("medium")
  void duringARollbackTheRemainingNewNodesCanWrite(long seed) {
    var cluster = new RolloutCluster(seed);
    List<Integer> upgraded = new ArrayList<>(List.of(2, 3, 1));
    upgraded.forEach(id -> cluster.deploy(id, NEW));
    cluster.run(3000);

    while (!upgraded.isEmpty()) {
      Integer leader = cluster.stableLeader();
      assertThat(cluster.submit(upgraded.getFirst(), NEW, new Reset())).isCompleted();
      assertThat(upgraded.remove(/* element */ leader)).isTrue();
      cluster.deploy(leader, OLD);
    }

    assertThat(cluster.submit(cluster.stableLeader(), OLD, new Add())).isCompletedWithValue(1L);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("medium")
  void afterRandomDeploymentsAndCrashesTheLeaderCoversTheMajority(long seed) {
    var cluster = new RolloutCluster(seed);
    Service<?, ?>[][] ascending = {{}, {OLD}, {NEW}, {NEW, VIEWS}};
    int[] deployed = {1, 1, 1};

    for (int round = 0; round < 3; round++) {
      for (int step = 0; step < 3; step++) {
        int id = 1 + cluster.random.nextInt(3);
        cluster.machine(id).losePower();
        cluster.run(cluster.random.nextInt(1500));
        deployed[id - 1] = cluster.random.nextInt(ascending.length);
        cluster.launch(id, ascending[deployed[id - 1]]);
        cluster.run(cluster.random.nextInt(1500));
      }

      int median = IntStream.of(deployed).sorted().toArray()[1];
      cluster.run(3000);
      cluster.await(() -> deployed[cluster.awaitLeader() - 1] >= median);
      assertThat(deployed[cluster.stableLeader() - 1]).isGreaterThanOrEqualTo(median);
    }
  }

  /// Makes node 1 the leader without a manual transfer.
  private static void leadWithoutAChoice(RolloutCluster cluster) {
    List.of(3, 2).forEach(id -> cluster.finish(cluster.node(id).drain(true, false)));
    cluster.await(cluster.machine(1)::leads);
    List.of(3, 2).forEach(id -> cluster.finish(cluster.node(id).drain(false, false)));
  }
}
