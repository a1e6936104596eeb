package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.ClusterUnavailableException;
import dengine.api.InvalidRequestException;
import dengine.api.MembershipChangeRefusedException;
import dengine.api.MembershipChangeRefusedException.Reason;
import dengine.fixtures.TestPorts;
import dengine.grpc.call.WireError;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.TransportOptions;
import dengine.proto.cluster.ClusterManagementServiceGrpc.ClusterManagementServiceImplBase;
import dengine.proto.cluster.ClusterMembership;
import dengine.proto.cluster.JoinRequest;
import dengine.proto.cluster.JoinResponse;
import dengine.proto.cluster.MetadataRequest;
import dengine.proto.cluster.NodeMeta;
import dengine.proto.v1.AdminGrpc;
import dengine.proto.v1.StatusRequest;
import dengine.proto.v1.StatusResponse;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Nodes whose settings differ only in the host name and the data directory.
@Tag("slow")
@DisabledOnOs(value = OS.MAC, disabledReason = "its only loopback address is 127.0.0.1")
final class MemberPatternClusterTest {

  private final int port = TestPorts.port();
  private final RestartableNodes nodes = new RestartableNodes();
  private final int[] disks = new int[6];
  private final Map<String, String> settings =
      new HashMap<>(
          Map.of(
              "cluster.member_pattern", "127.0.0.{ordinal}:" + port,
              "cluster.first_ordinal", "1",
              "raft.election.election_timeout_min", "1s"));

  @TempDir Path directory;

  @AfterEach
  void stop() {
    nodes.stopAll();
  }

  @Test
  void aHigherOrdinalThatStartsFirstWaitsForTheBootstrap() {
    var fourth = CompletableFuture.runAsync(() -> start(4), task -> new Thread(task).start());

    start(3, 2, 1);
    fourth.join();
    start(5);

    nodes.awaitVoters(5);
    nodes.write("key");
    nodes.awaitKey(1, "key");
  }

  @Test
  void theClusterHasTheSameIdAsWithAListOfItsMembers() {
    List<MemberAddress> listed =
        IntStream.rangeClosed(1, 3)
            .mapToObj(id -> MemberAddress.voter(id, "127.0.0." + id + ":" + port))
            .toList();

    start(2);

    assertThat(clusterId(2)).isEqualTo(EngineConfig.of(2, listed, directory).effectiveClusterId());
  }

  @Test
  void aWipedInitialMemberReturnsWhileALaterOneLeads() {
    startFive();
    nodes.makeLeader(4);

    wipe(1);
    start(1);

    nodes.awaitVoters(5);
    nodes.awaitKey(1, "key");
  }

  @Test
  void aWipedInitialMemberThatStartsBeforeAllOthersReturns() {
    startFive();
    nodes.stop(2, 3, 4, 5);

    wipe(1);
    start(1, 3, 4, 5);
    nodes.makeLeader(4);
    start(2);

    nodes.awaitVoters(5);
    nodes.awaitKey(1, "key");
  }

  @Test
  void wipedInitialMembersFormNoSecondClusterWhileLaterOnesHaveData() {
    startFive();
    nodes.makeLeader(4);
    wipe(1, 2, 3);
    settings.put("cluster.join_timeout", "2s");

    for (int id : List.of(1, 2, 3)) {
      assertThatThrownBy(() -> start(id))
          // Until it steps down, the leader may respond with the second one.
          .isInstanceOfAny(
              ClusterUnavailableException.class, MembershipChangeRefusedException.class)
          .hasMessageContaining("node " + id + " has no data, and does not bootstrap a second")
          .hasMessageContaining("dengine recover");
    }
  }

  @Test
  void aLeaderThatHasNotSteppedDownYetLeadsToTheSameAdvice() throws IOException {
    try (var leader = GrpcTransport.listen(TransportOptions.of("127.0.0.4:" + port, 7, 4))) {
      leader.server().register(new StatusWithData().bindService(), false);
      leader.server().register(new JoinsWithoutQuorum().bindService(), false);

      assertThatThrownBy(() -> start(1))
          .isInstanceOf(MembershipChangeRefusedException.class)
          .hasMessageContainingAll("does not bootstrap a second", "dengine recover", "no quorum");
    }
  }

