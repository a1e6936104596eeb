package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.Bytes;
import dengine.api.KeyValue;
import dengine.api.Scan;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.engine.Persistence;
import dengine.engine.spi.StorageException;
import dengine.rocksdb.RocksOptions;
import dengine.rocksdb.RocksStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RocksStoreNodeTest {

  @TempDir Path directory;

  @Test
  void aNodeOnRocksDbGoesOnWhereItStopped() {
    long last = 0;
    try (EmbeddedEngine engine = start()) {
      for (int i = 0; i < 200; i++) {
        last = engine.client().put("key" + i % 50, "value" + i);
      }
    }
    try (RocksStore store = open()) {
      assertThat(store.appliedIndex()).isGreaterThanOrEqualTo(last);
    }

    try (EmbeddedEngine engine = start()) {
      assertThat(engine.client().get("key7").map(KeyValue::text)).contains("value157");
      assertThat(engine.client().get("key7").map(KeyValue::version)).contains(4L);
      assertThat(engine.client().scan(Scan.prefix("key")).entries()).hasSize(50);
      assertThat(engine.client().put("key7", "next")).isGreaterThan(last);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void aNodeStopsWhenAReadOrASnapshotFindsItsStateCorrupt(boolean snapshot) throws IOException {
    byte[] value = new byte[10_000];
    Random random = new Random(1);
    try (EmbeddedEngine engine = start()) {
      for (int i = 0; i < 40; i++) {
        random.nextBytes(value);
        engine.client().put(Bytes.of("key" + i), Bytes.of(value));
      }
    }

    RocksStore store = open();
    store.setLinkSnapshots(false); // a snapshot does not read the tables that it links
    try (EmbeddedEngine engine = ready(EmbeddedEngine.builder(config()).store(store))) {
      // Otherwise a background compaction may find the corruption first.
      store.defragment();
      flipBitInLargestTable();

      if (snapshot) {
        var unused = engine.node().snapshot();
      } else {
        assertThatThrownBy(() -> engine.client().scan(Scan.prefix("key")))
            .isInstanceOf(StorageException.class);
      }

      assertThatThrownBy(() -> engine.terminated().get(60, TimeUnit.SECONDS))
          .hasMessageContainingAll("checksum", "contains the file STATE");
    }
  }

  @Test
  void defragmentingAnIdleNodeFreesTheFilesOfItsSnapshot() throws IOException {
    byte[] value = new byte[100_000];
    Random random = new Random(1);
    RocksStore store = open();
    try (EmbeddedEngine engine = ready(EmbeddedEngine.builder(config()).store(store))) {
      for (int i = 0; i < 40; i++) {
        random.nextBytes(value);
        engine.client().put(Bytes.of("key" + i), Bytes.of(value));
      }
      engine.admin().createSnapshot();
      for (int i = 0; i < 40; i++) {
        engine.client().delete("key" + i);
      }
      engine.client().compact(engine.client().put("last", "value"));
      engine.admin().createSnapshot();
      assertThat(snapshotBytes()).isGreaterThan(4_000_000);

      store.defragment(() -> engine.admin().createSnapshot());

      // Obsolete parts are freed in the background.
      await().untilAsserted(() -> assertThat(snapshotBytes()).isLessThan(500_000));
    }
    try (EmbeddedEngine engine = start()) {
      assertThat(engine.client().get("last").map(KeyValue::text)).contains("value");
    }
  }

  private long snapshotBytes() throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("node"))) {
      return files
          .filter(file -> file.getFileName().toString().startsWith("part-"))
          .mapToLong(file -> file.toFile().length())
          .sum();
    }
  }

  private void flipBitInLargestTable() throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve("state"))) {
      Path table =
          files
              .filter(file -> file.toString().endsWith(".sst"))
              .max(Comparator.comparingLong(file -> file.toFile().length()))
              .orElseThrow();
      byte[] bytes = Files.readAllBytes(table);
      bytes[bytes.length / 2] ^= 1;
      Files.write(table, bytes, StandardOpenOption.WRITE);
    }
  }

  /// As `MemFirst` and a power cut leave it: the store wrote its files after the log's last sync.
  @Test
  void aStateAheadOfItsLogIsBuiltAgainFromTheLog() throws IOException {
    aLifeWithItsStateThenTheLogIsPutBack(false);

    try (EmbeddedEngine engine = start()) {
      assertThat(engine.client().get("key").map(KeyValue::text)).contains("first");
      assertThat(engine.client().get("lost")).isEmpty();
      assertThat(engine.client().put("key", "next")).isPositive();
    }
    try (EmbeddedEngine engine = start()) {
      assertThat(engine.client().get("key").map(KeyValue::text)).contains("next");
    }
  }

  @Test
  void aStateAheadOfItsLogIsBuiltAgainFromTheSnapshotAndTheLog() throws IOException {
    aLifeWithItsStateThenTheLogIsPutBack(true);

    try (EmbeddedEngine engine = start()) {
      assertThat(engine.client().get("key").map(KeyValue::text)).contains("first");
      assertThat(engine.client().get("behind").map(KeyValue::text)).contains("snapshot");
      assertThat(engine.client().get("lost")).isEmpty();
    }
  }

  /// The log was put back, and has come beyond the state's index without it. Started twice, so that
  /// the term is another one for certain; mostly the entry's time alone would tell.
  @Test
  void aStateOfAnotherLifeOfTheNodeIsNotGoneOnFrom() throws IOException {
    aLifeWithItsStateThenTheLogIsPutBack(false);
    ready(EmbeddedEngine.builder(config())).close();
    try (EmbeddedEngine engine = ready(EmbeddedEngine.builder(config()))) {
      for (int i = 0; i < 100; i++) {
        engine.client().put("second", "life" + i);
      }
    }

    try (EmbeddedEngine engine = start()) {
      assertThat(engine.client().get("lost")).isEmpty();
      assertThat(engine.client().get("second").map(KeyValue::version)).contains(100L);
    }
  }

  @Test
  void withDiskFirstAStateAheadOfItsLogIsRejectedAndItsDirectoryNamed() throws IOException {
    aLifeWithItsStateThenTheLogIsPutBack(false);
    EngineConfig durable = config().withPersistence(new Persistence.DiskFirst());

    assertThatThrownBy(() -> EmbeddedEngine.builder(durable).store(open()).start())
        .isInstanceOf(StorageException.Inconsistent.class)
        .hasMessageContaining("state of the store in " + directory.resolve("state"));

    Files.move(directory.resolve("state"), directory.resolve("away"));
    try (EmbeddedEngine engine = ready(EmbeddedEngine.builder(durable).store(open()))) {
      assertThat(engine.client().get("key").map(KeyValue::text)).contains("first");
    }
  }

  @Test
  void aStateOfAnotherClusterIsNotGoneOnFrom() throws IOException {
    try (EmbeddedEngine engine = start()) {
      engine.client().put("foreign", "state");
    }
    Files.move(directory.resolve("node"), directory.resolve("elsewhere"));
    try (EmbeddedEngine engine = ready(EmbeddedEngine.builder(config()))) {
      for (int i = 0; i < 100; i++) {
        engine.client().put("own", "value");
      }
    }

    try (EmbeddedEngine engine = start()) {
      assertThat(engine.client().get("foreign")).isEmpty();
      assertThat(engine.client().get("own").map(KeyValue::version)).contains(100L);
    }
  }

  /// Leaves a state that has applied more than the log says.
  private void aLifeWithItsStateThenTheLogIsPutBack(boolean snapshot) throws IOException {
    try (EmbeddedEngine engine = start()) {
      engine.client().put("key", "first");
      if (snapshot) {
        engine.admin().createSnapshot();
      }
      engine.client().put("behind", "snapshot");
    }
    Path before = directory.resolve("before");
    copy(directory.resolve("node"), before);
    try (EmbeddedEngine engine = start()) {
      for (int i = 0; i < 20; i++) {
        engine.client().put("lost", "value" + i);
      }
    }
    Files.move(directory.resolve("node"), directory.resolve("after"));
    Files.move(before, directory.resolve("node"));
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }

  private EmbeddedEngine start() {
    return ready(EmbeddedEngine.builder(config()).store(open()));
  }

  private EngineConfig config() {
    return EngineConfig.of(directory.resolve("node"))
        .withPersistence(new Persistence.MemFirst(Duration.ofMillis(10)));
  }

  private static EmbeddedEngine ready(EmbeddedEngine.Builder builder) {
    EmbeddedEngine engine = builder.start();
    engine.waitReady(Duration.ofSeconds(30));
    return engine;
  }

  private RocksStore open() {
    return RocksStore.open(RocksOptions.of(directory.resolve("state")));
  }
}
