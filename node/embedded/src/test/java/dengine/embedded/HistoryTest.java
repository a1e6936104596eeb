package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.CompactedException;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.kv.VersionHistory;
import dengine.kv.VersionHistory.Bounds;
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

  @TempDir Path folder;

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
  void thePastCanBeReadOnceSomethingSwitchesTheHistoryOn() {
    try (EmbeddedEngine engine = started(EngineConfig.of(folder))) {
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
  void aHistoryFromTheStartReachesBackAcrossARestart() {
    EngineConfig config = EngineConfig.of(folder).withHistory(Bounds.DEFAULT);
    long first;
    try (EmbeddedEngine engine = started(config)) {
      first = engine.client().put("a", "1");
      engine.client().put("a", "2");
      assertThat(read(engine.client(), first)).containsExactly("1");
    }
    try (EmbeddedEngine engine = started(config)) {
      assertThat(read(engine.client(), first)).containsExactly("1");
    }
  }

  @Test
  void theHistoryKeepsAsManyVersionsAsConfigured() {
    Bounds two = new Bounds(2, 1 << 20, LONG.toMillis());
    try (EmbeddedEngine engine = started(EngineConfig.of(folder).withHistory(two))) {
      Client client = engine.client();
      long first = client.put("a", "1");
      long second = client.put("a", "2");
      client.put("a", "3");
      client.put("a", "4");

      VersionHistory history = engine.store().history();
      assertThat(history.size()).isEqualTo(2);
      assertThat(history.floor()).isEqualTo(second);
      assertThat(read(client, second)).containsExactly("2");
      assertThatThrownBy(() -> read(client, first))
          .isInstanceOfSatisfying(
              CompactedException.class,
              gone -> assertThat(gone.oldestRevision()).isEqualTo(second));
    }
  }

  @Test
  void theHistoryTakesNoMoreThanItsShareOfTheHeap() {
    assertThat(BudgetedDefaults.fit(Bounds.DEFAULT, 256 << 20).bytes()).isEqualTo(8 << 20);
    assertThat(BudgetedDefaults.fit(Bounds.DEFAULT, 64L << 30)).isEqualTo(Bounds.DEFAULT);
    Bounds chosen = new Bounds(10, 128 << 20, 1000);
    assertThat(BudgetedDefaults.fit(chosen, 256 << 20)).isEqualTo(chosen);
  }
}
