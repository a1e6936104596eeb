package dengine.etcd.json;

import com.google.protobuf.Message;
import dengine.proto.etcd.AuthGrpc;
import dengine.proto.etcd.ClusterGrpc;
import dengine.proto.etcd.ElectionGrpc;
import dengine.proto.etcd.KVGrpc;
import dengine.proto.etcd.LeaseGrpc;
import dengine.proto.etcd.LockGrpc;
import dengine.proto.etcd.MaintenanceGrpc;
import dengine.proto.etcd.WatchGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Maps the paths of etcd's JSON gateway to gRPC methods.
public final class JsonRoutes {

  private static final String PREFIX = "/v3/";

  /// Paths and methods, as etcd publishes them.
  private static final String TABLE =
      """
          kv/range etcdserverpb.KV/Range
          kv/put etcdserverpb.KV/Put
          kv/deleterange etcdserverpb.KV/DeleteRange
          kv/txn etcdserverpb.KV/Txn
          kv/compaction etcdserverpb.KV/Compact
          watch etcdserverpb.Watch/Watch
          lease/grant etcdserverpb.Lease/LeaseGrant
          lease/revoke etcdserverpb.Lease/LeaseRevoke
          kv/lease/revoke etcdserverpb.Lease/LeaseRevoke
          lease/keepalive etcdserverpb.Lease/LeaseKeepAlive
          lease/timetolive etcdserverpb.Lease/LeaseTimeToLive
          kv/lease/timetolive etcdserverpb.Lease/LeaseTimeToLive
          lease/leases etcdserverpb.Lease/LeaseLeases
          kv/lease/leases etcdserverpb.Lease/LeaseLeases
          cluster/member/add etcdserverpb.Cluster/MemberAdd
          cluster/member/remove etcdserverpb.Cluster/MemberRemove
          cluster/member/update etcdserverpb.Cluster/MemberUpdate
          cluster/member/list etcdserverpb.Cluster/MemberList
          cluster/member/promote etcdserverpb.Cluster/MemberPromote
          maintenance/alarm etcdserverpb.Maintenance/Alarm
          maintenance/status etcdserverpb.Maintenance/Status
          maintenance/defragment etcdserverpb.Maintenance/Defragment
          maintenance/hash etcdserverpb.Maintenance/Hash
          maintenance/hashkv etcdserverpb.Maintenance/HashKV
          maintenance/snapshot etcdserverpb.Maintenance/Snapshot
          maintenance/transfer-leadership etcdserverpb.Maintenance/MoveLeader
          maintenance/downgrade etcdserverpb.Maintenance/Downgrade
          auth/enable etcdserverpb.Auth/AuthEnable
          auth/disable etcdserverpb.Auth/AuthDisable
          auth/status etcdserverpb.Auth/AuthStatus
          auth/authenticate etcdserverpb.Auth/Authenticate
          auth/user/add etcdserverpb.Auth/UserAdd
          auth/user/get etcdserverpb.Auth/UserGet
          auth/user/list etcdserverpb.Auth/UserList
          auth/user/delete etcdserverpb.Auth/UserDelete
          auth/user/changepw etcdserverpb.Auth/UserChangePassword
          auth/user/grant etcdserverpb.Auth/UserGrantRole
          auth/user/revoke etcdserverpb.Auth/UserRevokeRole
          auth/role/add etcdserverpb.Auth/RoleAdd
          auth/role/get etcdserverpb.Auth/RoleGet
          auth/role/list etcdserverpb.Auth/RoleList
          auth/role/delete etcdserverpb.Auth/RoleDelete
          auth/role/grant etcdserverpb.Auth/RoleGrantPermission
          auth/role/revoke etcdserverpb.Auth/RoleRevokePermission
          lock/lock v3lockpb.Lock/Lock
          lock/unlock v3lockpb.Lock/Unlock
          election/campaign v3electionpb.Election/Campaign
          election/proclaim v3electionpb.Election/Proclaim
          election/leader v3electionpb.Election/Leader
          election/observe v3electionpb.Election/Observe
          election/resign v3electionpb.Election/Resign
      """;

  public static final List<ServiceDescriptor> SERVICES =
      List.of(
          KVGrpc.getServiceDescriptor(),
          WatchGrpc.getServiceDescriptor(),
          LeaseGrpc.getServiceDescriptor(),
          LockGrpc.getServiceDescriptor(),
          ElectionGrpc.getServiceDescriptor(),
          ClusterGrpc.getServiceDescriptor(),
          MaintenanceGrpc.getServiceDescriptor(),
          AuthGrpc.getServiceDescriptor());

  /// A method, with its messages as protobuf knows them.
  record Route(ServerMethodDefinition<?, ?> method, Message request, Message response) {

    /// Whether it may have any number of responses.
    boolean isStream() {
      return !method.getMethodDescriptor().getType().serverSendsOneMessage();
    }
  }

  private final Map<String, Route> routes = new HashMap<>();

  public JsonRoutes(List<ServerServiceDefinition> services) {
    Map<String, ServerMethodDefinition<?, ?>> served = new HashMap<>();
    for (ServerServiceDefinition service : services) {
      service
          .getMethods()
          .forEach(one -> served.put(one.getMethodDescriptor().getFullMethodName(), one));
    }
    Map<String, MethodDescriptor<?, ?>> known = new HashMap<>();
    SERVICES.forEach(
        service -> service.getMethods().forEach(one -> known.put(one.getFullMethodName(), one)));
    for (String line : TABLE.lines().map(String::strip).toList()) {
      String[] parts = line.split(" ", -1);
      MethodDescriptor<?, ?> method = known.get(parts[1]);
      ServerMethodDefinition<?, ?> definition = served.get(parts[1]);
      if (method == null || definition == null) {
        throw new IllegalStateException("there is no method " + parts[1]);
      }
      routes.put(
          PREFIX + parts[0],
          new Route(
              definition,
              prototype(method.getRequestMarshaller()),
              prototype(method.getResponseMarshaller())));
    }
  }

  private static Message prototype(MethodDescriptor.Marshaller<?> marshaller) {
    if (marshaller instanceof PrototypeMarshaller<?> known
        && known.getMessagePrototype() instanceof Message message) {
      return message;
    }
    throw new IllegalStateException("not a protobuf method: " + marshaller);
  }

  /// The method for a path; those of earlier releases of etcd begin with `/v3beta/` or
  /// `/v3alpha/`.
  Optional<Route> find(String path) {
    return Optional.ofNullable(
        routes.get(path.replace("/v3beta/", PREFIX).replace("/v3alpha/", PREFIX)));
  }
}
