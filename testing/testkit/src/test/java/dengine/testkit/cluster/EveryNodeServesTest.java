package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClosedException;
import dengine.api.ClusterUnavailableException;
import dengine.api.Condition;
import dengine.api.EngineStoppedException;
import dengine.api.InvalidRequestException;
import dengine.api.KeyValue;
import dengine.api.NotLeaderException;
import dengine.api.Operation;
import dengine.api.OutcomeUnknownException;
import dengine.api.QuotaExceededException;
import dengine.api.ReadPolicy;
import dengine.api.Transaction;
import dengine.kv.Limits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the forwarding of requests to the leader.
@Timeout(120)
final class EveryNodeServesTest {

  private static final Duration LONG = Duration.ofSeconds(30);

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyNodeWritesAndReads(boolean overTcp) {
    Cluster.Setup setup = overTcp ? Cluster.of(3).withPorts() : Cluster.of(3);
    try (Cluster cluster = setup.start(directory)) {
      int leader = cluster.awaitLeader();
      long before = 0;
      for (int node : cluster.nodes()) {
        Client client = on(cluster, node);
        String key = "from" + node;

        long revision = client.put(key, "1");
        assertThat(client.get(Bytes.of(key), ReadPolicy.EVENTUAL))
            .map(KeyValue::modRevision)
            .contains(revision);
        assertThat(revision).isGreaterThan(before);
        assertThat(client.replace(key, "1", "2").succeeded()).isTrue();
        assertThat(client.replace(key, "1", "3").succeeded()).isFalse();
        Transaction moved =
            Transaction.when(Condition.absent("moved" + node))
                .then(Operation.put("moved" + node, "yes"), Operation.delete(key));
        assertThat(client.commit(moved).succeeded()).isTrue();
        assertThat(client.async().commit(moved).join().succeeded()).isFalse();
        before = client.async().put("last", key).join();

        for (int other : cluster.nodes()) {
          for (ReadPolicy policy : List.of(ReadPolicy.LINEARIZABLE, ReadPolicy.LEASE)) {
            assertThat(on(cluster, other).get(Bytes.of("last"), policy))
                .as("%s on node %d, node %d leads", policy, other, leader)
                .map(KeyValue::text)
                .contains(key);
          }
        }
      }
    }
  }

  @Test
  void whatCannotBeDoneFailsAsOnTheLeader() {
    try (Cluster cluster = Cluster.of(3).start(directory)) {
      int follower = cluster.awaitLeader() % 3 + 1;
      Client client = on(cluster, follower);
      client.put("a", "1");

      assertThatThrownBy(() -> client.put("", "1")).isInstanceOf(InvalidRequestException.class);
      assertThatThrownBy(() -> cluster.engine(follower).client().put("a", "1"))
          .isInstanceOf(NotLeaderException.class);

      cluster.isolate(follower);
      Client brief = client.withDeadline(Duration.ofMillis(200));
      assertThatThrownBy(() -> brief.get("a")).isInstanceOf(ClusterUnavailableException.class);
      assertThatThrownBy(() -> brief.put("a", "2"))
          .isInstanceOfAny(ClusterUnavailableException.class, OutcomeUnknownException.class);
    }
  }

  /// Every acknowledged increment is present, and no rejected one is.
  @Test
  @Tag("slow")
  void nothingIsLostOrDoneTwiceWhileLeadersDie() throws Exception {
    try (Cluster cluster = Cluster.of(3).start(directory);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      cluster.awaitLeader();
      AtomicInteger confirmed = new AtomicInteger();
      AtomicInteger unknown = new AtomicInteger();
      AtomicBoolean ended = new AtomicBoolean();
      List<Future<?>> work = new ArrayList<>();
      for (int node : cluster.nodes()) {
        work.add(
            threads.submit(
                () -> {
                  while (!ended.get()) {
                    add(cluster, node, confirmed, unknown);
                  }
                }));
      }
      for (int kills = 1; kills <= 3; kills++) {
        int due = confirmed.get() + 100;
        Cluster.await("writes", () -> confirmed.get() >= due);
        int leader = cluster.awaitLeader();
        cluster.crash(leader);
        cluster.start(leader);
      }
      int due = confirmed.get() + 100;
      Cluster.await("writes after the last kill", () -> confirmed.get() >= due);
      ended.set(true);
      for (Future<?> each : work) {
        each.get();
      }

      int stored =
          Integer.parseInt(cluster.call(client -> client.get("count")).orElseThrow().text());
      assertThat(stored).isBetween(confirmed.get(), confirmed.get() + unknown.get());
    }
  }

  @Test
  void aFullClusterStaysFullWhenALeaderIsElected() {
    Limits limits = Limits.DEFAULT.withMaxDataBytes(4 << 20);
    byte[] half = new byte[512 << 10];
    try (Cluster cluster = Cluster.of(1).config(c -> c.withLimits(limits)).start(directory)) {
      cluster.awaitLeader();
      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 100; i++) {
                  cluster.engine(1).client().put(Bytes.of("k" + i), Bytes.of(half));
                }
              })
          .isInstanceOf(QuotaExceededException.class);
      cluster.stop(1);
      cluster.start(1);
      List<CompletableFuture<Long>> late = new ArrayList<>();
      for (int i = 0; i < 12; i++) {
        late.add(
            cluster
                .engine(1)
                .client()
                .viaLeader()
                .async()
                .put(Bytes.of("late" + i), Bytes.of(half)));
      }
      long written = late.stream().filter(f -> f.handle((result, x) -> x == null).join()).count();
      assertThat(written)
          .as("writes beyond the limit; now " + cluster.engine(1).node().capacity())
          .isZero();
    }
  }

  private static void add(
      Cluster cluster, int node, AtomicInteger confirmed, AtomicInteger unknown) {
    try {
      Client client = on(cluster, node);
      String now = client.get("count").map(KeyValue::text).orElse("");
      boolean done =
          now.isEmpty()
              ? client.putIfAbsent("count", "1").succeeded()
              : client.replace("count", now, String.valueOf(Integer.parseInt(now) + 1)).succeeded();
      confirmed.addAndGet(done ? 1 : 0);
    } catch (OutcomeUnknownException e) {
      unknown.incrementAndGet();
    } catch (ClosedException | EngineStoppedException | IllegalStateException down) {
      Cluster.await("the node to start again", () -> cluster.isRunning(node));
    }
  }

  private static Client on(Cluster cluster, int node) {
    return cluster.engine(node).client().viaLeader().withDeadline(LONG);
  }
}
