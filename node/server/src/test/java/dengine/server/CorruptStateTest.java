package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.Operation;
import dengine.api.ReadPolicy;
import dengine.api.Transaction;
import dengine.fixtures.TestPorts;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Servers with a flipped bit in a RocksDB file.
final class CorruptStateTest {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final int KEYS = 100;

  @TempDir Path directory;
  private final List<StandaloneEngine> servers = new ArrayList<>();
  private final List<String> addresses = new ArrayList<>();

  @AfterEach
  void stop() {
    servers.forEach(StandaloneEngine::close);
  }

  @Test
  void aStateThatCannotBeOpenedIsRebuiltFromTheLogUnlessRepairIsOff() throws IOException {
    startCluster(1);
    writeAll(servers.getFirst().engine().client(), 1);
    servers.getFirst().close();
    flipBits(1, 0, 0.001);

    assertThatThrownBy(() -> start(config(1).set("cluster.auto_repair", "false")))
        .hasMessageContaining("Corruption");
    StandaloneEngine rebuilt = start(config(1));

    awaitValues(rebuilt, 1);
    assertThat(directory.resolve("n1/state/corrupt")).isNotEmptyDirectory();
  }

  @Test
  @Tag("slow")
  void aMemberThatFindsCorruptionWhileApplyingIsRepairedByTheOthers() throws IOException {
    startCluster(3);
    int leader = servers.getFirst().engine().waitReady(LONG).id();
    int victim = leader % 3 + 1;
    Client client = servers.get(leader - 1).engine().client();
    writeAll(client, 1);
    awaitValues(servers.get(victim - 1), 1);
    servers.get(victim - 1).close();
    flipBits(victim, 50_000, 0.5); // the records and the history, which a start does not read
    StandaloneEngine restarted = start(config(victim));

    writeAll(client, 2);

    await()
        .atMost(LONG)
        .until(() -> Files.exists(directory.resolve("n" + victim + "/state/corrupt")));
    awaitValues(restarted, 2);
    assertThat(restarted.engine().terminated()).isNotDone();
  }

  private void startCluster(int size) {
    for (int id = 1; id <= size; id++) {
      addresses.add("127.0.0.1:" + TestPorts.port());
    }
    for (int id = 1; id <= size; id++) {
      var _ = start(config(id));
    }
    servers.forEach(server -> server.engine().waitReady(LONG));
  }

  private StandaloneEngine start(ServerConfigBuilder config) {
    servers.add(StandaloneEngine.start(config.build()));
    return servers.getLast();
  }

  private ServerConfigBuilder config(int id) {
    List<String> members = new ArrayList<>();
    addresses.forEach(address -> members.add((members.size() + 1) + "=" + address));
    return ServerConfig.builder()
        .set("cluster.node_id", String.valueOf(id))
        .set("cluster.db_root_dir", directory.resolve("n" + id).toString())
        .set("cluster.listen_address", addresses.get(id - 1))
        .set("cluster.initial_cluster", String.join(",", members))
        .set("raft.election.election_timeout_min", "2s")
        .set("storage.state_machine", "rocksdb");
  }

  private static void writeAll(Client client, int round) {
    List<Operation> puts = new ArrayList<>();
    for (int i = 0; i < KEYS; i++) {
      puts.add(new Operation.Put(key(i), value(i, round), Optional.empty()));
    }
    var _ = client.withDeadline(LONG).commit(new Transaction(List.of(), puts, List.of()));
  }

  private static void awaitValues(StandaloneEngine server, int round) {
    Client client = server.engine().client();
    await()
        .atMost(LONG)
        .ignoreExceptions()
        .untilAsserted(
            () -> {
              for (int i = 0; i < KEYS; i++) {
                assertThat(client.get(key(i), ReadPolicy.EVENTUAL).orElseThrow().value())
                    .isEqualTo(value(i, round));
              }
            });
  }

  private static Bytes key(int number) {
    return Bytes.of("/%03d".formatted(number));
  }

  /// Random, so that the file is not compressed.
  private static Bytes value(int number, int round) {
    byte[] value = new byte[1000];
    new Random((long) round * KEYS + number).nextBytes(value);
    return Bytes.wrap(value);
  }

  /// Corrupts each table file that is larger than `minBytes`.
  ///
  /// @param position as a fraction of the file's length
  private void flipBits(int id, int minBytes, double position) throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve("n" + id + "/state"))) {
      List<Path> tables =
          files
              .filter(file -> file.toString().endsWith(".sst") && file.toFile().length() > minBytes)
              .toList();
      assertThat(tables).isNotEmpty();
      for (Path table : tables) {
        byte[] bytes = Files.readAllBytes(table);
        bytes[(int) (position * bytes.length)] ^= 1;
        Files.write(table, bytes);
      }
    }
  }
}
