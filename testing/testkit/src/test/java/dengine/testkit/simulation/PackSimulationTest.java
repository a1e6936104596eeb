package dengine.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.TestSeed;
import dengine.testkit.simulation.scenario.FaultKind;
import dengine.testkit.simulation.scenario.RunPlan;
import dengine.testkit.simulation.workload.PackWorkload;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Replicas pack their commands under all simulated faults. The test checks that:
///
/// - every node applies the same commands in the same order, and none of them twice;
/// - a pack is applied as a whole, in the order in which its commands were submitted;
/// - each caller gets the result or the exception of its own command;
/// - a rejected command is never applied, and one that is reported as applied really was;
/// - the log has no pack before the cluster version permits it.
@NullMarked
final class PackSimulationTest {

  private static final int SEEDS = TestSeed.count(20);
  private static final int MAX_EXTRA_SEEDS = 100;
  private static final String REPEATED = "pack repeated in a later term";
  private static final Logger ENGINE = Logger.getLogger("dengine");

  @BeforeEach
  void disableLogging() {
    ENGINE.setLevel(Level.OFF);
  }

  @AfterEach
  void enableLogging() {
    ENGINE.setLevel(null);
  }

  @Test
  @Tag("medium")
  void aPackThatIsRetriedAfterAFailoverIsAppliedOnce() {
    simulate(false, 1, false, REPEATED);
  }

  /// The members first report the engine version of 0.8.0, and then hold the upgrade. Each seed
  /// runs twice, and must do the same both times.
  @Test
  @Tag("medium")
  void nothingIsPackedBeforeTheClusterVersionPermitsIt() {
    String burst = "burst at the old version, ";
    simulate(true, 1, true, burst + "OLD_MEMBERS", burst + "HELD", "pack");
  }

  @Test
  @Tag("slow")
  void packedCommandsAreAppliedOnceAndInOrder() {
    simulate(
        false,
        SEEDS,
        false,
        REPEATED,
        "pack applied, outcome unknown",
        "pack received in a snapshot");
    simulate(true, SEEDS / 2, false, REPEATED);
  }

  /// A slow cluster rarely packs, so every other one is fast between its faults.
  private static RunPlan planOf(long seed) {
    RunPlan plan = RunPlan.of(seed);
    return seed % 2 == 0
        ? plan
        : plan.nodes(3)
            .without(FaultKind.TIGHT_LIMITS)
            .without(FaultKind.NARROW_LINKS)
            .without(FaultKind.SLOW_TASKS)
            .without(FaultKind.SLOW_DISKS)
            .without(FaultKind.LOSS)
            .without(FaultKind.CHANGES);
  }

  /// Runs so many seeds, and then more while one of the events is missing.
  private static void simulate(boolean upgrades, int seeds, boolean twice, String... events) {
    Set<String> missing = new TreeSet<>(List.of(events));
    for (int i = 0; i < seeds + (missing.isEmpty() ? 0 : MAX_EXTRA_SEEDS); i++) {
      RunPlan plan = planOf(TestSeed.get() + i);
      var batch = new SimulationBatch(cluster -> new PackWorkload(cluster, upgrades), plan, twice);
      batch
          .runHere(1)
          .ifPresent(
              failure -> {
                throw new AssertionError("seed " + plan.seed(), failure.cause());
              });
      missing.removeAll(batch.batchStatistics().marks().keySet());
    }
    assertThat(missing).as("events that never occurred").isEmpty();
  }
}
