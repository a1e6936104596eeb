package dengine.chaos.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.chaos.cluster.MemoryCluster;
import dengine.chaos.workload.Anomaly;
import dengine.kv.VersionHistory;
import dengine.testkit.cluster.Cluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The proof that the checkers of transactions, leases and locks find anomalies.
@Timeout(120)
class CoordinationWorkloadTest {

  private static final int MOST_SEEDS = 10;

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "DOUBLE_TRANSACTION, TRANSACTIONS",
    "TORN_TRANSACTION, QUERIES",
    "TORN_TRANSACTION, PAST",
    "TORN_EVENTS, WATCHES",
    "EARLY_LEASE_END, LEASES",
    "DOUBLE_LOCK, LOCKS"
  })
  void anAnomalyIsFound(Anomaly anomaly, String checker) throws InterruptedException {
    boolean found = false;

    for (int seed = 1; seed <= MOST_SEEDS && !found; seed++) {
      found = run(anomaly, seed).stream().anyMatch(violation -> violation.startsWith(checker));
    }

    assertThat(found).isTrue();
  }

  @Test
  void withoutOneNothingIsFound() throws InterruptedException {
    assertThat(run(Anomaly.NONE, 1)).isEmpty();
  }

  private List<String> run(Anomaly anomaly, int seed) throws InterruptedException {
    Cluster engine =
        Cluster.of(1)
            .config(config -> config.withHistory(VersionHistory.Bounds.DEFAULT))
            .start(directory.resolve("seed-" + seed));
    try (MemoryCluster cluster = new MemoryCluster(engine, Cluster.PATIENCE);
        var workload = new CoordinationWorkload(cluster.connectForCoordination(), anomaly, seed)) {
      workload.start();
      Cluster.await("answers of each kind", () -> workload.missing(8).isEmpty());
      return workload.end();
    }
  }
}
