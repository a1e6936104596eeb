package dengine.grpc.service;

import static io.grpc.ServerInterceptors.intercept;

import dengine.api.Admin;
import dengine.api.Client;
import dengine.api.Lifecycle;
import dengine.engine.NodeStatus;
import dengine.engine.ReplicaStatus;
import dengine.grpc.auth.HttpCallers;
import dengine.grpc.call.EarlyHeadersInterceptor;
import dengine.grpc.call.RemoteAddressInterceptor;
import dengine.grpc.call.ServiceActivity;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.call.UnaryResponder;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.request.RequestPipelines;
import dengine.kv.access.AccessRules;
import dengine.kv.access.CallerAware;
import dengine.proto.client.RaftClientServiceGrpc;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// All gRPC services of a server except the peer protocol: the [MemberServices], and on top of one
/// [Client] the client service of the original d-engine, sessions and watches. [#on] registers them
/// with a transport.
///
/// Handlers run on the threads of the network and never block. [#close] lets calls under way finish
/// and refuses new ones. The client stays open: its owner closes it.
public final class ClientServices implements AutoCloseable {

  private final MemberServices members;
  private final SessionService sessions;
  private final KeyWatches watches;
  private final HttpCallers httpCallers;
  private final List<ServerServiceDefinition> forClients;

  /// Creates the services without registering them.
  ///
  /// @param client the engine's; its asynchronous form must not block
  public ClientServices(MemberServices members, Client client, ServiceOptions options) {
    this.members = members;
    MemberServices.Port port = members.port;
    RequestPipelines pipelines = new RequestPipelines(client, options, port.requests());
    UnaryResponder responder = new UnaryResponder(port.network(), port.memory());
    this.watches =
        new KeyWatches(
            port.maxCallsPerConnection(),
            port.memory().maxEventBytes(),
            port.network(),
            port.disconnect(),
            () -> isRepairing(members));
    port.requests().includeWatches(watches::count);
    this.sessions = new SessionService(pipelines, options, port);
    this.httpCallers = new HttpCallers(() -> rulesOf(client), port.passwords());
    if (client instanceof CallerAware engine) {
      engine.whenRulesChange(() -> sessions.rulesChanged(engine::rules));
    }
    var original = new RaftClientService(pipelines, options, responder, members.calls, watches);
    this.forClients =
        Stream.of(
                intercept(
                    RaftClientServiceGrpc.bindService(original), new EarlyHeadersInterceptor()),
                new WatchesService(pipelines, watches, port.identity()).bindService(),
                sessions.bindService())
            .map(one -> intercept(one, new RemoteAddressInterceptor()))
            .map(members.callers::guard)
            .toList();
  }

  /// Creates all services and registers them with a transport.
  public static ClientServices on(
      GrpcTransport transport,
      Client client,
      Admin admin,
      Lifecycle lifecycle,
      Supplier<NodeStatus> status,
      Supplier<ReplicaStatus> replicas,
      ServiceOptions options) {
    CallerAware users = client instanceof CallerAware engine ? engine : null;
    var member = new MemberServices.Member(admin, lifecycle, status, replicas, users);
    var services =
        new ClientServices(MemberServices.on(transport, member, options), client, options);
    services.forClients.forEach(transport.server()::registerDirect);
    return services;
  }

  /// All services, to be registered.
  public List<BindableService> services() {
    return Stream.concat(members.services.stream(), forClients.stream())
        .<BindableService>map(one -> () -> one)
        .toList();
  }

  /// Finds out who asks over HTTP.
  public HttpCallers httpCallers() {
    return httpCallers;
  }

  /// The requests served so far on this port, including those over etcd's protocol.
  public ServiceActivity activity() {
    return members.port.requests().activity();
  }

  /// Ends sessions once their commands under way are done, and all watches. New commands are
  /// refused.
  @Override
  public void close() {
    members.close();
    sessions.close();
    watches.close();
  }

  private static boolean isRepairing(MemberServices members) {
    ReplicaStatus status = members.member.replicas().get();
    return status
        .member(members.port.identity().nodeId())
        .filter(self -> self.state() == ReplicaStatus.State.REPAIRING)
        .isPresent();
  }

  private static AccessRules rulesOf(Client client) {
    return client instanceof CallerAware engine ? engine.rules() : AccessRules.NONE;
  }
}
