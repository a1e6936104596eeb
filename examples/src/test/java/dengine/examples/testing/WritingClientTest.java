package dengine.examples.testing;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Client;
import dengine.api.KeyValue;
import dengine.api.OutcomeUnknownException;
import dengine.testkit.cluster.Cluster;
import dengine.testkit.junit.DengineCluster;
import org.junit.jupiter.api.Test;

/// Tests a client that keeps writing while the leader crashes.
@DengineCluster(nodes = 3)
class WritingClientTest {

  private volatile int written;
  private volatile boolean enough;

  @Test
  void keepsWritingAfterFailover(Client client, Cluster cluster) throws InterruptedException {
    Thread writer = Thread.ofVirtual().start(() -> count(client));
    Cluster.await("writes", () -> written >= 10);

    cluster.crash(cluster.awaitLeader());
    int before = written;
    Cluster.await("writes with another leader", () -> written >= before + 10);
    enough = true;
    writer.join();

    assertThat(client.get("count").map(KeyValue::text)).contains(String.valueOf(written));
  }

  private void count(Client client) {
    while (!enough) {
      int next = written + 1;
      try {
        client.put("count", String.valueOf(next));
        written = next;
      } catch (OutcomeUnknownException unknown) {
        // It may have been written: writing the same again does no harm.
      }
    }
  }
}
