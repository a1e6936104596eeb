package dengine.cli.service;

import static dengine.cli.service.ShopNodes.LONG;
import static dengine.cli.service.ShopNodes.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Client;
import dengine.api.Condition;
import dengine.api.Operation;
import dengine.api.QuotaExceededException;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.service.Command;
import dengine.client.GrpcClient;
import dengine.embedded.EmbeddedEngine;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.recipes.DistributedBarrier;
import dengine.recipes.DistributedCounter;
import dengine.recipes.DistributedLock;
import dengine.recipes.DistributedSemaphore;
import dengine.recipes.LeaderElection;
import dengine.recipes.ServiceRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Rows that fill the cluster do not stop locks, elections and leases.
@Timeout(240)
final class FullClusterLocksTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final int RESERVE = 64 << 10;

  record Add(int bytes) implements Command<Void> {}

  record Rows(Table<Long, String> rows) {}

  private static final Service<Rows, Void> SERVICE =
      Service.transactional("rows", Rows.class)
          .action(
              Add.class,
              (state, it, context) -> state.rows.put(context.index(), "x".repeat(it.bytes)));

  @TempDir Path directory;

  private EmbeddedEngine start(Post post, String quota, String... settings) {
    var config = post.config("data").set("limits.max_data_size", quota);
    for (int i = 0; i < settings.length; i += 2) {
      config = config.set(settings[i], settings[i + 1]);
    }
    var engine = EmbeddedEngine.builder(config.build()).service(SERVICE).start();
    engine.waitReady(LONG);
    return engine;
  }

  /// The rows take twice the quota, and keys take several times the reserve.
  private EmbeddedEngine overfull(Post post, String... settings) {
    try (var engine = start(post, "16MiB", settings)) {
      for (int i = 0; i < 10; i++) {
        engine.service(SERVICE).submit(new Add(210_000));
      }
      engine.client().put("large", "x".repeat(4 * RESERVE));
      engine.client().put("small", "old");
    }
    return start(post, "1MiB", settings);
  }

  private static int untilRejected(IntConsumer write) {
    for (int i = 0; i < 2000; i++) {
      try {
        write.accept(i);
      } catch (QuotaExceededException full) {
        return i;
      }
    }
    throw new AssertionError("the quota has rejected nothing");
  }

  @Test
  void expiringRecipesWorkButDataIsRejected() {
    Post post = new Post(directory);
    try (var _ = overfull(post);
        var client = GrpcClient.builder(post.address).deadline(LONG).connect()) {
      coordinate(client);

      client.put("small", "new");
      assertThat(untilRejected(_ -> DistributedBarrier.of(client, "a").raise())).isZero();
      assertThat(untilRejected(_ -> DistributedCounter.of(client, "a").add(10))).isZero();
      assertThat(untilRejected(_ -> client.put("data", "x"))).isZero();
      assertThat(untilRejected(_ -> client.put("data", "x", TimeToLive.KEEP))).isZero();
      assertThat(untilRejected(_ -> client.put("data", "x".repeat(5000), HOUR))).isZero();
      var mixed = Transaction.of(Operation.put("lock", "", HOUR), Operation.put("data", "x"));
      assertThat(untilRejected(_ -> client.commit(mixed))).isZero();
    }
  }

  @Test
  @Tag("medium")
  void theSmallQuotaOfAFollowerHasAReserveUnderALeaderWithoutTheService() {
    try (var nodes = new ShopNodes(directory, 2, SERVICE)) {
      for (int i = 0; i < 10; i++) {
        nodes.engines.get(1).service(SERVICE).submit(new Add(210_000), LONG);
      }
      nodes.retire(1);
      nodes.retireWith(2, "limits.max_data_size", "1MiB");
      nodes.elect(1);
      eventually(() -> assertThat(nodes.engines.get(1).node().fullVoters()).contains(2));
      Client client = nodes.engines.get(2).client().viaLeader();

      coordinate(client);

      assertThat(untilRejected(i -> client.put("/locks/" + i, "x".repeat(4000), HOUR)))
          .isBetween(1, RESERVE / 4000);
    }
  }

  private static void coordinate(Client client) {
    try (var _ = DistributedLock.of(client, "a").lock();
        var _ = DistributedSemaphore.of(client, "a", 2).acquire();
        var _ = ServiceRegistry.of(client).register("a", "b", "c");
        var leader = LeaderElection.of(client, "a").campaign("me")) {
      leader.proclaim("a longer value");
    }
    // As etcd's clients campaign and proclaim.
    long lease = client.leases().grant(HOUR).id();
    String key = "etcd/" + Long.toHexString(lease);
    client.commit(
        Transaction.when(Condition.absent(key)).then(Operation.put(key, "", TimeToLive.of(lease))));
    client.commit(Transaction.of(Operation.put(key, "a longer value", TimeToLive.KEEP)));
    client.leases().revoke(lease);
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  @Tag("medium")
  void theReserveIsBoundedAndReturnsAndACacheCannotExhaustIt(String store) {
    try (var engine = overfull(new Post(directory), "storage.state_machine", store)) {
      Client client = engine.client();
      long before = engine.store().footprint().liveBytes();
      coordinate(client);
      for (int i = 0; i < 400; i++) {
        DistributedLock.of(client, "job").lock().close();
      }

      long lease = client.leases().grant(HOUR).id();
      IntConsumer cached =
          i -> client.put(i + "/cached.txt", "x".repeat(500), TimeToLive.of(lease));
      assertThat(untilRejected(cached)).isBetween(1, RESERVE / 2 / 500);
      assertThat(untilRejected(_ -> client.put("0/cached.txt", "x".repeat(4000), TimeToLive.KEEP)))
          .isZero();
      assertThat(untilRejected(_ -> client.put("cache", "x".repeat(4000), HOUR))).isZero();
      untilRejected(i -> client.put("cache/" + i, "", HOUR));
      coordinate(client);
      IntConsumer leased = i -> client.put("/locks/k" + i, "x".repeat(500), TimeToLive.of(lease));
      assertThat(untilRejected(leased)).isPositive();
      untilRejected(_ -> client.leases().grant(HOUR));

      long keyBytes = engine.store().footprint().liveBytes() - before;
      assertThat(keyBytes + 240L * engine.store().leaseCount()).isLessThan(RESERVE);
      client.leases().revoke(lease);
      eventually(() -> DistributedLock.of(client, "job").lock().close());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  @Tag("medium")
  void keysThatFillTheQuotaStopLeases(String store) {
    try (var engine = start(new Post(directory), "1MiB", "storage.state_machine", store)) {
      engine.service(SERVICE).submit(new Add(2 * RESERVE));
      for (int bytes : List.of(50_000, 1000, 1)) {
        untilRejected(i -> engine.client().put(bytes + "/" + i, "x".repeat(bytes)));
      }

      assertThat(untilRejected(_ -> engine.client().leases().grant(HOUR))).isZero();
    }
  }

  @Test
  @Tag("medium")
  void aHistoryThatNobodyCompactsUsesUpTheReserve() {
    try (var engine =
        overfull(
            new Post(directory),
            "storage.history.enable",
            "true",
            "storage.history.retention",
            "manual")) {
      IntConsumer overwrite = _ -> engine.client().put("/locks/a", "x".repeat(1000), HOUR);

      assertThat(untilRejected(overwrite)).isBetween(1, RESERVE / 1000);
      engine.client().compact(engine.store().revision());
      eventually(() -> overwrite.accept(0));
    }
  }

  @Test
  @Tag("medium")
  void manySmallKeysAreMeasuredInTheBackground() {
    Post post = new Post(directory);
    try (var engine = start(post, "16MiB")) {
      engine.service(SERVICE).submit(new Add(400_000));
      IntStream.range(0, 3000)
          .mapToObj(i -> Operation.put("key/" + i, "x".repeat(300)))
          .gather(Gatherers.windowFixed(100))
          .forEach(puts -> engine.client().commit(Transaction.of(puts.toArray(Operation[]::new))));
    }
    try (var engine = start(post, "1MiB")) {
      var leases = engine.client().leases();
      eventually(
          () ->
              assertThatThrownBy(() -> leases.revoke(leases.grant(HOUR).id()))
                  .isInstanceOf(QuotaExceededException.class));
    }
  }
}
