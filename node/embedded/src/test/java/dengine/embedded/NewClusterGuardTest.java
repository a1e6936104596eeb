package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.ClusterUnavailableException;
import dengine.api.KeyValue;
import dengine.engine.file.PortableFiles;
import dengine.engine.spi.MetaStore;
import dengine.fixtures.TestPorts;
import dengine.server.config.ConfigException;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import dengine.server.config.check.DirectoryMarker;
import dengine.storage.FileStorageEngine;
import dengine.storage.file.StorageOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A node without data creates a cluster only if nothing suggests that it should have data.
final class NewClusterGuardTest {
  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir Path root;
  private final List<String> addresses = Stream.generate(TestPorts::address).limit(3).toList();
  private final List<EmbeddedEngine> started = new CopyOnWriteArrayList<>();

  @AfterEach
  void stopNodes() {
    started.forEach(EmbeddedEngine::close);
  }

  @Test
  void aSingleNodeThatOthersCanReachCreatesOneClusterForEachInit() throws IOException {
    Path data = root.resolve("data");
    assertThatThrownBy(() -> start(behindAProxy()))
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll("proxy.invalid:9081", "dengine init --dir " + data);
    assertThat(data).doesNotExist();

    DirectoryMarker.NEW_CLUSTER.addTo(data);
    try (EmbeddedEngine first = ready(behindAProxy())) {
      first.client().put("invoice", "1041");
    }

    assertThat(DirectoryMarker.NEW_CLUSTER.in(data)).doesNotExist();
    try (EmbeddedEngine again = ready(behindAProxy())) {
      assertThat(again.client().get("invoice").map(KeyValue::text)).contains("1041");
    }
    PortableFiles.deleteTree(data);
    assertThatThrownBy(() -> start(behindAProxy())).hasMessageContaining("mount its volume");
  }

  @Test
  void anIdentityWithoutDataIsNoPermissionToCreateACluster() {
    var identity = new MetaStore.Identity(7, 1);
    FileStorageEngine.open(root.resolve("data"), identity, StorageOptions.DEFAULT).close();

    assertThatThrownBy(() -> start(behindAProxy())).hasMessageContaining("dengine init");
  }

  @Test
  void aSingleNodeOnLoopbackNeedsNoInitEvenWithProbesOnAllInterfaces() {
    var settings = node(1, "data").set("monitoring.http_address", "0.0.0.0:" + TestPorts.port());

    assertThat(ready(settings).isLeader()).isTrue();
  }

  @Test
  void aPodThatHasLostItsSettingsCreatesNoCluster() throws IOException {
    var pod = Map.of("KUBERNETES_SERVICE_HOST", "127.0.0.1");
    assertThatThrownBy(() -> start(node(1, "data").environment(pod)))
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll("on Kubernetes", "dengine init --dir " + root.resolve("data"));

    DirectoryMarker.NEW_CLUSTER.addTo(root.resolve("data"));
    DirectoryMarker.TEMPORARY.addTo(root.resolve("temporary"));
    ready(node(1, "older")).close();

    for (String directory : List.of("data", "data", "temporary", "older")) {
      ready(node(1, directory).environment(pod)).close();
    }
    start(member(1, "one-of-three").environment(pod));
  }

  @Test
  void aNodeWithPartOfAMemberPatternCreatesNoClusterEvenAfterInit() throws IOException {
    DirectoryMarker.NEW_CLUSTER.addTo(root.resolve("data"));
    for (String key : List.of("cluster.initial_size", "cluster.first_ordinal")) {
      assertThatThrownBy(() -> start(node(1, "data").set(key, "3")))
          .isInstanceOf(ConfigException.class)
          .hasMessageContainingAll(key + " is set", "Set cluster.member_pattern");
    }

    ready(node(1, "data")).close();
    assertThat(ready(node(1, "data").set("cluster.initial_size", "3")).isLeader()).isTrue();
  }

  @Test
  void aNodeDoesNotStartWhileAnotherProcessHasThePortOfItsProbes() throws IOException {
    try (var other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String taken = "127.0.0.1:" + other.getLocalPort();

      assertThatThrownBy(() -> start(node(1, "data").set("monitoring.http_address", taken)))
          .hasMessageContainingAll("monitoring.http_address", taken);
    }
    assertThat(root.resolve("data")).doesNotExist();
  }

  @Test
  void aNodeWithBackupsCreatesNoClusterEvenAfterInit() throws IOException {
    try (EmbeddedEngine first = ready(backedUp(1, "data"))) {
      awaitBackup(first.nodeId());
    }
    DirectoryMarker.NEW_CLUSTER.addTo(root.resolve("unmounted"));

    assertThatThrownBy(() -> start(backedUp(1, "unmounted")))
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll("has saved backups", root.resolve("backups").toString())
        .hasMessageContaining("--dir " + root.resolve("unmounted") + " --node-id 1");
    assertThat(ready(backedUp(1, "data")).isLeader()).isTrue();
  }

