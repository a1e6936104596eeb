package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.api.Client;
import dengine.api.KeyValue;
import dengine.api.Operation;
import dengine.api.Transaction;
import dengine.client.GrpcClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests that writes retried after a server failure take effect exactly once.
@Timeout(240)
@Tag("slow")
final class RetriedWritesTest {

  private static final int WRITERS = 8;

  @TempDir Path directory;
  private final AtomicInteger writes = new AtomicInteger();

  @Test
  void noWriteIsLostDoubledOrLeftUnknownWhenLeadersDie() throws Exception {
    try (Cluster cluster = Cluster.of(3).withPorts().start(directory);
        Client client =
            GrpcClient.builder(cluster.endpoints()).deadline(Duration.ofSeconds(60)).connect();
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      AtomicBoolean over = new AtomicBoolean();
      List<Future<Integer>> writers = new ArrayList<>();
      for (int i = 0; i < WRITERS; i++) {
        String key = "k" + i;
        writers.add(threads.submit(() -> write(client, key, over)));
      }
      List<Future<?>> tenants = new ArrayList<>();
      for (int i = 0; i < WRITERS; i++) {
        tenants.add(threads.submit(() -> grantAndRevoke(client, over)));
      }
      for (int round = 0; round < 4; round++) {
        awaitWrites();
        int leader = cluster.awaitLeader();
        cluster.crash(leader);
        int unused = cluster.awaitLeader();
        awaitWrites();
        cluster.start(leader);
      }
      over.set(true);

      for (int i = 0; i < WRITERS; i++) {
        int written = writers.get(i).get();
        assertThat(written).isPositive();
        assertThat(client.get("k" + i).map(KeyValue::version)).contains((long) written);
      }
      for (Future<?> tenant : tenants) {
        tenant.get();
      }
      assertThat(client.leases().list()).isEmpty();
    }
  }

  @Test
  void aClientThatWasSilentForLongBeginsANewSession() {
    try (Cluster cluster = Cluster.of(3).withPorts().start(directory);
        Client client =
            GrpcClient.builder(cluster.endpoints()).deadline(Duration.ofSeconds(60)).connect()) {
      for (int session = 1; session <= 3; session++) {
        for (int i = 0; i < 20; i++) {
          client.put("k", "v");
        }
        cluster.advance(Duration.ofMinutes(10));
      }
      assertThat(client.get("k").map(KeyValue::version)).contains(60L);
    }
  }

  private void awaitWrites() {
    int before = writes.get();
    await().atMost(Duration.ofMinutes(1)).until(() -> writes.get() > before + 100);
  }

  private static void grantAndRevoke(Client client, AtomicBoolean over) {
    while (!over.get()) {
      client.leases().revoke(client.leases().grant(Duration.ofHours(1)).id());
    }
  }

  /// @return how often the key was written
  private int write(Client client, String key, AtomicBoolean over) {
    int written = 0;
    while (!over.get()) {
      if (written % 3 == 0) {
        var done = client.commit(Transaction.of(Operation.put(key, "t"), Operation.get(key)));
        assertThat(done.found().getFirst().map(KeyValue::version)).contains(written + 1L);
      } else {
        client.put(key, "p");
      }
      written++;
      int unused = writes.incrementAndGet();
    }
    return written;
  }
}
