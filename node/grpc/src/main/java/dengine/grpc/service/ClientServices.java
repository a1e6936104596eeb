package dengine.grpc.service;

import static io.grpc.ServerInterceptors.intercept;

import dengine.engine.ReplicaStatus;
import dengine.grpc.call.EarlyHeadersInterceptor;
import dengine.grpc.call.RemoteAddressInterceptor;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.call.UnaryResponder;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.request.RequestPipelines;
import dengine.kv.access.CallerAware;
import dengine.kv.request.RequestService;
import dengine.proto.client.RaftClientServiceGrpc;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// All gRPC services of a server except the peer protocol: the [MemberServices], and on top of one
/// [RequestService] the client service of the original d-engine, sessions and watches. [#on]
/// registers them with a transport.
///
/// Handlers run on the threads of the network and never block. [#close] lets in-flight calls finish
/// and rejects new ones.
public final class ClientServices implements AutoCloseable {

  private final MemberServices members;
  private final SessionService sessions;
  private final KeyWatches watches;
  private final List<ReplicatedService> hosted;
  private final List<ServerServiceDefinition> forClients;

  /// Creates the services without registering them.
  public ClientServices(
      MemberServices members,
      RequestService requests,
      List<ReplicatedService> hosted,
      ServiceOptions options) {
    this.members = members;
    this.hosted = hosted;
    MemberServices.Port port = members.port;
    RequestPipelines pipelines = new RequestPipelines(requests, options, port.requests());
    UnaryResponder responder = new UnaryResponder(port.network(), port.memory());
    this.watches =
        new KeyWatches(
            port.maxCallsPerConnection(),
            port.memory().maxEventBytes(),
            port.network(),
            port.disconnect(),
            () -> isRepairing(members));
    port.requests().includeWatches(watches::count);
    CallerAware users = members.member.users();
    hosted.forEach(ReplicatedService::open);
    ReplicatedServiceCalls calls =
        hosted.isEmpty()
            ? null
            : new ReplicatedServiceCalls(
                new ServiceRouter(hosted, new ServicePermissions(users)),
                options,
                port.identity().clusterId(),
                members.member.clusterIdentity());
    this.sessions = new SessionService(pipelines, new SessionCommands(options, calls), members);
    if (users != null) {
      users.whenRulesChange(() -> sessions.rulesChanged(users::rules));
    }
    var original = new RaftClientService(pipelines, options, responder, members.calls, watches);
    this.forClients =
        Stream.of(
                intercept(
                    RaftClientServiceGrpc.bindService(original), new EarlyHeadersInterceptor()),
                new WatchesService(pipelines, watches, members).bindService(),
                sessions.bindService(),
                calls == null
                    ? null
                    : new ReplicatedServiceRpcs(pipelines, calls, port).bindWithTraces())
            .filter(Objects::nonNull)
            .map(one -> intercept(one, new RemoteAddressInterceptor()))
            .map(members.callers::guard)
            .toList();
  }

  /// Creates all services and registers them with a transport.
  public static ClientServices on(
      GrpcTransport transport,
      RequestService requests,
      List<ReplicatedService> hosted,
      MemberServices.Member member,
      ServiceOptions options) {
    var services =
        new ClientServices(
            MemberServices.on(transport, member, options), requests, hosted, options);
    services.forClients.forEach(transport.server()::registerDirect);
    return services;
  }

  /// All services, to be registered.
  public List<BindableService> services() {
    return Stream.concat(members.services.stream(), forClients.stream())
        .<BindableService>map(one -> () -> one)
        .toList();
  }

  /// Ends sessions once their in-flight commands are done, and all watches. New commands are
  /// rejected.
  @Override
  public void close() {
    members.close();
    sessions.close();
    watches.close();
    hosted.forEach(ReplicatedService::close);
  }

  private static boolean isRepairing(MemberServices members) {
    ReplicaStatus status = members.member.replicas().get();
    return status
        .member(members.port.identity().nodeId())
        .filter(self -> self.state() == ReplicaStatus.State.REPAIRING)
        .isPresent();
  }
}
