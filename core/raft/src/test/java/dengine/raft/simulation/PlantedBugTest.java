package dengine.raft.simulation;

import static org.junit.jupiter.api.Assertions.fail;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The simulation finds each [PlantedBug]: otherwise its success would prove nothing.
final class PlantedBugTest {

  private static final int MOST_SEEDS = 2_000;

  @ParameterizedTest
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      // The last one does harm only if a leader is deposed within its lease. That happens once in
      // ten thousand seeds here; the simulation of whole nodes finds it within a few.
      names = {"NONE", "VOTERS_BREAK_THEIR_PROMISE"})
  void theSimulationFindsThePlantedBug(PlantedBug bug) {
    for (long seed = 1; seed <= MOST_SEEDS; seed++) {
      try {
        new Simulation(seed, bug).run();
      } catch (SafetyChecker.Violation | IllegalStateException | IllegalArgumentException found) {
        System.out.println(bug + " found by seed " + seed + ": " + found.getMessage());
        return;
      } catch (SafetyChecker.Stuck unspecific) {
        // Many bugs keep a cluster from recovering; what counts here is a violation of safety.
      }
    }
    fail(bug + " not found by " + MOST_SEEDS + " seeds");
  }
}
