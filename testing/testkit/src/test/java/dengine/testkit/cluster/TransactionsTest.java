package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Client;
import dengine.api.ClosedException;
import dengine.api.Condition;
import dengine.api.EngineStoppedException;
import dengine.api.InvalidRequestException;
import dengine.api.KeyValue;
import dengine.api.Operation;
import dengine.api.OutcomeUnknownException;
import dengine.api.Scan;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.client.GrpcClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Transactions as applications use them, on clusters.
@Timeout(120)
final class TransactionsTest {

  private static final int ACCOUNTS = 4;
  private static final int BALANCE = 100;
  private static final int TRANSFERS = 150;

  @TempDir Path directory;

  @Test
  void conditionsDecideWhatIsDone() {
    try (Cluster cluster = Cluster.of(3).withPorts().start(directory);
        GrpcClient client =
            GrpcClient.builder(cluster.endpoints()).deadline(Duration.ofSeconds(30)).connect()) {
      long created = client.put("a", "1");
      KeyValue seen = client.get("a").orElseThrow();
      Transaction transaction =
          Transaction.when(Condition.unchanged(seen), Condition.absent("b"))
              .then(Operation.put("b", "2"), Operation.get("b"), Operation.delete("a"))
              .otherwise(Operation.get("a"), Operation.get("b"));

      TransactionResult first = client.commit(transaction);
      TransactionResult second = client.commit(transaction);

      assertThat(first.succeeded()).isTrue();
      assertThat(first.revision()).isGreaterThan(created);
      assertThat(first.found()).map(Optional::orElseThrow).map(KeyValue::text).containsExactly("2");
      assertThat(first.found().getFirst().orElseThrow().modRevision()).isEqualTo(first.revision());
      assertThat(second.succeeded()).isFalse();
      assertThat(second.found().getFirst()).isEmpty();
      assertThat(second.found().getLast()).map(KeyValue::text).contains("2");
      assertThatThrownBy(
              () -> client.commit(Transaction.of(Operation.put("a", "1"), Operation.delete("a"))))
          .isInstanceOf(InvalidRequestException.class)
          .hasMessageContaining("write the key \"a\" twice");
    }
  }

  @Test
  void watchesSeeAllChangesAtOneRevision() {
    try (Cluster cluster = Cluster.of(1).withPorts().start(directory);
        GrpcClient client = GrpcClient.connect(cluster.endpoints());
        Watch watch = client.watchPrefix("/t/")) {
      long revision =
          client
              .commit(Transaction.of(Operation.put("/t/a", "1"), Operation.put("/t/b", "2")))
              .revision();

      List<String> keys = new ArrayList<>();
      while (keys.size() < 2) {
        if (watch.next() instanceof WatchEvent.Put put) {
          assertThat(put.revision()).isEqualTo(revision);
          keys.add(put.key().text());
        }
      }
      assertThat(keys).containsExactly("/t/a", "/t/b");
    }
  }

  @Test
  void theFirstOneNeedsOnlyAQuorum() {
    Transaction transaction = Transaction.of(Operation.put("a", "1"));
    try (Cluster cluster = Cluster.of(3).start(directory)) {
      cluster.crash(cluster.awaitLeader() % 3 + 1);

      assertThat(cluster.call(client -> client.commit(transaction)).succeeded()).isTrue();
    }
  }

  /// Money moves between accounts while leaders die. None is lost or made, and no reader ever sees
  /// it on its way.
  @Test
  @Tag("slow")
  void transfersNeverChangeTheSum() throws Exception {
    try (Cluster cluster = Cluster.of(3).start(directory);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < ACCOUNTS; i++) {
        String account = "account" + i;
        cluster.call(client -> client.put(account, String.valueOf(BALANCE)));
      }
      AtomicInteger done = new AtomicInteger();
      AtomicBoolean ended = new AtomicBoolean();
      List<Future<?>> work = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        Random random = new Random(i);
        work.add(
            threads.submit(
                () -> {
                  while (done.get() < TRANSFERS) {
                    unlessTheLeaderDies(() -> transfer(cluster, random, done));
                  }
                }));
      }
      Future<?> reader =
          threads.submit(
              () -> {
                while (!ended.get()) {
                  unlessTheLeaderDies(() -> assertThat(sum(cluster)).isEqualTo(ACCOUNTS * BALANCE));
                }
              });

      try {
        for (int kills = 1; kills <= 2; kills++) {
          int due = kills * TRANSFERS / 3;
          Cluster.await("transfers", () -> done.get() >= due);
          int leader = cluster.awaitLeader();
          cluster.crash(leader);
          cluster.start(leader);
        }
        for (Future<?> each : work) {
          each.get();
        }
      } finally {
        done.set(TRANSFERS);
        ended.set(true);
      }
      reader.get();

      assertThat(sum(cluster)).isEqualTo(ACCOUNTS * BALANCE);
    }
  }

  private static void transfer(Cluster cluster, Random random, AtomicInteger done) {
    String from = "account" + random.nextInt(ACCOUNTS);
    String to = "account" + random.nextInt(ACCOUNTS);
    if (from.equals(to)) {
      return;
    }
    KeyValue payer = cluster.call(client -> client.get(from)).orElseThrow();
    KeyValue payee = cluster.call(client -> client.get(to)).orElseThrow();
    int amount = 1 + random.nextInt(10);
    boolean moved =
        cluster.call(
            client ->
                client
                    .commit(
                        Transaction.when(Condition.unchanged(payer), Condition.unchanged(payee))
                            .then(
                                Operation.put(from, text(payer, -amount)),
                                Operation.put(to, text(payee, amount))))
                    .succeeded());
    if (moved) {
      done.incrementAndGet();
    }
  }

  /// If it died during a transfer, the money has moved or not: the sum is the same.
  private static void unlessTheLeaderDies(Runnable work) {
    try {
      work.run();
    } catch (OutcomeUnknownException | ClosedException | EngineStoppedException died) {
      // The next call finds the new leader.
    }
  }

  private static String text(KeyValue account, int change) {
    return String.valueOf(Integer.parseInt(account.text()) + change);
  }

  private static int sum(Cluster cluster) {
    return cluster.call((Client client) -> client.scan(Scan.prefix("account"))).entries().stream()
        .mapToInt(account -> Integer.parseInt(account.text()))
        .sum();
  }
}
