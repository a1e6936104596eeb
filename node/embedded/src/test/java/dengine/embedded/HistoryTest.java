package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.CompactedException;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.engine.spi.MemoryBudget;
import dengine.kv.Limits;
import dengine.kv.VersionHistory;
import dengine.kv.VersionHistory.Bounds;
import dengine.kv.history.History;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Reads at past revisions, as the configuration permits them.
@Timeout(60)
final class HistoryTest {

  private static final Duration LONG = Duration.ofSeconds(30);

  private static final String LARGE = "x".repeat(100_000);

  @TempDir Path directory;

  private static EmbeddedEngine started(EngineConfig config) {
    EmbeddedEngine engine = EmbeddedEngine.start(config);
    engine.waitReady(LONG);
    return engine;
  }

  private static List<String> read(Client client, long revision) {
    return client.query(RangeQuery.of(KeyRange.all()).at(revision)).entries().stream()
        .map(Entry::value)
        .map(Bytes::text)
        .toList();
  }

  @Test
  void pastRevisionsCanBeReadOnceHistoryIsEnabled() {
    try (EmbeddedEngine engine = started(EngineConfig.of(directory))) {
      Client client = engine.client();
      long first = client.put("a", "1");
      client.put("a", "2");
      assertThatThrownBy(() -> read(client, first))
          .isInstanceOf(CompactedException.class)
          .hasMessageContaining("storage.history.enable");

      engine.store().history().switchOn();
      long third = client.put("a", "3");
      client.put("a", "4");

      assertThat(read(client, third)).containsExactly("3");
      assertThatThrownBy(() -> read(client, first)).isInstanceOf(CompactedException.class);
    }
  }

  @Test
  void readsAndWatchesReachBackAcrossASnapshotAndARestart() {
    EngineConfig config = EngineConfig.of(directory).withHistory(Bounds.DEFAULT);
    long first;
    try (EmbeddedEngine engine = started(config)) {
      first = engine.client().put("a", "1");
      engine.client().put("a", "2");
      await().until(() -> engine.store().history().isDurable());
      engine.node().snapshot().join();
    }
    try (EmbeddedEngine engine = started(config)) {
      assertThat(read(engine.client(), first)).containsExactly("1");
      Watch watch =
          engine
              .client()
              .watch(Bytes.of("a"), WatchOptions.DEFAULT.from(first + 1).withPreviousValues());
      assertThat(watch.next())
          .isInstanceOfSatisfying(
              WatchEvent.Put.class, put -> assertThat(put.previous()).contains(Bytes.of("1")));
    }
  }

  @Test
  void theHistoryKeepsAsManyVersionsAsConfigured() {
    Bounds two = new Bounds(2, 1 << 20, LONG.toMillis());
    try (EmbeddedEngine engine = started(EngineConfig.of(directory).withHistory(two))) {
      Client client = engine.client();
      long first = client.put("a", "1");
      long second = client.put("a", "2");
      client.put("a", "3");
      client.put("a", "4");

      VersionHistory history = engine.store().history();
      await().until(() -> history.size() <= 2 && history.floor() >= second);
      assertThat(history.floor()).isEqualTo(second);
      assertThat(read(client, second)).containsExactly("2");
      assertThatThrownBy(() -> read(client, first))
          .isInstanceOfSatisfying(
              CompactedException.class,
              gone -> assertThat(gone.oldestRevision()).isEqualTo(second));
    }
  }

  @Test
  void manualRetentionRejectsWritesWhenFullUntilAClientCompacts() {
    EngineConfig config =
        EngineConfig.of(directory)
            .withHistory(Bounds.MANUAL)
            .withLimits(Limits.DEFAULT.withMaxDataBytes(2 << 20));
    try (EmbeddedEngine engine = started(config)) {
      Client client = engine.client();
      long first = client.put("a", "first");

      assertThatThrownBy(() -> overwrite(client, 100)).hasMessageContaining("max_data_size");

      assertThat(read(client, first)).containsExactly("first");
      client.compact(client.delete("a"));
      await().ignoreExceptions().until(() -> client.put("a", LARGE) > 0);
    }
  }

  @Test
  void automaticRetentionNeverRejectsAWrite() {
    EngineConfig config =
        EngineConfig.of(directory)
            .withHistory(Bounds.DEFAULT)
            .withLimits(Limits.DEFAULT.withMaxDataBytes(2 << 20));
    try (EmbeddedEngine engine =
        EmbeddedEngine.builder(config).memory(MemoryBudget.ofBytes(64 << 20)).start()) {
      engine.waitReady(LONG);

      overwrite(engine.client(), 100);

      History history = engine.store().history().current();
      assertThat(history.compactions().oldestChanges()).as("compacted by an entry").isPositive();
      assertThat(history.bytes()).isBetween(1L << 20, 4L << 20);
    }
  }

  private static void overwrite(Client client, int times) {
    for (int i = 0; i < times; i++) {
      client.put("a", LARGE);
    }
  }
}
