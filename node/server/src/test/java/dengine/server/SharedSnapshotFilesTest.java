package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.DEngineException;
import dengine.api.KeyValue;
import dengine.api.ReadPolicy;
import dengine.embedded.EmbeddedEngine;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageException;
import dengine.fixtures.TestPorts;
import dengine.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Servers whose snapshots consist of parts, with each combination of stores.
@Tag("slow")
class SharedSnapshotFilesTest {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final int KEYS = 60;

  private final List<String> addresses = Stream.generate(TestPorts::address).limit(3).toList();
  private final Map<Integer, StandaloneEngine> servers = new HashMap<>();
  private int size = 3;
  @TempDir Path directory;

  @AfterEach
  void stopAll() {
    servers.values().forEach(StandaloneEngine::close);
    servers.clear();
  }

  @ParameterizedTest
  @CsvSource({
    "rocksdb,rocksdb,rocksdb-6",
    "rocksdb,memory,single file",
    "memory,rocksdb,stream",
    "memory,memory,stream"
  })
  void aFollowerCatchesUpInAFormatThatItsStoreReads(String leaders, String own, String format) {
    startCluster(leaders, own);
    servers.remove(3).close();
    long firstRevision = fill();
    compactLog(1);
    long lastRevision = compactLog(2);

    start(3, own);

    // If node 1 leads, its snapshot lacks the last write, which then arrives through the log.
    servers.keySet().forEach(node -> awaitApplied(node, lastRevision));
    assertHasData(3);
    assertThat(engine(3).node().snapshotActivity().received()).isPositive();
    assertThat(engine(3).node().snapshotActivity().transfersFailed()).isZero();
    assertThat(formatOfSnapshot(3)).isEqualTo(format);
    assertThat(engine(3).store().history().floor()).isLessThanOrEqualTo(firstRevision);
    assertThat(engine(3).store().stateHash()).isEqualTo(engine(1).store().stateHash());
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void aNodeWithACorruptPartKeepsItsLogAndIsRepaired(String store) throws IOException {
    startCluster(store, store);
    fill();
    assertHasData(3);
    compactLog(3);
    long incarnation = engine(3).node().incarnation();
    stopAll();
    corruptLargestPart(3);

    start(3, store);

    assertThat(engine(3).node().notReadyReason()).contains("repairing its state");
    assertThatThrownBy(() -> engine(3).client().get(key(0), ReadPolicy.EVENTUAL))
        .isInstanceOf(DEngineException.class);
    start(1, store); // it needs the vote of node 3
    assertHasData(3);
    assertThat(engine(3).node().incarnation()).isEqualTo(incarnation);
    servers.remove(3).close();
    start(3, store);
    assertHasData(3);
    assertThat(engine(3).node().snapshotActivity().received()).isZero();
  }

  @Test
  void aSingleNodeWithACorruptPartDoesNotStart() throws IOException {
    startAlone("rocksdb");
    stopAll();
    corruptLargestPart(1);

    assertThatThrownBy(() -> start(1, "rocksdb"))
        .isInstanceOf(StorageException.Corrupt.class)
        .hasMessageContaining("part-");
  }

  @ParameterizedTest
  @CsvSource({"rocksdb,memory", "memory,rocksdb"})
  void aNodeChangesItsStore(String before, String after) {
    startAlone(before);
    stopAll();

    start(1, after);

    assertHasData(1);
    String format = formatOfSnapshot(1);
    compactLog(1);
    assertThat(formatOfSnapshot(1)).isNotEqualTo(format);
  }

  private void startAlone(String store) {
    size = 1;
    start(1, store);
    engine(1).waitReady(LONG);
    fill();
    compactLog(1);
  }

  private void startCluster(String firstTwo, String third) {
    start(1, firstTwo);
    start(2, firstTwo);
    start(3, third);
    servers.values().forEach(server -> server.engine().waitReady(LONG));
    await().atMost(LONG).until(() -> engine(1).store().writesParts());
  }

  private void start(int node, String store) {
    StringBuilder members = new StringBuilder("1=" + addresses.getFirst());
    for (int id = 2; id <= size; id++) {
      members.append(',').append(id).append('=').append(addresses.get(id - 1));
    }
    ServerConfig config =
        ServerConfig.builder()
            .set("cluster.node_id", Integer.toString(node))
            .set("cluster.initial_cluster", members.toString())
            .set("cluster.listen_address", addresses.get(node - 1))
            .set("cluster.db_root_dir", directory.resolve("n" + node).toString())
            .set("raft.snapshot.retained_log_entries", "0")
            .set("storage.state_machine", store)
            .build();
    servers.put(node, StandaloneEngine.start(config));
  }

  private EmbeddedEngine engine(int node) {
    return servers.get(node).engine();
  }

  private static Bytes key(int number) {
    return Bytes.of("key" + number);
  }

  private static Bytes value(int number) {
    byte[] value = new byte[20_000];
    new Random(number).nextBytes(value);
    return Bytes.wrap(value);
  }

  private long put(Bytes key, Bytes value) {
    return await()
        .atMost(LONG)
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsInstanceOf(DEngineException.class)
        .until(() -> leader().put(key, value), revision -> revision > 0);
  }

  private Client leader() {
    return servers.values().stream()
        .map(StandaloneEngine::engine)
        .filter(engine -> engine.node().isLeading())
        .findFirst()
        .orElse(engine(1))
        .client();
  }

  /// Returns the first revision.
  private long fill() {
    long first = put(key(0), Bytes.of("replaced"));
    for (int i = 0; i < KEYS; i++) {
      put(key(i), value(i));
    }
    return first;
  }

  /// Returns the revision of the write that precedes the snapshot.
  private long compactLog(int node) {
    long revision = put(Bytes.of("marker"), Bytes.EMPTY);
    awaitApplied(node, revision);
    engine(node).node().snapshot().join();
    await()
        .atMost(LONG)
        .until(() -> engine(node).node().status().history().firstIndex() > revision);
    return revision;
  }

  private void awaitApplied(int node, long revision) {
    await().atMost(LONG).until(() -> engine(node).node().appliedIndex() >= revision);
  }

  private void assertHasData(int node) {
    Client client = engine(node).client();
    await()
        .atMost(LONG)
        .ignoreExceptionsInstanceOf(DEngineException.class)
        .until(() -> client.get(key(KEYS - 1), ReadPolicy.EVENTUAL).isPresent());
    for (int i = 0; i < KEYS; i++) {
      assertThat(client.get(key(i), ReadPolicy.EVENTUAL).map(KeyValue::value)).contains(value(i));
    }
  }

  private String formatOfSnapshot(int node) {
    try (SnapshotStore.Reading snapshot = engine(node).node().openSnapshot()) {
      return snapshot.parts().map(SnapshotParts::format).orElse("single file");
    }
  }

  private void corruptLargestPart(int node) throws IOException {
    Path part;
    try (Stream<Path> files = Files.walk(directory.resolve("n" + node))) {
      part =
          files
              .filter(file -> file.toString().endsWith(".dat"))
              .max(Comparator.comparingLong(file -> file.toFile().length()))
              .orElseThrow();
    }
    byte[] bytes = Files.readAllBytes(part);
    bytes[bytes.length - 1] ^= 1; // in the footer of a table file, which RocksDB reads at startup
    Files.write(part, bytes, StandardOpenOption.WRITE);
  }
}
