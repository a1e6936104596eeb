package dengine.embedded;

import static dengine.embedded.RestartableNodes.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.engine.identity.Mark;
import dengine.engine.identity.PeerRecord;
import dengine.engine.spi.MetaStore;
import dengine.fixtures.TestPorts;
import dengine.raft.Membership;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import dengine.storage.NewDirectory;
import dengine.storage.file.StorageOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The situations of `OldDisksSimulationTest` that depend on real connections and files.
final class OldDisksTest {

  /// Long enough for a node to try both addresses of a peer.
  private static final Duration RECONNECTIONS = Duration.ofSeconds(4);

  /// The addresses of the machines 1 to 5.
  private final List<String> at =
      Stream.generate(() -> "127.0.0.1:" + TestPorts.port()).limit(6).toList();

  private final RestartableNodes nodes = new RestartableNodes();

  @TempDir Path directory;

  @AfterEach
  void stop() {
    nodes.stopAll();
  }

  @Test
  @Tag("medium")
  void theFirstNodeStopsIfItBootsWithoutItsVolume() {
    nodes.add(start(settings(1, 1, "first")));
    nodes.add(start(settings(2, 2, "first").set("cluster.join", at.get(1))));
    nodes.add(start(settings(3, 3, "first").set("cluster.join", at.get(1))));
    nodes.awaitVoters(3);
    nodes.stop(1);
    nodes.write("key");

    assertThat(endOf(settings(1, 1, "empty"))).hasStackTraceContaining("volume is not mounted");

    assertThatThrownBy(() -> start(settings(1, 1, "empty"))).hasMessageContaining("QUARANTINE");
    nodes.add(start(settings(1, 1, "first")));
    nodes.awaitKey(1, "key");
  }

  @Test
  @Tag("slow")
  void aNewClusterThatAnOldOneHasStoppedKeepsItsWrites() throws IOException {
    startThree();
    nodes.stop(1, 2, 3);
    nodes.add(start(settings(1, 1, "new")));
    nodes.write("new");
    List.of(2, 3).forEach(id -> nodes.add(start(member(id, "first"))));
    eventually(nodes.get(1).terminated()::isDone);
    assertThat(nodes.get(1).terminated().exceptionNow()).hasMessageContaining("delete that file");

    nodes.stop(1, 2, 3);
    Files.delete(directory.resolve("new-1/QUARANTINE"));

    nodes.add(start(settings(1, 1, "new")));
    nodes.awaitKey(1, "new");
  }

  @Test
  @Tag("slow")
  void aClusterIsRecoveredFromACopyThatHasStoppedAsOlder() throws IOException {
    startThree();
    nodes.stop(1, 2, 3);
    copy("first-1", "older-1");
    copy("first-2", "older-2");
    startThree();
    nodes.write("later");
    nodes.awaitKey(3, "later");
    awaitStoredMarks(3, nodes.get(3).node().appliedIndex());
    nodes.stop(1, 2, 3);

    nodes.add(start(member(3, "first")));
    for (int id = 1; id <= 2; id++) {
      assertThat(endOf(member(id, "older"))).hasStackTraceContaining("node 3 has seen it at index");
    }
    nodes.stop(3);

    var founding = new NewDirectory.Founding(new MetaStore.Identity(77, 1), 9, Membership.of(1));
    Path quarantined = directory.resolve("older-1");
    NewDirectory.recover(StorageOptions.DEFAULT, quarantined, directory.resolve("new-1"), founding);

    List.of(1, 2, 3).forEach(id -> nodes.add(start(member(id, "new"))));
    nodes.write("recovered");
    List.of(1, 2, 3).forEach(id -> nodes.awaitKey(id, "recovered"));
  }

  @Test
  @Tag("slow")
  void theOldMachineOfAMovedNodeIsNotReachedThroughTheSettings() throws IOException {
    startThree();
    nodes.makeLeader(1);
    ServerConfigBuilder moved = move(3, 4);
    awaitStoredMarks(2, nodes.get(2).node().appliedIndex());
    nodes.stop(1, 2, 3);

    nodes.add(start(member(2, "first")));
    try (EmbeddedEngine old = start(member(3, "first"))) {
      eventually(() -> old.node().gate().ownProblems().toString().contains("has moved"));
      nodes.add(start(moved));

      nodes.write("last");
      nodes.awaitKey(3, "last");
      assertThat(old.node().hasCaughtUp()).isFalse();
    }
  }

  /// The old machine of node 3 cannot respond to node 2, whose new address it does not know.
  @Test
  @Tag("slow")
  void aSilentOldMachineDoesNotKeepTwoMovedNodesApart() throws IOException {
    startThree();
    nodes.makeLeader(1);
    ServerConfigBuilder third = move(3, 4);
    ServerConfigBuilder second = move(2, 5);
    nodes.stop(1, 2, 3);

    try (EmbeddedEngine old = start(member(3, "first"))) {
      nodes.add(start(second));
      await().during(RECONNECTIONS).until(() -> !old.node().hasCaughtUp());
      nodes.add(start(third));

      nodes.write("last");
    }
  }

