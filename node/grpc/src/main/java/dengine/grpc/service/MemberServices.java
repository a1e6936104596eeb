package dengine.grpc.service;

import static io.grpc.ServerInterceptors.intercept;

import dengine.api.Admin;
import dengine.api.InvalidRequestException;
import dengine.api.Lifecycle;
import dengine.engine.NodeStatus;
import dengine.engine.ReplicaStatus;
import dengine.engine.spi.MetaStore;
import dengine.grpc.admin.AdminCalls;
import dengine.grpc.admin.AdminService;
import dengine.grpc.admin.AuthService;
import dengine.grpc.admin.ClusterManagementService;
import dengine.grpc.admin.JoinRequests;
import dengine.grpc.admin.LifecycleService;
import dengine.grpc.auth.AuditedCall;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.auth.ConnectionTrust;
import dengine.grpc.auth.PasswordAuthenticator;
import dengine.grpc.call.RemoteAddressInterceptor;
import dengine.grpc.call.RequestCounter;
import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.call.WireError;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.MachineKind;
import dengine.kv.access.CallerAware;
import dengine.proto.cluster.ClusterManagementServiceGrpc;
import dengine.proto.v1.AdminGrpc;
import dengine.proto.v1.AuthGrpc;
import dengine.proto.v1.StatusResponse;
import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The gRPC services that every member offers, whatever its state machine: joining,
/// administration, lifecycle and health. They serve no keys, so they are all that a node without
/// remote clients registers.
public final class MemberServices implements AutoCloseable {

  /// The node behind the services.
  ///
  /// @param admin its calls may block
  /// @param status this node's view of itself; called on any thread
  /// @param replicas this node's view of the members' versions and states; called on any thread
  /// @param users the key-value store's users; null for a state machine that has none
  /// @param clusterIdentity 0 while the node knows none; called on any thread
  public record Member(
      Admin admin,
      Lifecycle lifecycle,
      Supplier<NodeStatus> status,
      Supplier<ReplicaStatus> replicas,
      @Nullable CallerAware users,
      LongSupplier clusterIdentity) {}

  /// What the services need from the port, which a simulation replaces.
  ///
  /// @param machine the name of the state machine; empty for the key-value store
  /// @param dial connects to another member at `host:port`
  /// @param statusParts fields of the status that the engine does not know, such as warnings
  /// @param maxRequestBytes the configured limit of one request, which clients are told
  /// @param network encodes responses
  /// @param pacing whether connections with large requests are currently held back
  /// @param disconnect closes the connection with this remote address
  public record Port(
      MetaStore.Identity identity,
      String machine,
      Function<String, ManagedChannel> dial,
      RequestCounter requests,
      Supplier<List<StatusResponse>> statusParts,
      ConnectionTrust trust,
      PasswordAuthenticator passwords,
      int maxRequestBytes,
      int maxCallsPerConnection,
      Executor network,
      RequestMemory memory,
      BooleanSupplier pacing,
      Consumer<SocketAddress> disconnect) {}

  final Port port;
  final Member member;
  final AdminCalls calls;
  final CallerInterceptor callers;
  final List<ServerServiceDefinition> services;
  private final LifecycleService lifecycle;

  /// Creates the services without registering them.
  public MemberServices(Port port, Member member, ServiceOptions options) {
    this.port = port;
    this.member = member;
    this.calls = new AdminCalls(member.admin(), options);
    this.lifecycle = new LifecycleService(member.lifecycle(), port.identity());
    var joins =
        new JoinRequests(
            port.identity(), port.machine(), () -> member.replicas().get().version(), port.dial());
    var cluster = new ClusterManagementService(member.lifecycle(), calls, joins);
    var operators =
        new AdminService(
            calls,
            port.machine(),
            member.status(),
            member.replicas(),
            member.clusterIdentity(),
            port.requests()::activity,
            lifecycle::drainChanged,
            port.statusParts());
    List<ServerServiceDefinition> all = new ArrayList<>();
    all.add(ClusterManagementServiceGrpc.bindService(cluster));
    all.add(AdminGrpc.bindService(operators));
    all.add(lifecycle.bindService());
    CallerAware users = member.users();
    if (users != null) {
      var auth = new AuthService(calls, users, port.passwords());
      all.add(intercept(AuthGrpc.bindService(auth), new RemoteAddressInterceptor()));
    }
    this.callers = new CallerInterceptor(users, port.trust());
    this.services = all.stream().map(one -> callers.guard(AuditedCall.around(one))).toList();
  }

  /// Creates the services and registers them with a transport.
  public static MemberServices on(GrpcTransport transport, Member member, ServiceOptions options) {
    Port port = portOf(transport);
    MemberServices created = new MemberServices(port, member, options);
    created.services.forEach(service -> transport.server().register(service, false));
    created.lifecycle.publishHealth(transport, member.admin()::isDraining);
    if (!port.machine().isEmpty()) {
      String why =
          "the cluster runs "
              + MachineKind.describe(port.machine())
              + ", which has no keys and no users; its port serves administration only";
      transport.server().rejectOtherCalls(WireError.of(new InvalidRequestException(why)));
    }
    return created;
  }

  /// Ends the streams of states and members. Other calls end at their deadline, or with the node.
  @Override
  public void close() {
    lifecycle.close();
    calls.close();
  }

  static Port portOf(GrpcTransport transport) {
    return new Port(
        transport.identity(),
        transport.options().machine().name(),
        transport::dial,
        transport.requestCounter(),
        transport::statusParts,
        transport.trust(),
        transport.passwords(),
        transport.options().maxMessageBytes(),
        transport.options().maxCallsPerConnection(),
        transport.executor(),
        transport.requestMemory(),
        transport.server()::isPacing,
        transport.server()::disconnect);
  }
}
