package dengine.grpc.service;

import static io.grpc.ServerInterceptors.intercept;

import dengine.api.Admin;
import dengine.api.Client;
import dengine.api.Lifecycle;
import dengine.engine.NodeStatus;
import dengine.engine.ReplicaStatus;
import dengine.engine.spi.MetaStore;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.auth.ConnectionTrust;
import dengine.grpc.auth.HttpCallers;
import dengine.grpc.call.EarlyHeadersInterceptor;
import dengine.grpc.call.RemoteAddressInterceptor;
import dengine.grpc.call.RequestCounter;
import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.ServiceActivity;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.call.UnaryResponder;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.PeerSecurity;
import dengine.grpc.request.RequestPipelines;
import dengine.kv.access.AccessRules;
import dengine.kv.access.CallerAware;
import dengine.proto.client.RaftClientServiceGrpc;
import dengine.tls.NodeTls;
import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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

  /// @param identity the node's cluster and id
  /// @param client the engine's; its asynchronous form must not block
  /// @param admin the engine's; its calls may block
  /// @param lifecycle the engine's
  /// @param status this node's view of itself; called on any thread
  /// @param replicas this node's view of the members' versions and states; called on any thread
  /// @param maxRequestBytes most bytes of one request, as the server was configured; clients learn
  ///     it
  /// @param maxCallsPerConnection most concurrent calls of one connection
  /// @param network executor that encodes responses: [GrpcTransport#executor]
  /// @param dial connects to another member at `host:port`
  public ClientServices(
      MetaStore.Identity identity,
      Client client,
      Admin admin,
      Lifecycle lifecycle,
      Supplier<NodeStatus> status,
      Supplier<ReplicaStatus> replicas,
      ServiceOptions options,
      int maxRequestBytes,
      int maxCallsPerConnection,
      Executor network,
      Function<String, ManagedChannel> dial) {
    this(
        new MemberServices(
            new MemberServices.Port(
                identity, "", dial, new RequestCounter(), List::of, PeerSecurity.of(NodeTls.OFF)),
            new MemberServices.Member(admin, lifecycle, status, replicas, usersOf(client)),
            options),
        client,
        options,
        maxRequestBytes,
        maxCallsPerConnection,
        network,
        new RequestMemory(),
        () -> false,
        connection -> {});
  }

  private ClientServices(
      MemberServices members,
      Client client,
      ServiceOptions options,
      int maxRequestBytes,
      int maxCallsPerConnection,
      Executor network,
      RequestMemory memory,
      BooleanSupplier pacing,
      Consumer<SocketAddress> disconnect) {
    this.members = members;
    MetaStore.Identity identity = members.port.identity();
    RequestPipelines pipelines = new RequestPipelines(client, options, members.port.requests());
    UnaryResponder responder = new UnaryResponder(network, memory);
    this.watches =
        new KeyWatches(maxCallsPerConnection, memory.maxEventBytes(), network, disconnect);
    members.port.requests().includeWatches(watches::count);
    this.sessions =
        new SessionService(
            pipelines,
            new SessionCommands(options),
            identity,
            options,
            maxRequestBytes,
            network,
            memory,
            pacing);
    this.httpCallers = new HttpCallers(() -> rulesOf(client), members.passwords);
    if (client instanceof CallerAware engine) {
      engine.whenRulesChange(() -> sessions.rulesChanged(engine::rules));
    }
    var original = new RaftClientService(pipelines, options, responder, members.calls, watches);
    this.forClients =
        Stream.of(
                intercept(
                    RaftClientServiceGrpc.bindService(original), new EarlyHeadersInterceptor()),
                new WatchesService(pipelines, watches, identity).bindService(),
                sessions.bindService())
            .map(one -> intercept(one, new RemoteAddressInterceptor()))
            .map(one -> guard(one, client, members.port.trust()))
            .toList();
  }

  /// Adds to a service of any protocol the checks of its callers and of their requests.
  ///
  /// @param client knows who may do what, if it is [CallerAware]
  /// @param trust whose connections these are
  public static ServerServiceDefinition guard(
      ServerServiceDefinition service, Client client, ConnectionTrust trust) {
    return new CallerInterceptor(usersOf(client), trust).guard(service);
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
    var member = new MemberServices.Member(admin, lifecycle, status, replicas, usersOf(client));
    ClientServices services =
        new ClientServices(
            MemberServices.on(transport, member, options),
            client,
            options,
            transport.maxMessageBytes(),
            transport.maxCallsPerConnection(),
            transport.executor(),
            transport.requestMemory(),
            transport.server()::isPacing,
            transport.server()::disconnect);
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

  private static @Nullable CallerAware usersOf(Client client) {
    return client instanceof CallerAware engine ? engine : null;
  }

  private static AccessRules rulesOf(Client client) {
    return client instanceof CallerAware engine ? engine.rules() : AccessRules.NONE;
  }
}
