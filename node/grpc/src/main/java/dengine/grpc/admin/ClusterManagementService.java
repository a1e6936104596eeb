package dengine.grpc.admin;

import dengine.api.ClusterUnavailableException;
import dengine.api.InvalidRequestException;
import dengine.api.Leader;
import dengine.grpc.call.UnaryResponder;
import dengine.grpc.request.Request;
import dengine.grpc.request.RequestPipeline;
import dengine.grpc.request.RequestPipelines;
import dengine.proto.cluster.ClusterConfChangeRequest;
import dengine.proto.cluster.ClusterConfUpdateResponse;
import dengine.proto.cluster.ClusterManagementServiceGrpc;
import dengine.proto.cluster.ClusterMembership;
import dengine.proto.cluster.JoinRequest;
import dengine.proto.cluster.JoinResponse;
import dengine.proto.cluster.LeaderDiscoveryRequest;
import dengine.proto.cluster.LeaderDiscoveryResponse;
import dengine.proto.cluster.MetadataRequest;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/// The cluster service of the original d-engine, by package, name and numbers. Every node answers,
/// learners too.
public record ClusterManagementService(
    RequestPipelines pipelines,
    UnaryResponder responder,
    AdminCalls calls,
    JoinRequests joinRequests)
    implements ClusterManagementServiceGrpc.AsyncService {

  @Override
  public void getClusterMetadata(
      MetadataRequest request, StreamObserver<ClusterMembership> caller) {
    calls.read(caller, admin -> AdminMessages.metadata(admin.listMembers()));
  }

  @Override
  public void discoverLeader(
      LeaderDiscoveryRequest request, StreamObserver<LeaderDiscoveryResponse> caller) {
    RequestPipeline pipeline = pipelines.forCall();
    responder.answer(caller, () -> leader(pipeline, request), ClusterManagementService::discovered);
  }

  private static CompletableFuture<Leader> leader(
      RequestPipeline pipeline, LeaderDiscoveryRequest request) {
    if (request.getNodeId() == 0) {
      throw new InvalidRequestException("node_id", 0, "1 or more");
    }
    return pipeline
        .submit(new Request.FindLeader())
        .thenApply(
            leader ->
                leader.orElseThrow(
                    () -> new ClusterUnavailableException("no leader is known at present")));
  }

  private static LeaderDiscoveryResponse discovered(Leader leader) {
    return LeaderDiscoveryResponse.newBuilder()
        .setLeaderId(leader.id())
        .setLeaderAddress(leader.address())
        .setTerm(leader.term())
        .build();
  }

  @Override
  public void updateClusterConf(
      ClusterConfChangeRequest request, StreamObserver<ClusterConfUpdateResponse> caller) {
    caller.onError(
        Status.UNIMPLEMENTED
            .withDescription(
                "UpdateClusterConf changed one node's members past the log; use dengine.v1.Admin")
            .asRuntimeException());
  }

  @Override
  public void joinCluster(JoinRequest request, StreamObserver<JoinResponse> caller) {
    calls.change(caller, admin -> joinRequests.join(admin, request));
  }
}
