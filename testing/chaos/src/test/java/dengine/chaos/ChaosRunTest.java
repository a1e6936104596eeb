package dengine.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.chaos.cluster.ClusterUnderTest;
import dengine.chaos.cluster.MemoryCluster;
import dengine.testkit.cluster.Cluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The chaos run on engines of this JVM, where it is quick.
@Timeout(300)
class ChaosRunTest {

  private static final Duration DEADLINE = Duration.ofSeconds(2);

  @TempDir Path directory;

  @Test
  void enginesThatDieAndLoseEachOtherStayLinearizable() throws InterruptedException {
    ChaosReport report =
        run(
            directory,
            ChaosOptions.parse(
                "--seconds=12",
                "--min-kills=3",
                "--min-ops=2000",
                "--min-events=2000",
                "--min-turns=1",
                // A full quota makes the run half as long again. `testing/chaos/run chaos` has one.
                "--min-refusals=0"));

    assertThat(report.failures()).as("%s", report.lines()).isEmpty();
  }

  /// A run on three engines.
  static ChaosReport run(Path directory, ChaosOptions options) throws InterruptedException {
    Cluster.Setup setup =
        Cluster.of(3).config(config -> options.configure(config).withDeadline(DEADLINE));
    try (ClusterUnderTest cluster = new MemoryCluster(setup.start(directory), DEADLINE)) {
      return new ChaosRun(cluster, options, Optional.empty()).run();
    }
  }
}
