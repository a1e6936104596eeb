package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClusterUnavailableException;
import dengine.api.KeyValue;
import dengine.api.ReadPolicy;
import dengine.embedded.EmbeddedClient;
import dengine.engine.Node;
import dengine.kv.access.Caller;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// `EVENTUAL` reads never go back in time on a node, even when it restarts.
@Timeout(120)
final class RestartedReadsTest {

  private static final Bytes KEY = Bytes.of("route");
  private static final Duration BRIEF = Duration.ofMillis(100);

  @TempDir Path directory;

  @Test
  @Tag("medium")
  void aRestartedNodeWithoutAMajorityRejectsReadsUntilItHasCaughtUp() {
    try (Cluster cluster = Cluster.of(3).start(directory)) {
      IdempotentCalls.overwrite(cluster, KEY.text(), 1);
      Cluster.await("the key on node 1", () -> read(cluster.engine(1).client()).isPresent());
      cluster.nodes().forEach(cluster::crash);

      cluster.start(1);

      EmbeddedClient client = cluster.engine(1).client();
      assertThatThrownBy(() -> read(client.withDeadline(BRIEF)))
          .isInstanceOf(ClusterUnavailableException.class)
          .hasMessageContaining("node 1 has not caught up");
      assertThatThrownBy(client.withDeadline(BRIEF).async().get(KEY, ReadPolicy.EVENTUAL)::join)
          .hasCauseInstanceOf(ClusterUnavailableException.class)
          .hasMessageContaining("node 1 has not caught up");
      assertThatThrownBy(() -> read(client.as(Caller.NOBODY)))
          .hasMessageContaining("no leader is known");
      assertThatThrownBy(() -> client.as(Caller.NOBODY).watch(KEY))
          .hasMessageContaining("node 1 has not caught up");

      var waiting = client.withDeadline(Cluster.PATIENCE).async().get(KEY, ReadPolicy.EVENTUAL);
      cluster.start(2);
      assertThat(waiting.join()).isPresent();
    }
  }

  @Test
  @Tag("slow")
  void aNodeWhoseSnapshotCoversItsLogServesReadsWithoutAMajority() {
    assertThat(IntStream.range(0, 5).anyMatch(i -> readsAlone(directory.resolve("try" + i))))
        .isTrue();
  }

  /// Returns false, without a read, if the snapshot happens not to cover the log.
  private static boolean readsAlone(Path dataDirectory) {
    try (Cluster cluster = Cluster.of(3).start(dataDirectory)) {
      IdempotentCalls.overwrite(cluster, KEY.text(), 1);
      Cluster.await("the key on node 1", () -> read(cluster.engine(1).client()).isPresent());
      cluster.isolate(1);
      Node node = cluster.engine(1).node();
      Cluster.await("node 1 to lose its leader", () -> node.role().leader() == 0);
      if (node.snapshot().join().point().position().index() < node.status().lastIndex()) {
        return false; // an election has left an uncommitted entry
      }
      cluster.nodes().forEach(cluster::crash);

      cluster.start(1);

      assertThat(read(cluster.engine(1).client().withDeadline(BRIEF))).isPresent();
      return true;
    }
  }

  @Test
  void aNodeThatHasCaughtUpOnceServesReadsWhenItIsAlone() {
    try (Cluster cluster = Cluster.of(3).start(directory)) {
      IdempotentCalls.overwrite(cluster, KEY.text(), 1);
      Node node = cluster.engine(1).node();
      Cluster.await("node 1 to catch up", node::hasCaughtUp);
      cluster.awaitConvergence();

      cluster.crash(2);
      cluster.crash(3);

      Cluster.await("node 1 to lose its leader", () -> node.role().leader() == 0);
      assertThat(read(cluster.engine(1).client().withDeadline(BRIEF))).isPresent();
    }
  }

  private static Optional<KeyValue> read(Client client) {
    return client.get(KEY, ReadPolicy.EVENTUAL);
  }
}
