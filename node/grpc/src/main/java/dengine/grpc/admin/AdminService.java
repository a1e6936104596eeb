package dengine.grpc.admin;

import dengine.api.Admin;
import dengine.api.ClusterUnavailableException;
import dengine.api.InvalidRequestException;
import dengine.api.NewMember;
import dengine.engine.Configuration;
import dengine.engine.NodeStatus;
import dengine.engine.ReplicaStatus;
import dengine.grpc.call.ServiceActivity;
import dengine.proto.v1.AddMember;
import dengine.proto.v1.AdminGrpc;
import dengine.proto.v1.ChangeMembersRequest;
import dengine.proto.v1.ChangeMembersResponse;
import dengine.proto.v1.CreateSnapshotRequest;
import dengine.proto.v1.DrainRequest;
import dengine.proto.v1.DrainResponse;
import dengine.proto.v1.ListMembersRequest;
import dengine.proto.v1.Membership;
import dengine.proto.v1.ReadIndexRequest;
import dengine.proto.v1.ReadIndexResponse;
import dengine.proto.v1.SaveSnapshotRequest;
import dengine.proto.v1.SaveSnapshotResponse;
import dengine.proto.v1.SnapshotInfo;
import dengine.proto.v1.StatusRequest;
import dengine.proto.v1.StatusResponse;
import dengine.proto.v1.TransferLeadershipRequest;
import dengine.proto.v1.TransferLeadershipResponse;
import dengine.proto.v1.UpgradeRequest;
import dengine.proto.v1.UpgradeResponse;
import dengine.proto.v1.WatchMembersRequest;
import dengine.raft.RoleChange;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// The service `dengine.v1.Admin`: reports how this node sees itself and its peers, and carries out
/// what operators ask for.
///
/// @param machine the name of the state machine; empty for the key-value store
/// @param activity requests served so far
/// @param drained runs after the node was taken out of service, or back into it
/// @param statusParts fields of the status that the engine does not know, such as warnings
public record AdminService(
    AdminCalls calls,
    String machine,
    Supplier<NodeStatus> status,
    Supplier<ReplicaStatus> replicas,
    LongSupplier clusterIdentity,
    Supplier<ServiceActivity> activity,
    Runnable drained,
    Supplier<List<StatusResponse>> statusParts)
    implements AdminGrpc.AsyncService {

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> caller) {
    calls.read(caller, unused -> response(now()));
  }

  private NodeStatus now() {
    try {
      return status.get();
    } catch (RuntimeException stopped) {
      throw new ClusterUnavailableException(String.valueOf(stopped.getMessage()), stopped);
    }
  }

  @Override
  public void listMembers(ListMembersRequest request, StreamObserver<Membership> caller) {
    calls.read(caller, admin -> AdminMessages.membership(admin.listMembers()));
  }

  @Override
  public void watchMembers(WatchMembersRequest request, StreamObserver<Membership> caller) {
    calls.watch(caller, AdminMessages::membership);
  }

  @Override
  public void changeMembers(
      ChangeMembersRequest request, StreamObserver<ChangeMembersResponse> caller) {
    calls.change(
        caller,
        admin -> ChangeMembersResponse.newBuilder().setIndex(change(admin, request)).build());
  }

  private static long change(Admin admin, ChangeMembersRequest request) {
    return switch (request.getChangeCase()) {
      case ADD -> {
        AddMember add = request.getAdd();
        yield admin.add(
            new NewMember(
                add.getId(),
                add.getAddress(),
                add.getReadOnly(),
                add.getIncarnation(),
                add.getReplaces()));
      }
      case PROMOTE -> admin.promote(request.getPromote().getIdsList());
      case DEMOTE -> admin.demote(request.getDemote().getId());
      case REMOVE -> admin.remove(request.getRemove().getIdsList());
      case READDRESS ->
          admin.readdress(request.getReaddress().getId(), request.getReaddress().getAddress());
      case CHANGE_NOT_SET ->
          throw new InvalidRequestException(
              "change", "absent", "add, promote, demote, remove or readdress");
    };
  }

  @Override
  public void transferLeadership(
      TransferLeadershipRequest request, StreamObserver<TransferLeadershipResponse> caller) {
    calls.change(
        caller,
        admin -> {
          admin.transferLeadership(request.getTo());
          return TransferLeadershipResponse.getDefaultInstance();
        });
  }

  @Override
  public void drain(DrainRequest request, StreamObserver<DrainResponse> caller) {
    calls.change(
        caller,
        admin -> {
          boolean persist = request.getPersist() && !request.getEnd();
          if (persist) {
            admin.drainPersistently();
          } else {
            admin.drain(!request.getEnd());
          }
          drained.run();
          return DrainResponse.newBuilder().setPersisted(persist).build();
        });
  }

  @Override
  public void upgrade(UpgradeRequest request, StreamObserver<UpgradeResponse> caller) {
    calls.change(
        caller, admin -> UpgradeResponse.newBuilder().setClusterVersion(admin.upgrade()).build());
  }

  @Override
  public void readIndex(ReadIndexRequest request, StreamObserver<ReadIndexResponse> caller) {
    // It waits for a majority, so it must not use up the permits that status calls need.
    calls.change(
        caller,
        admin -> {
          if (!(admin instanceof ReadIndexSource source)) {
            throw Status.UNIMPLEMENTED.asRuntimeException();
          }
          return ReadIndexResponse.newBuilder().setIndex(source.readIndex()).build();
        });
  }

  @Override
  public void createSnapshot(CreateSnapshotRequest request, StreamObserver<SnapshotInfo> caller) {
    calls.snapshot(caller, AdminMessages::snapshot);
  }

  @Override
  public void saveSnapshot(
      SaveSnapshotRequest request, StreamObserver<SaveSnapshotResponse> caller) {
    calls.save(caller);
  }

  private StatusResponse response(NodeStatus node) {
    ServiceActivity served = activity.get();
    StatusResponse.Builder response =
        StatusResponse.newBuilder()
            .setId(node.id())
            .setClusterId(node.clusterId())
            .setClusterIdentity(clusterIdentity.getAsLong())
            .setStateMachine(machine)
            .setRole(role(node.role()))
            .setTerm(node.term())
            .setLeaderId(node.leader())
            .setLastIndex(node.lastIndex())
            .setCommitIndex(node.commitIndex())
            .setAppliedIndex(node.appliedIndex())
            .setStanding(standing(node))
            .setFirstIndex(node.history().firstIndex())
            .setCalls(node.load().calls())
            .setWatches(served.watches())
            .setRequests(served.requests())
            .setDraining(calls.isDraining())
            .setReplicas(ReplicaMessages.encode(replicas.get()))
            .setDataBytes(node.capacity().usedBytes())
            .setDataLimitBytes(node.capacity().isLimited() ? node.capacity().limitBytes() : 0);
    statusParts.get().forEach(response::mergeFrom);
    node.history()
        .snapshot()
        .ifPresent(
            kept ->
                response.setSnapshot(
                    StatusResponse.KeptSnapshot.newBuilder()
                        .setIndex(kept.position().index())
                        .setBytes(kept.bytes())
                        .setAgeMs(kept.ageMillis())));
    for (NodeStatus.Peer peer : node.peers()) {
      response.addPeers(
          StatusResponse.Peer.newBuilder()
              .setId(peer.id())
              .setMatchIndex(peer.matchIndex())
              .setLag(Math.max(0, node.lastIndex() - peer.matchIndex()))
              .setLastContactMs(peer.lastContactMillis()));
    }
    return response.build();
  }

  private static StatusResponse.Standing standing(NodeStatus node) {
    Configuration known = node.configuration();
    if (node.removed()) {
      return StatusResponse.Standing.STANDING_REMOVED;
    }
    if (known.membership().equals(dengine.raft.Membership.NONE)) {
      return StatusResponse.Standing.STANDING_JOINING;
    }
    return known.isYetToBeFounded()
        ? StatusResponse.Standing.STANDING_FOUNDING
        : StatusResponse.Standing.STANDING_MEMBER;
  }

  private static StatusResponse.Role role(RoleChange.Kind role) {
    return switch (role) {
      case FOLLOWER -> StatusResponse.Role.ROLE_FOLLOWER;
      case PRE_CANDIDATE -> StatusResponse.Role.ROLE_PRE_CANDIDATE;
      case CANDIDATE -> StatusResponse.Role.ROLE_CANDIDATE;
      case LEADER -> StatusResponse.Role.ROLE_LEADER;
      case LEARNER -> StatusResponse.Role.ROLE_LEARNER;
    };
  }
}
