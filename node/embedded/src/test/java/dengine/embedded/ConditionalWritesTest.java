package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.AsyncClient;
import dengine.api.Client;
import dengine.api.KeyValue;
import dengine.api.Swap;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Writes that depend on what is stored.
@Timeout(120)
final class ConditionalWritesTest {

  private static final Duration MOMENT = Duration.ofMillis(1);

  private EmbeddedEngine engine;
  private Client client;

  @BeforeEach
  void start(@TempDir Path directory) {
    engine = EmbeddedEngine.start(directory);
    engine.waitReady(Duration.ofSeconds(60));
    client = engine.client();
  }

  @AfterEach
  void stop() {
    engine.close();
  }

  @Test
  void putIfAbsentStoresOnceAndItsRevisionsGrow() {
    Swap first = client.putIfAbsent("leader", "me");
    Swap second = client.putIfAbsent("leader", "you");

    assertThat(first.succeeded()).isTrue();
    assertThat(second.succeeded()).isFalse();
    assertThat(second.revision()).isGreaterThan(first.revision());
    assertThat(client.get("leader").map(KeyValue::text)).contains("me");
    assertThat(client.get("leader").map(KeyValue::modRevision)).contains(first.revision());
  }

  @Test
  void replaceNeedsTheExpectedValueAndCreatesNoKey() {
    assertThat(client.replace("k", "", "new").succeeded()).isFalse();
    assertThat(client.get("k")).isEmpty();
    client.put("k", "old");

    assertThat(client.replace("k", "other", "new").succeeded()).isFalse();
    assertThat(client.replace("k", "old", "new").succeeded()).isTrue();

    assertThat(client.get("k").map(KeyValue::text)).contains("new");
  }

  @Test
  void whatIsStoredWithATimeToLiveExpires() {
    try (Watch watch = client.watch("lock")) {
      assertThat(client.putIfAbsent("lock", "me", MOMENT).succeeded()).isTrue();
      awaitExpiry(watch);
      client.put("lock", "me");
      assertThat(client.replace("lock", "me", "me", MOMENT).succeeded()).isTrue();
      awaitExpiry(watch);
    }
    assertThat(client.putIfAbsent("lock", "you").succeeded()).isTrue();
  }

  @Test
  void theAsynchronousClientDoesTheSame() {
    AsyncClient async = client.async();

    assertThat(async.putIfAbsent("k", "1").join().succeeded()).isTrue();
    assertThat(async.putIfAbsent("k", "2", MOMENT).join().succeeded()).isFalse();
    assertThat(async.replace("k", "1", "2").join().succeeded()).isTrue();
    assertThat(async.get("k").join().map(KeyValue::text)).contains("2");
    try (Watch watch = async.watch("k").join()) {
      assertThat(async.replace("k", "2", "3", MOMENT).join().succeeded()).isTrue();
      awaitExpiry(watch);
    }
    assertThat(async.put("k", "4", Duration.ofDays(1)).join()).isPositive();
    assertThat(async.delete("k").join()).isPositive();
    assertThat(async.get("k").join()).isEmpty();
  }

  private static void awaitExpiry(Watch watch) {
    for (boolean expired = false; !expired; ) {
      expired = watch.next() instanceof WatchEvent.Delete gone && gone.expired();
    }
  }
}
