package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Bytes;
import dengine.api.Entry;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.LeaseStatus;
import dengine.api.NotFoundException;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.RangeQuery.Order;
import dengine.api.RangeResult;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.client.GrpcClient;
import dengine.recipes.KeptLease;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Leases and queries as applications use them, over the network.
@Timeout(120)
final class LeasesTest {

  private static final Duration LONG = Duration.ofMinutes(10);

  @TempDir Path directory;

  private static GrpcClient connect(Cluster cluster) {
    return GrpcClient.builder(cluster.endpoints()).deadline(Duration.ofSeconds(30)).connect();
  }

  @Test
  void keysOfALeaseEndTogether() {
    try (Cluster cluster = Cluster.of(1).withPorts().start(directory);
        GrpcClient client = connect(cluster);
        Watch watch = client.watchPrefix("/w/")) {
      LeaseStatus lease = client.leases().grant(LONG);
      client.put("/w/a", "1", TimeToLive.of(lease.id()));
      client.put("/w/b", "2", TimeToLive.of(lease.id()));
      client.put("/w/c", "3", TimeToLive.of(lease.id()));
      client.put("/w/c", "no longer");

      assertThat(client.leases().status(lease.id()).orElseThrow().keys())
          .containsExactly(Bytes.of("/w/a"), Bytes.of("/w/b"));
      client.leases().revoke(lease.id());

      List<Long> removals = new ArrayList<>();
      while (removals.size() < 2) {
        if (watch.next() instanceof WatchEvent.Delete gone) {
          removals.add(gone.revision());
        }
      }
      assertThat(removals.getFirst()).isEqualTo(removals.getLast());
      assertThat(client.get("/w/c")).isPresent();
      assertThat(client.leases().status(lease.id())).isEmpty();
      assertThat(client.leases().list()).isEmpty();
    }
  }

  @Test
  void whatIsWrongWithALeaseIsSaid() {
    try (Cluster cluster = Cluster.of(1).withPorts().start(directory);
        GrpcClient client = connect(cluster)) {
      assertThatThrownBy(() -> client.put("a", "1", TimeToLive.of(0xabc)))
          .isInstanceOf(NotFoundException.class)
          .hasMessageContaining("no lease abc");
      assertThatThrownBy(() -> client.leases().renew(7)).isInstanceOf(NotFoundException.class);
      assertThatThrownBy(() -> client.leases().revoke(7)).isInstanceOf(NotFoundException.class);
      assertThat(client.leases().grant(7, LONG).id()).isEqualTo(7);
      assertThatThrownBy(() -> client.leases().grant(7, LONG))
          .isInstanceOf(InvalidRequestException.class)
          .hasMessageContaining("already");
      assertThatThrownBy(() -> client.put("a", "1", Duration.ofSeconds(-7)))
          .isInstanceOf(InvalidRequestException.class)
          .hasMessageContaining("more than 0");
    }
  }

  @Test
  @Tag("slow")
  void aKeptLeaseSurvivesItsLeaderAndEndsWithItsOwner() {
    try (Cluster cluster = Cluster.of(3).withPorts().start(directory);
        GrpcClient client = connect(cluster)) {
      AtomicBoolean lost = new AtomicBoolean();
      KeptLease alive = KeptLease.begin(client, Duration.ofSeconds(4));
      alive.onLost(() -> lost.set(true));
      client.put("/alive", "yes", alive.timeToLive());

      cluster.crash(cluster.awaitLeader());
      Cluster.await("renewals for longer than its time", () -> renewedFor(client, alive, 5000));

      assertThat(lost).isFalse();
      assertThat(alive.isAlive()).isTrue();
      alive.close();
      assertThat(client.get("/alive")).isEmpty();
    }
  }

  /// Its keys may be gone by then, and others may have taken them.
  @Test
  @Tag("slow")
  void anOwnerThatIsCutOffHearsInTimeThatHisLeaseMayBeOver() throws InterruptedException {
    try (Cluster cluster = Cluster.of(3).withPorts().start(directory);
        GrpcClient client =
            GrpcClient.builder(cluster.endpoints()).deadline(Duration.ofMinutes(5)).connect()) {
      CountDownLatch lost = new CountDownLatch(1);
      KeptLease alive = KeptLease.begin(client, Duration.ofSeconds(5));
      alive.onLost(lost::countDown);

      int leader = cluster.awaitLeader();
      IntStream.of(1, 2, 3).filter(node -> node != leader).forEach(cluster::crash);

      assertThat(lost.await(30, TimeUnit.SECONDS)).isTrue();
      assertThat(alive.isAlive()).isFalse();
    }
  }

  private static boolean renewedFor(GrpcClient client, KeptLease lease, long millis) {
    long since = System.nanoTime();
    while (System.nanoTime() - since < millis * 1_000_000) {
      assertThat(client.get("/alive")).as("%s", lease).isPresent();
    }
    return true;
  }

  @Test
  void aLeaseThatNobodyRenewsEnds() {
    try (Cluster cluster = Cluster.of(1).start(directory)) {
      cluster.call(
          client -> {
            LeaseStatus lease = client.leases().grant(Duration.ofMillis(300));
            client.put("a", "1", TimeToLive.of(lease.id()));
            Cluster.await("the key to go", () -> client.get("a").isEmpty());
            return client.leases().list();
          });
    }
  }

  @Test
  void queriesSortAndCount() {
    try (Cluster cluster = Cluster.of(1).withPorts().start(directory);
        GrpcClient client = connect(cluster)) {
      for (String key : List.of("/j/b", "/j/a", "/j/c", "/k")) {
        client.put(key, "of " + key);
      }
      RangeQuery jobs = RangeQuery.of(KeyRange.prefix("/j/"));

      RangeResult latest = client.query(jobs.orderBy(Order.MOD_REVISION).reversed().limit(2));
      RangeResult keys = client.query(jobs.keysOnly());

      assertThat(latest.entries())
          .extracting(Entry::key)
          .containsExactly(Bytes.of("/j/c"), Bytes.of("/j/a"));
      assertThat(latest.more()).isTrue();
      assertThat(latest.count()).isEqualTo(3);
      assertThat(keys.entries()).extracting(Entry::value).containsOnly(Bytes.EMPTY);
      assertThat(client.query(jobs.countOnly()).count()).isEqualTo(3);
      TransactionResult moved =
          client.commit(
              Transaction.of(
                  Operation.query(jobs),
                  Operation.delete(KeyRange.prefix("/j/")),
                  new Operation.Nested(Transaction.of(Operation.put("/done", "3")))));
      assertThat(moved.ranges().getFirst().count()).isEqualTo(3);
      assertThat(moved.removed()).containsExactly(3L);
      assertThat(moved.nested().getFirst().succeeded()).isTrue();
      assertThat(client.query(RangeQuery.of(KeyRange.all()).countOnly()).count()).isEqualTo(2);
    }
  }
}
