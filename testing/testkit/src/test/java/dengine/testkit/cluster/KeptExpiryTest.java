package dengine.testkit.cluster;

import static dengine.testkit.cluster.IdempotentCalls.retrying;
import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.TimeToLive;
import dengine.embedded.EmbeddedEngine;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// `TimeToLive.KEEP` means the same whether or not all members can be reached.
@Timeout(120)
final class KeptExpiryTest {

  @TempDir Path directory;

  @Test
  void aKeyStaysWithItsLeaseWhileAMemberIsDown() {
    try (Cluster cluster = Cluster.of(3).start(directory)) {
      long lease = retrying(cluster, client -> client.leases().grant(Duration.ofHours(1)).id());
      retrying(cluster, client -> client.put("put", "1", TimeToLive.of(lease)));
      retrying(cluster, client -> client.put("swap", "1", TimeToLive.of(lease)));
      crashAFollower(cluster);

      retrying(cluster, client -> client.put("put", "2", TimeToLive.KEEP));
      retrying(
          cluster,
          client ->
              client.replace(Bytes.of("swap"), Bytes.of("1"), Bytes.of("2"), TimeToLive.KEEP));

      assertThat(retrying(cluster, client -> client.leases().status(lease)).orElseThrow().keys())
          .containsExactlyInAnyOrder(Bytes.of("put"), Bytes.of("swap"));
    }
  }

  /// The member that is down may run release 0.1.0, and this works with it too.
  @Test
  void aClusterThatHasNeverHadALeaseKeepsATimeToLiveWhileAMemberIsDown() {
    try (Cluster cluster = Cluster.of(3).start(directory)) {
      retrying(cluster, client -> client.put("k", "1", Duration.ofHours(1)));
      crashAFollower(cluster);

      retrying(cluster, client -> client.put("k", "2", TimeToLive.KEEP));
      for (int node : cluster.nodes().stream().filter(cluster::isRunning).toList()) {
        EmbeddedEngine engine = cluster.engine(node);
        Cluster.await("the key", () -> engine.store().get(Bytes.of("k")).isPresent());
        retrying(cluster, _ -> engine.client().viaLeader().put("k", "3", TimeToLive.KEEP));
      }

      assertThat(cluster.engine(cluster.awaitLeader()).store().timeLeft(Bytes.of("k")))
          .isBetween(1L, Duration.ofHours(1).toMillis());
    }
  }

  private static void crashAFollower(Cluster cluster) {
    cluster.crash(cluster.awaitLeader() % 3 + 1);
    Cluster.await(
        "the leader to miss it",
        () -> !cluster.engine(cluster.awaitLeader()).node().areMembersCurrent());
  }
}
