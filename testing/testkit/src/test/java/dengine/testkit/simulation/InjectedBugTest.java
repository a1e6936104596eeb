package dengine.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.testkit.simulation.scenario.InjectedBug;
import dengine.testkit.simulation.scenario.RunPlan;
import dengine.testkit.simulation.workload.StoreWorkload;
import java.util.Optional;
import java.util.ResourceBundle;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Proves that the simulator detects injected bugs.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("slow")
class InjectedBugTest {

  private static final int MAX_SEEDS_PER_BUG = 500;

  private static final int HARMLESS_SEEDS = 40;

  /// They spare most of the search. An outdated one only costs time.
  private static final ResourceBundle KNOWN_SEEDS = ResourceBundle.getBundle("injected-bug-seeds");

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

  /// A bug is found either by its effects on clients or states, or by a disk check.
  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      // The last two take too many seeds for each build.
      names = {
        "NONE",
        "ONLY_THE_WRAPPING",
        "ELECTED_BY_THE_NEW_HALF",
        "OLD_ANSWERS_CONFIRM_NEW_READS"
      })
  void injectedBugIsFound(InjectedBug bug) {
    assertThat(find(bug.name(), seed -> RunPlan.of(seed).with(bug), unused -> true)).isPresent();
  }

  @Test
  void aLogThatNeverSyncsIsAlsoFoundWithoutDiskChecks() {
    InjectedBug bug = InjectedBug.LOG_NEVER_SYNCS;

    Optional<Violation> found =
        find(bug + ".blind", seed -> RunPlan.of(seed).with(bug).blind(), unused -> true);

    assertThat(found.orElseThrow()).hasMessageNotContaining("on disk");
  }

  @Test
  void bugInjectorWithoutABugReportsNoViolation() {
    for (long seed = 1; seed <= HARMLESS_SEEDS; seed++) {
      assertThat(violation(RunPlan.of(seed).with(InjectedBug.ONLY_THE_WRAPPING))).isEmpty();
    }
  }

  /// Before it can do any harm. Other seeds find the same bugs by what they did to a log.
  @ParameterizedTest
  @EnumSource(
      names = {
        "LOG_NEVER_SYNCS",
        "LOG_SYNCS_ONE_WRITE_LATE",
        "VOTE_NOT_WRITTEN",
        "TERM_NOT_WRITTEN",
        "DISK_LIES"
      })
  void brokenPromiseIsFoundByADiskCheck(InjectedBug bug) {
    assertThat(
            find(
                bug + ".platter",
                seed -> RunPlan.of(seed).with(bug),
                found -> found.getMessage().contains("on disk")))
        .isPresent();
  }

  /// Tries the seed that found it last time, then the others. Prints a line for [#KNOWN_SEEDS].
  private static Optional<Violation> find(
      String name, LongFunction<RunPlan> plan, Predicate<Violation> counts) {
    long known = KNOWN_SEEDS.containsKey(name) ? Long.parseLong(KNOWN_SEEDS.getString(name)) : 1;
    LongStream all = LongStream.rangeClosed(1, MAX_SEEDS_PER_BUG);
    for (long seed : LongStream.concat(LongStream.of(known), all).distinct().toArray()) {
      Optional<Violation> found = violation(plan.apply(seed)).filter(counts);
      if (found.isPresent()) {
        System.out.printf("injected: %s=%d%n", name, seed);
        return found;
      }
    }
    return Optional.empty();
  }

  private static Optional<Violation> violation(RunPlan plan) {
    try {
      new Simulation(plan, StoreWorkload::new).run();
      return Optional.empty();
    } catch (Violation found) {
      return Optional.of(found);
    }
  }
}