  private static final class StatusWithData extends AdminGrpc.AdminImplBase {
    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> caller) {
      caller.onNext(StatusResponse.newBuilder().setId(4).setClusterId(7).setLastIndex(9).build());
      caller.onCompleted();
    }
  }

  private final class JoinsWithoutQuorum extends ClusterManagementServiceImplBase {
    @Override
    public void getClusterMetadata(
        MetadataRequest request, StreamObserver<ClusterMembership> caller) {
      var self = NodeMeta.newBuilder().setId(4).setAddress("127.0.0.4:" + port);
      caller.onNext(ClusterMembership.newBuilder().addNodes(self).build());
      caller.onCompleted();
    }

    @Override
    public void joinCluster(JoinRequest request, StreamObserver<JoinResponse> caller) {
      var refusal = new MembershipChangeRefusedException(Reason.WOULD_LOSE_QUORUM, "no quorum");
      caller.onError(Status.FAILED_PRECONDITION.asException(WireError.of(refusal).trailers()));
    }
  }

  @Test
  void raisingTheInitialSizeGrowsTheExistingCluster() {
    start(1, 2, 3);
    nodes.write("key");
    settings.put("cluster.initial_size", "5");

    start(4, 5);
    nodes.awaitVoters(5);
    wipe(2);
    start(2);

    nodes.awaitVoters(5);
    nodes.awaitKey(2, "key");
  }

  @Test
  void aRemovedMemberDoesNotAddItselfAgainWithItsOldDisk() {
    start(1, 2, 3);
    nodes.write("key");
    settings.put("cluster.initial_size", "5");
    start(4, 5);
    nodes.awaitVoters(5);
    nodes.awaitKey(5, "key");
    nodes.stop(5);
    nodes.makeLeader(1);
    var unused = nodes.get(1).admin().remove(List.of(5));

    start(5);

    // Long enough for two searches.
    await()
        .during(Duration.ofSeconds(8))
        .atMost(Duration.ofSeconds(20))
        .until(() -> !nodes.get(1).node().membership().membership().isMember(5));
  }

  @Test
  void newInitialMembersJoinAClusterThatWasDownWhenTheyStarted() {
    start(1, 2, 3);
    nodes.write("key");
    nodes.stop(1, 2, 3);
    settings.put("cluster.initial_size", "5");

    start(5, 4, 3, 2, 1);

    nodes.awaitVoters(5);
    nodes.awaitKey(5, "key");
  }

  @Test
  void aTypoInThePatternCanBeCorrectedBeforeTheBootstrap() {
    String correct =
        settings.put("cluster.member_pattern", "127.0.0.{ordinal}:" + TestPorts.port());
    for (int id = 1; id <= 3; id++) {
      start(id);
      nodes.stop(id);
    }
    settings.put("cluster.member_pattern", correct);

    start(1, 2, 3);

    nodes.write("key");
  }

  @Test
  void aGrownClusterServesAfterItsPatternHasChanged() {
    startFive();
    nodes.stop(1, 2, 3, 4, 5);
    settings.put("cluster.member_pattern", "127.0.0.{ordinal}:" + TestPorts.port());

    start(1, 2, 3, 4, 5);

    nodes.write("moved");
    IntStream.rangeClosed(1, 5).forEach(id -> nodes.awaitKey(id, "moved"));
  }

  @Test
  void aNewDiskTakesTheIdOfTheClusterThatItFinds() {
    settings.put("cluster.cluster_id", "abc");
    start(1, 2, 3);
    nodes.write("key");
    nodes.awaitKey(2, "key");
    settings.remove("cluster.cluster_id");

    wipe(3);
    start(3);

    assertThat(clusterId(3)).isEqualTo(0xabc);
    nodes.awaitVoters(3);
  }

  @Test
  void aDiskThatWasSetUpForAnotherClusterIdIsReported() {
    start(3);
    nodes.stop(3);
    disks[3]++;
    settings.put("cluster.cluster_id", "abc");
    start(1, 2, 3);
    nodes.write("key");
    nodes.stop(3);
    disks[3]--;
    settings.remove("cluster.cluster_id");

    assertThatThrownBy(() -> start(3))
        .isInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("set cluster.cluster_id = \"abc\" and start node 3 with an empty");
  }

  private void startFive() {
    start(1, 2, 3, 4, 5);
    nodes.awaitVoters(5);
    nodes.write("key");
  }

  private void start(int... ids) {
    for (int id : ids) {
      ServerConfigBuilder config =
          ServerConfig.builder()
              .environment(Map.of("HOSTNAME", "app-" + id))
              .set("cluster.db_root_dir", directory.resolve(id + "-" + disks[id]).toString());
      settings.forEach(config::set);
      nodes.add(EmbeddedEngine.builder(config.build()).start());
    }
  }

  /// Stops the nodes, and gives them new data directories.
  private void wipe(int... ids) {
    nodes.stop(ids);
    IntStream.of(ids).forEach(id -> disks[id]++);
  }

  private long clusterId(int id) {
    return nodes.get(id).node().identity().clusterId();
  }
}
