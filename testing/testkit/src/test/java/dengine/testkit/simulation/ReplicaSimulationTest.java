package dengine.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.TestSeed;
import dengine.testkit.simulation.scenario.FaultKind;
import dengine.testkit.simulation.scenario.RunPlan;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class ReplicaSimulationTest {

  private static final int SEEDS = Integer.getInteger("replica.seeds", 100);

  @Test
  @Tag("slow")
  void upgradesAndRollbacksKeepAllStatesEqual() {
    SimulationBatch batch = batch(true, ReplicaWorkload.Bug.NONE);

    assertNoFailure(batch);

    assertThat(batch.batchStatistics().marks())
        .containsKeys("upgraded", "rolled back", "command held back");
  }

  @Test
  @Tag("slow")
  void aWrongStateIsRepairedAndNoOtherNodeIsBlamed() {
    SimulationBatch batch = batch(false, ReplicaWorkload.Bug.NONE);

    assertNoFailure(batch);

    assertThat(batch.batchStatistics().marks()).containsKeys("seen repaired", "wrong state copied");
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  @Tag("slow")
  void anInjectedBugIsFound(ReplicaWorkload.Bug bug) {
    boolean upgrades = bug != ReplicaWorkload.Bug.DIGEST_MISSES_DATA;

    assertThat(batch(upgrades, bug).runHere(300))
        .hasValueSatisfying(
            failure ->
                assertThat(failure.cause())
                    .hasMessageContaining(upgrades ? "state that differs" : "WRONG_RESULT"));
  }

  private static void assertNoFailure(SimulationBatch batch) {
    batch
        .runHere(SEEDS)
        .ifPresent(
            failure -> {
              throw new AssertionError("seed " + failure.plan().seed(), failure.cause());
            });
  }

  /// A wrong state can only be outvoted while there are three voters or more.
  private static SimulationBatch batch(boolean upgrades, ReplicaWorkload.Bug bug) {
    RunPlan plan = RunPlan.of(TestSeed.get());
    return new SimulationBatch(
        cluster -> new ReplicaWorkload(cluster, upgrades, bug),
        upgrades ? plan : plan.nodes(3).without(FaultKind.CHANGES),
        false);
  }
}
