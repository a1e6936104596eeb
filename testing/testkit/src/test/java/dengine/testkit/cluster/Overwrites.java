package dengine.testkit.cluster;

import static org.awaitility.Awaitility.await;

import dengine.api.OutcomeUnknownException;
import java.time.Duration;

/// Lengthens the log of a cluster.
final class Overwrites {

  private Overwrites() {}

  /// Writes `v0`, `v1` and so on to one key. An election can leave the outcome of a write unknown,
  /// above all while a node is down; that write is repeated, which does not change the result.
  static void write(Cluster cluster, String key, int count) {
    for (int i = 0; i < count; i++) {
      String value = "v" + i;
      await()
          .pollInSameThread()
          .pollDelay(Duration.ZERO)
          .ignoreException(OutcomeUnknownException.class)
          .until(() -> cluster.call(client -> client.put(key, value)) > 0);
    }
  }
}
