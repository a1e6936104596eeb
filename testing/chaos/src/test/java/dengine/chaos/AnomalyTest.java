package dengine.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.chaos.workload.Anomaly;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The proof that the checkers of a chaos run find anomalies.
@Timeout(300)
class AnomalyTest {

  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource(names = {"STALE_READ", "LOST_WRITE", "DOUBLE_WRITE", "REFUSED_WRITE"})
  void theCheckersFindAClientThatShowsAnAnomaly(Anomaly anomaly) throws InterruptedException {
    ChaosReport report = runBriefly(anomaly);

    assertThat(report.failures()).as("%s", report.lines()).isNotEmpty();
    assertThat(report.failures().getFirst()).contains("Violation");
    if (anomaly != Anomaly.STALE_READ) {
      assertThat(report.failures()).as("watches too").anyMatch(f -> f.startsWith("watch: "));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LOST_EVENT", "REPEATED_EVENT", "HIDDEN_OVERFLOW"})
  void theCheckerOfWatchesFindsAWatchThatShowsAnAnomaly(Anomaly anomaly)
      throws InterruptedException {
    ChaosReport report = runBriefly(anomaly);

    String kind =
        switch (anomaly) {
          case LOST_EVENT -> "watch: GAP";
          case REPEATED_EVENT -> "watch: DUPLICATE";
          default -> "watch: SILENCE";
        };
    assertThat(report.failures()).as("%s", report.lines()).isNotEmpty();
    assertThat(report.failures()).allMatch(failure -> failure.startsWith("watch: "));
    assertThat(report.failures()).anyMatch(failure -> failure.startsWith(kind));
  }

  private ChaosReport runBriefly(Anomaly anomaly) throws InterruptedException {
    boolean needsFullQuota = anomaly == Anomaly.REFUSED_WRITE;
    return ChaosRunTest.run(
        directory,
        ChaosOptions.parse(
            "--seconds=3",
            "--min-kills=0",
            "--min-ops=100",
            "--min-events=0",
            "--min-turns=0",
            "--min-refusals=" + (needsFullQuota ? 20 : 0),
            "--max-seconds=" + (needsFullQuota ? 40 : 12),
            // One operation in 50 is wrong; to judge more of them only takes longer.
            "--max-ops=20000",
            "--lie=" + anomaly.name().toLowerCase(Locale.ROOT)));
  }
}
