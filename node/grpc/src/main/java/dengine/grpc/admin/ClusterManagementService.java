package dengine.grpc.admin;

import dengine.api.ClusterUnavailableException;
import dengine.api.InvalidRequestException;
import dengine.api.Leader;
import dengine.api.Lifecycle;
import dengine.api.NodeState;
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

/// A wire-compatible implementation of the original d-engine's cluster service. Every node serves
/// it, including learners.
public record ClusterManagementService(
    Lifecycle lifecycle, AdminCalls calls, JoinRequests joinRequests)
    implements ClusterManagementServiceGrpc.AsyncService {

  @Override
  public void getClusterMetadata(
      MetadataRequest request, StreamObserver<ClusterMembership> caller) {
    calls.read(caller, admin -> AdminMessages.metadata(admin.listMembers()));
  }

  @Override
  public void discoverLeader(
      LeaderDiscoveryRequest request, StreamObserver<LeaderDiscoveryResponse> caller) {
    calls.read(caller, unused -> discovered(leader(request)));
  }

  /// The leader, once this node has applied an entry of its term.
  private Leader leader(LeaderDiscoveryRequest request) {
    if (request.getNodeId() == 0) {
      throw new InvalidRequestException("node_id", 0, "1 or more");
    }
    NodeState now = lifecycle.state();
    return now.leader()
        .filter(unused -> now.firstCommit().isPresent())
        .orElseThrow(() -> new ClusterUnavailableException("no leader is currently known"));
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
                "UpdateClusterConf is not supported because it bypasses the log; use"
                    + " dengine.v1.Admin")
            .asRuntimeException());
  }

  @Override
  public void joinCluster(JoinRequest request, StreamObserver<JoinResponse> caller) {
    calls.change(caller, admin -> joinRequests.join(admin, request));
  }
}
