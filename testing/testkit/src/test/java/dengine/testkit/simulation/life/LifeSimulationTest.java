package dengine.testkit.simulation.life;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dengine.fixtures.Document;
import dengine.fixtures.TestSeed;
import dengine.testkit.simulation.workload.JobsBug;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Runs the [Life] of a service. To repeat one seed with the nodes' logs, run
/// `-Dtest='LifeSimulationTest#aFew*' -Dseed=17 -Dtrace=true`.
final class LifeSimulationTest {
  private static final Logger ENGINE = Logger.getLogger("dengine");
  private static final int LIVES_WITH_MANY_RELEASES = 12;

  @BeforeEach
  void disableLogging() {
    ENGINE.setLevel(Boolean.getBoolean("trace") ? null : Level.OFF);
  }

  @AfterEach
  void enableLogging() {
    ENGINE.setLevel(null);
  }

  @Test
  @Tag("medium")
  void aFewLivesKeepAllProperties() {
    live(3);
  }

  @Test
  @Tag("slow")
  @Timeout(value = 8, unit = TimeUnit.HOURS)
  void everyFeatureTakesPartInManyLivesThatKeepAllProperties() throws IOException {
    Pairs pairs = live(TestSeed.count(500));

    Path report = Document.repository().resolve("testing/testkit/target/life-pairs.txt");
    Files.createDirectories(report.getParent());
    Files.writeString(report, pairs.report() + "\n");
    assertThat(pairs.unreached()).as("the features that never took effect").isEmpty();
  }

  @Test
  @Tag("slow")
  void aSeedGivesTheSameLifeTwice() {
    for (long seed = TestSeed.get(); seed < TestSeed.get() + 5; seed++) {
      assertThat(new Life(seed, new Pairs()).live()).isEqualTo(new Life(seed, new Pairs()).live());
    }
  }

  @Test
  @Tag("slow")
  @Timeout(value = 8, unit = TimeUnit.HOURS)
  void livesWithManyReleasesKeepAllProperties() {
    seeds(TestSeed.count(LIVES_WITH_MANY_RELEASES))
        .forEach(seed -> new Life(seed, new Pairs()).liveThroughReleases());
  }

  @Test
  @Tag("slow")
  void aRollbackThatForgetsADateIsFound() {
    assertFound(
        "the job \\w+ has run for \\S+ after",
        LIVES_WITH_MANY_RELEASES,
        seed ->
            new Life(seed, new Pairs(), JobsBug.ROLLBACK_FORGETS_THE_DATE).liveThroughReleases());
  }

  @Test
  @Tag("slow")
  void aContinuationThatIsNotStoredIsFound() {
    assertFound(
        "the next date has overtaken",
        100,
        seed -> new Life(seed, new Pairs(), JobsBug.CONTINUATION_NOT_STORED).live());
  }

  /// A bug may also break other checks, but some seed must show its own symptom.
  private static void assertFound(String symptom, int seeds, LongConsumer life) {
    Stream<Throwable> failures =
        seeds(seeds).mapToObj(seed -> catchThrowable(() -> life.accept(seed)));

    Pattern pattern = Pattern.compile(symptom);
    assertThat(failures.anyMatch(it -> it != null && pattern.matcher(it.toString()).find()))
        .isTrue();
  }

  private static Pairs live(int seeds) {
    return seeds(seeds)
        .collect(Pairs::new, (pairs, seed) -> new Life(seed, pairs).live(), Pairs::addAll);
  }

  /// With `-Dtrace=true`, the lives take turns, so that their logs do not mix.
  private static LongStream seeds(int count) {
    LongStream seeds = LongStream.range(TestSeed.get(), TestSeed.get() + count);
    return Boolean.getBoolean("trace") ? seeds : seeds.parallel();
  }
}
