package dengine.grpc.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dengine.grpc.call.ServiceOptions;
import dengine.grpc.fake.FakeNode;
import dengine.proto.cluster.ClusterConfChangeRequest;
import dengine.proto.cluster.ClusterManagementServiceGrpc;
import dengine.proto.cluster.ClusterManagementServiceGrpc.ClusterManagementServiceBlockingStub;
import dengine.proto.cluster.ClusterMembership;
import dengine.proto.cluster.LeaderDiscoveryRequest;
import dengine.proto.cluster.LeaderDiscoveryResponse;
import dengine.proto.cluster.MetadataRequest;
import dengine.proto.cluster.NodeMeta;
import dengine.proto.common.NodeRole;
import dengine.proto.common.NodeStatus;
import dengine.proto.v1.AdminGrpc;
import dengine.proto.v1.StatusRequest;
import dengine.proto.v1.StatusResponse;
import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
final class OperatorServicesTest {

  @AutoClose private final FakeNode node = new FakeNode(ServiceOptions.DEFAULT);
  private final ClusterManagementServiceBlockingStub cluster =
      ClusterManagementServiceGrpc.newBlockingStub(node.channel);

  @Test
  void theMetadataNameTheNodesAndTheLeader() {
    ClusterMembership membership = cluster.getClusterMetadata(MetadataRequest.getDefaultInstance());

    assertThat(membership.getCurrentLeaderId()).isEqualTo(1);
    assertThat(membership.getNodesList())
        .containsExactly(
            node(1, "127.0.0.1:781", NodeRole.NODE_ROLE_LEADER, NodeStatus.NODE_STATUS_ACTIVE),
            node(2, "127.0.0.1:782", NodeRole.NODE_ROLE_FOLLOWER, NodeStatus.NODE_STATUS_ACTIVE),
            node(
                3, "127.0.0.1:783", NodeRole.NODE_ROLE_LEARNER, NodeStatus.NODE_STATUS_PROMOTABLE));
  }