  @Test
  @Tag("slow")
  void aLeaderDoesNotMoveAMemberBackToItsSilentOldMachine() throws IOException {
    startThree();
    nodes.makeLeader(1);
    move(3, 4);
    move(2, 5);
    nodes.stop(3);

    nodes.add(start(member(3, "first")));
    nodes.makeLeader(2);

    await()
        .during(RECONNECTIONS)
        .until(
            () -> nodes.get(2).node().membership().membership().member(3).address(),
            at.get(4)::equals);
  }

  /// The old members have a leader, and marks of the survivor beyond what was recovered.
  @Test
  @Tag("slow")
  void aRecoveredNodeKeepsRunningWhenItsOldClusterReturns() throws IOException {
    startThree();
    var owner = new MetaStore.Identity(nodes.get(1).node().identity().clusterId() + 1, 1);
    nodes.stop(1);
    copy("first-1", "survivor-1");
    nodes.add(start(member(1, "first")));
    nodes.write("later");
    nodes.awaitKey(2, "later");
    awaitStoredMarks(2, nodes.get(2).node().appliedIndex());
    nodes.stop(1);
    Membership alone =
        Membership.of(1).withDetails(Map.of(1, new Membership.Member(at.get(1), 99, false, 0)));
    var unused =
        NewDirectory.recover(
            StorageOptions.DEFAULT,
            directory.resolve("survivor-1"),
            directory.resolve("recovered-1"),
            new NewDirectory.Founding(owner, 99, alone));

    try (EmbeddedEngine recovered = start(settings(1, 1, "recovered"))) {
      nodes.write("in the old cluster");
      await().during(RECONNECTIONS).until(() -> !recovered.terminated().isDone());

      assertThat(recovered.client().get("key")).isPresent();
    }
  }

  @Test
  @Tag("slow")
  void aRefusedJoinerReplacesAMemberOnlyOnceAnOperatorSaysSo() {
    startThree();
    nodes.makeLeader(1);
    ServerConfigBuilder joiner = settings(3, 4, "joiner").set("cluster.join", at.get(1));
    assertThatThrownBy(() -> start(joiner.set("cluster.join_timeout", "4s")))
        .hasMessageContaining("node 3");
    nodes.stop(3);

    assertThatThrownBy(() -> start(joiner)).hasMessageContaining("member readdress 3 " + at.get(4));

    nodes.get(1).admin().readdress(3, at.get(4));
    nodes.add(start(joiner.set("cluster.join_timeout", "40s")));
    nodes.awaitVoters(3);
  }

  private void startThree() {
    List.of(1, 2, 3).forEach(id -> nodes.add(start(member(id, "first"))));
    nodes.awaitVoters(3);
    nodes.write("key");
    List.of(1, 2, 3).forEach(id -> nodes.awaitKey(id, "key"));
  }

  /// Moves a follower of node 1 as the manual says, and returns its new settings.
  private ServerConfigBuilder move(int id, int machine) throws IOException {
    nodes.stop(id);
    copy("first-" + id, "moved-" + id);
    ServerConfigBuilder moved =
        settings(id, machine, "moved")
            .set("cluster.initial_cluster", initialCluster().replace(at.get(id), at.get(machine)))
            .set(
                "cluster.cluster_id", Long.toHexString(nodes.get(1).node().identity().clusterId()));
    nodes.add(start(moved));
    nodes.get(1).admin().readdress(id, at.get(machine));
    nodes.write("moved-" + id);
    List.of(2, 3).forEach(each -> nodes.awaitKey(each, "moved-" + id));
    return moved;
  }

  private void awaitStoredMarks(int id, long index) {
    Path file = directory.resolve("first-" + id).resolve("PEERS");
    long disk = nodes.get(id).node().incarnation();
    eventually(
        () -> {
          byte[] bytes = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
          List<Mark> marks = PeerRecord.decode(disk, bytes).orElse(PeerRecord.EMPTY).marks();
          return marks.stream().filter(mark -> mark.position().index() >= index).count() == 2;
        });
  }

  private static Throwable endOf(ServerConfigBuilder settings) {
    try (EmbeddedEngine engine = start(settings)) {
      CompletableFuture<Throwable> end = engine.terminated().handle((unused, failure) -> failure);
      eventually(end::isDone);
      return end.join();
    } catch (RuntimeException duringTheStart) {
      return duringTheStart;
    }
  }

  private ServerConfigBuilder member(int id, String disk) {
    return settings(id, id, disk).set("cluster.initial_cluster", initialCluster());
  }

  private String initialCluster() {
    return "1=%s,2=%s,3=%s".formatted(at.get(1), at.get(2), at.get(3));
  }

  private ServerConfigBuilder settings(int id, int machine, String disk) {
    return ServerConfig.builder()
        .set("cluster.node_id", String.valueOf(id))
        .set("cluster.listen_address", at.get(machine))
        .set("cluster.db_root_dir", directory.resolve(disk + "-" + id).toString())
        .set("raft.election.election_timeout_min", "500ms");
  }

  private static EmbeddedEngine start(ServerConfigBuilder settings) {
    return EmbeddedEngine.builder(settings.build()).start();
  }

  private void copy(String from, String to) throws IOException {
    Path source = directory.resolve(from);
    try (Stream<Path> files = Files.walk(source)) {
      for (Path file : files.toList()) {
        Files.copy(file, directory.resolve(to).resolve(source.relativize(file)));
      }
    }
  }
}
