package dengine.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.process.Launcher;
import dengine.testkit.simulation.scenario.EventScheduler;
import dengine.testkit.simulation.scenario.RunPlan;
import dengine.testkit.simulation.workload.CommandKinds;
import dengine.testkit.simulation.workload.StoreWorkload;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Whole clusters of the real engine under every fault.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class SimulationTest {

  private static final int SEEDS = 3;
  private static final int MAX_SEEDS_FOR_ALL_KINDS = 60;
  private static final Logger ENGINE = Logger.getLogger("dengine");

  /// Nodes that die in every run have a lot to say.
  @BeforeEach
  void hush() {
    ENGINE.setLevel(Level.OFF);
  }

  @AfterEach
  void speak() {
    ENGINE.setLevel(null);
  }

  @Test
  @Tag("slow")
  void engineStaysRightUnderEveryFault() {
    long elections = 0;
    long successes = 0;
    long looks = 0;
    int undecided = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      Simulation.Outcome outcome = run(seed);
      elections += outcome.elections();
      successes += outcome.successes();
      looks += outcome.looks();
      undecided += outcome.decided() ? 0 : 1;
    }
    System.out.printf(
        "simulated %d seeds: %d elections, %d responses, %d disk checks%n",
        SEEDS, elections, successes, looks);
    // A simulation in which nothing happens would pass too.
    assertThat(elections).isGreaterThan(2L * SEEDS);
    assertThat(successes).isGreaterThan(100L * SEEDS);
    assertThat(looks).isGreaterThan(SEEDS);
    assertThat(undecided).isLessThanOrEqualTo(SEEDS / 50);
  }

  /// Fails for a new kind of command until a workload generates it. [TablesSimulationTest]
  /// requires the remaining kinds.
  @Test
  @Tag("slow")
  void everyKindOfStoreCommandIsGenerated() {
    Set<String> missing = new TreeSet<>(CommandKinds.ofStoreWorkload());
    for (long seed = 1; seed <= MAX_SEEDS_FOR_ALL_KINDS && !missing.isEmpty(); seed++) {
      missing.removeAll(run(seed).marks().keySet());
    }
    assertThat(missing).isEmpty();
  }

  @Test
  void commandKindsIncludeKindBytesTypesAndExpiries() {
    assertThat(CommandKinds.all())
        .contains("command kind 8", "command kind 10", "command kind 65")
        .contains("command Operation$Touch Keep", "command LeaseRequest$Renew")
        .doesNotContain("command kind 0", "command kind 66");
  }

  /// Three members need a snapshot, which is sent to two at a time, one byte per round trip.
  @Test
  @Tag("slow")
  void membersThatTakeTurnsToCatchUpAreNotReportedAsStuck() {
    assertThat(run(107).successes()).isPositive();
  }

  private static Simulation.Outcome run(long seed) {
    Simulation simulation = new Simulation(RunPlan.of(seed), StoreWorkload::new);
    try {
      return simulation.run();
    } catch (RuntimeException | Error failure) {
      throw new AssertionError(
          "seed "
              + seed
              + " with "
              + simulation.parameters()
              + "; repeat: testing/testkit/run simulate --seeds 1 --from "
              + seed
              + " --trace",
          failure);
    }
  }

  @Test
  @Tag("slow")
  void runsAreTheSameInEveryProcess() {
    List<Long> here =
        LongStream.rangeClosed(1, 10)
            .mapToObj(seed -> new Simulation(RunPlan.of(seed), StoreWorkload::new).run().trace())
            .toList();
    assertThat(here).doesNotHaveDuplicates();

    String printed =
        Launcher.java(
                List.of("-Xmx300m"), SimulationMain.class.getName(), "--seeds", "10", "--trace")
            .run()
            .requireSuccess()
            .output();

    for (long trace : here) {
      assertThat(printed).contains("trace=" + trace + ",");
    }
  }

  @Test
  void schedulerRejectsASecondThread() throws InterruptedException {
    EventScheduler scheduler = new EventScheduler();
    Throwable[] thrown = new Throwable[1];
    Thread stranger =
        Thread.ofPlatform()
            .start(
                () -> {
                  try {
                    scheduler.in(1, () -> {});
                  } catch (IllegalStateException e) {
                    thrown[0] = e;
                  }
                });
    stranger.join();

    assertThat(thrown[0]).hasMessageContaining("second thread");
  }
}