  @Test
  void theBackupsOfOtherNodesAndOfTemporaryClustersPreventNothing() throws IOException {
    pretendBackup(11);
    ready(backedUp(1, "data")).close();

    pretendBackup(1);
    DirectoryMarker.TEMPORARY.addTo(root.resolve("temporary"));

    assertThat(ready(backedUp(1, "temporary")).isLeader()).isTrue();
  }

  @Test
  void oneOfSeveralMembersWithBackupsTakesNoPartInABootstrap() throws IOException {
    pretendBackup(3);
    start(member(1, "1"));
    start(member(2, "2"));

    // The second attempt finds the identity that the first one has left.
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> start(member(3, "3").set("cluster.join_timeout", "300ms")))
          .isInstanceOf(ClusterUnavailableException.class)
          .hasMessageContainingAll("does not create a new one", "has saved backups");
    }
    assertThat(started).noneMatch(EmbeddedEngine::isLeader);
  }

  @Test
  @Tag("medium")
  void aMemberWithBackupsRejoinsOnANewDiskAndRestartsOnIt() {
    Stream.of(1, 2, 3).forEach(id -> start(member(id, "disk" + id)));
    started.forEach(node -> node.waitReady(LONG));
    started.getFirst().client().viaLeader().withDeadline(LONG).put("invoice", "1041");
    awaitBackup(3);
    started.getLast().close();

    ready(member(3, "new")).close();
    EmbeddedEngine again = ready(member(3, "new"));

    var client = again.client().viaLeader().withDeadline(LONG);
    assertThat(client.get("invoice").map(KeyValue::text)).contains("1041");
    await().atMost(LONG).until(() -> again.node().membership().membership().voters().size() == 3);
  }

  @Test
  void aDeployedApplicationMustNameItsDataDirectory() throws IOException {
    Path file = Files.writeString(root.resolve("app.toml"), "cluster.node_id = 2");

    for (var variables : List.of(Map.<String, String>of(), Map.of("DENGINE_CONFIG", "" + file))) {
      assertThatThrownBy(() -> deployed(variables))
          .isInstanceOf(ConfigException.class)
          .hasMessageContainingAll("DENGINE_CONFIG", "db_root_dir = \"data\"");
    }
    assertThat(deployed(Map.of("DENGINE__CLUSTER__DB_ROOT_DIR", "data")).dataDir())
        .isEqualTo(Path.of("data"));
    assertThatThrownBy(() -> deployed(Map.of("DENGINE_CONFIG", file + ".missing")))
        .hasMessageNotContaining("db_root_dir");
  }

  private static ServerConfig deployed(Map<String, String> variables) {
    return ServerConfig.builder().fileNamedIn(variables).environment(variables).build();
  }

  private void pretendBackup(int id) throws IOException {
    Path backups = Files.createDirectories(root.resolve("backups"));
    Files.createFile(backups.resolve("dengine-20260101T000000Z-node" + id + "-0123.snap"));
  }

  private void awaitBackup(int id) {
    await()
        .atMost(LONG)
        .ignoreExceptions()
        .until(
            () -> {
              try (Stream<Path> files = Files.list(root.resolve("backups"))) {
                return files.anyMatch(file -> file.toString().contains("Z-node" + id + "-"));
              }
            });
  }

  private ServerConfigBuilder node(int id, String directory) {
    return ServerConfig.builder()
        .set("cluster.node_id", String.valueOf(id))
        .set("cluster.listen_address", addresses.get(id - 1))
        .set("cluster.db_root_dir", root.resolve(directory).toString());
  }

  private ServerConfigBuilder behindAProxy() {
    return node(1, "data")
        .set("cluster.initial_cluster", "1=proxy.invalid:9081")
        .set("security.tls.mode", "off");
  }

  private ServerConfigBuilder backedUp(int id, String directory) {
    return node(id, directory).set("backup.directory", root.resolve("backups").toString());
  }

  private ServerConfigBuilder member(int id, String directory) {
    return backedUp(id, directory)
        .set("cluster.initial_cluster", "1=%s,2=%s,3=%s".formatted(addresses.toArray()));
  }

  private EmbeddedEngine start(ServerConfigBuilder settings) {
    EmbeddedEngine engine = EmbeddedEngine.builder(settings.build()).start();
    started.add(engine);
    return engine;
  }

  private EmbeddedEngine ready(ServerConfigBuilder settings) {
    EmbeddedEngine engine = start(settings);
    engine.waitReady(LONG);
    return engine;
  }
}