  @Test
  void withoutALeaderTheMetadataNameNone() {
    node.lifecycle.waits(4);
    node.admin.leader = 0;

    assertThat(
            cluster.getClusterMetadata(MetadataRequest.getDefaultInstance()).hasCurrentLeaderId())
        .isFalse();
    assertThat(code(() -> cluster.discoverLeader(asking(9)))).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void theLeaderIsDiscovered() {
    node.lifecycle.leads(3, 0);
    assertThat(code(() -> cluster.discoverLeader(asking(9)))).isEqualTo(Status.Code.UNAVAILABLE);
    node.lifecycle.leads(3, 90);

    LeaderDiscoveryResponse leader = cluster.discoverLeader(asking(9));

    assertThat(leader.getLeaderId()).isEqualTo(1);
    assertThat(leader.getLeaderAddress()).isEqualTo("h:1");
    assertThat(leader.getTerm()).isEqualTo(3);
    assertThat(code(() -> cluster.discoverLeader(asking(0))))
        .isEqualTo(Status.Code.INVALID_ARGUMENT);
  }

  @Test
  void membershipChangesCannotBypassTheLog() {
    assertThat(code(() -> cluster.updateClusterConf(ClusterConfChangeRequest.getDefaultInstance())))
        .isEqualTo(Status.Code.UNIMPLEMENTED);
  }

  @Test
  void theStatusShowsHowFarBehindPeersAre() {
    StatusResponse status =
        AdminGrpc.newBlockingStub(node.channel).status(StatusRequest.getDefaultInstance());

    assertThat(status.getRole()).isEqualTo(StatusResponse.Role.ROLE_LEADER);
    assertThat(status.getTerm()).isEqualTo(3);
    assertThat(status.getLastIndex()).isEqualTo(100);
    assertThat(status.getCommitIndex()).isEqualTo(98);
    assertThat(status.getAppliedIndex()).isEqualTo(97);
    assertThat(status.getPeers(0).getLag()).isEqualTo(10);
    assertThat(status.getPeers(0).getLastContactMs()).isEqualTo(12);
    assertThat(status.getPeers(1).getLastContactMs()).isEqualTo(95_000);
  }

  @Test
  void theStatusShowsWhatTheNodeKeepsAndDoes() {
    StatusResponse status =
        AdminGrpc.newBlockingStub(node.channel).status(StatusRequest.getDefaultInstance());

    assertThat(status.getFirstIndex()).isEqualTo(41);
    assertThat(status.getSnapshot().getIndex()).isEqualTo(40);
    assertThat(status.getSnapshot().getBytes()).isEqualTo(1234);
    assertThat(status.getSnapshot().getAgeMs()).isEqualTo(5600);
    assertThat(status.getCalls()).isEqualTo(1);
    assertThat(status.getWatches()).isZero();
    assertThat(status.getRequests()).isZero();
  }

  @Test
  void healthFollowsWhatTheNodeSays() {
    var health = HealthGrpc.newBlockingStub(node.channel);
    String name = "d_engine.client.RaftClientService";

    String operators = "dengine.v1.Admin";

    assertThat(health.check(about("")).getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
    assertThat(health.check(about(name)).getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
    assertThat(health.check(about(operators)).getStatus()).isEqualTo(ServingStatus.SERVING);
    node.lifecycle.follows(3, 2);
    assertThat(health.check(about("")).getStatus()).isEqualTo(ServingStatus.SERVING);
    assertThat(health.check(about(name)).getStatus()).isEqualTo(ServingStatus.SERVING);
    node.lifecycle.waits(4);
    assertThat(health.check(about(name)).getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
    assertThat(health.check(about(operators)).getStatus()).isEqualTo(ServingStatus.SERVING);
    node.lifecycle.stops("the disk is full");
    assertThat(health.check(about(operators)).getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
  }

  /// Tools ask in either version. The messages of both are the same on the wire.
  @ParameterizedTest
  @ValueSource(strings = {"v1", "v1alpha"})
  void reflectionNamesTheServices(String version) throws Exception {
    var method =
        ServerReflectionGrpc.getServerReflectionInfoMethod().toBuilder()
            .setFullMethodName(
                "grpc.reflection." + version + ".ServerReflection/ServerReflectionInfo")
            .build();
    CompletableFuture<ServerReflectionResponse> result = new CompletableFuture<>();
    StreamObserver<ServerReflectionRequest> ask =
        ClientCalls.asyncBidiStreamingCall(
            node.channel.newCall(method, CallOptions.DEFAULT),
            new StreamObserver<>() {
              @Override
              public void onNext(ServerReflectionResponse response) {
                result.complete(response);
              }

              @Override
              public void onError(Throwable failure) {
                result.completeExceptionally(failure);
              }

              @Override
              public void onCompleted() {}
            });
    ask.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());

    assertThat(result.get(30, TimeUnit.SECONDS).getListServicesResponse().getServiceList())
        .extracting(ServiceResponse::getName)
        .contains(
            "d_engine.client.RaftClientService",
            "d_engine.server.cluster.ClusterManagementService",
            "dengine.v1.Session",
            "dengine.v1.Admin",
            "grpc.health.v1.Health");
    ask.onCompleted();
  }

  @Test
  void largeMetadataIsAcceptedAndOversizedMetadataIsRejectedWithTheLimit() {
    MetadataRequest request = MetadataRequest.getDefaultInstance();

    assertThat(withMetadata(20_000).getClusterMetadata(request).getNodesCount()).isEqualTo(3);
    assertThatThrownBy(() -> withMetadata(100_000).getClusterMetadata(request))
        .hasMessageMatching(
            "RESOURCE_EXHAUSTED: request metadata bytes = 100\\d{3}, permitted: 0 to 32768");
  }

  private ClusterManagementServiceBlockingStub withMetadata(int bytes) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("baggage", Metadata.ASCII_STRING_MARSHALLER), "b".repeat(bytes));
    return cluster.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static Status.Code code(ThrowingCallable call) {
    StatusRuntimeException failure = catchThrowableOfType(StatusRuntimeException.class, call);
    assertThat(failure).isNotNull();
    return failure.getStatus().getCode();
  }

  private static HealthCheckRequest about(String service) {
    return HealthCheckRequest.newBuilder().setService(service).build();
  }

  private static LeaderDiscoveryRequest asking(int id) {
    return LeaderDiscoveryRequest.newBuilder().setNodeId(id).build();
  }

  private static NodeMeta node(int id, String address, NodeRole role, NodeStatus status) {
    return NodeMeta.newBuilder()
        .setId(id)
        .setAddress(address)
        .setRole(role.getNumber())
        .setStatus(status)
        .build();
  }
}
