package dengine.grpc.service;

import static io.grpc.ServerInterceptors.intercept;

import dengine.api.Admin;
import dengine.api.Client;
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
import dengine.grpc.auth.HttpCallers;
import dengine.grpc.auth.PasswordAuthenticator;
import dengine.grpc.call.EarlyHeadersInterceptor;
import dengine.grpc.call.ParseErrorInterceptor;
import dengine.grpc.call.PartLimitMarshaller;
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
import dengine.proto.cluster.ClusterManagementServiceGrpc;
import dengine.proto.v1.AdminGrpc;
import dengine.proto.v1.AuthGrpc;
import dengine.tls.NodeTls;
import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// All gRPC services of a node except the peer protocol: the client and cluster services of the
/// original d-engine, sessions, watches, the lifecycle and the admin service, on top of one
/// [Client] and one [Admin]. [#on] registers them with a transport.
///
/// Handlers run on the threads of the network and never block. [#close] lets calls under way finish
/// and refuses new ones. The client stays open: its owner closes it.
public final class ClientServices implements AutoCloseable {

  private final SessionService sessions;
  private final AdminCalls calls;
  private final KeyWatches watches;
  private final HttpCallers httpCallers;
  private final LifecycleService lifecycleService;
  private final RequestCounter requests;
  private final List<ServerServiceDefinition> forMembers;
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
        identity,
        client,
        admin,
        lifecycle,
        status,
        replicas,
        options,
        maxRequestBytes,
        maxCallsPerConnection,
        network,
        dial,
        new RequestMemory(),
        new RequestCounter(),
        () -> false,
        connection -> {},
        List::of,
        PeerSecurity.of(NodeTls.OFF));
  }

  private ClientServices(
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
      Function<String, ManagedChannel> dial,
      RequestMemory memory,
      RequestCounter requests,
      BooleanSupplier pacing,
      Consumer<SocketAddress> disconnect,
      Supplier<List<String>> warnings,
      ConnectionTrust trust) {
    this.requests = requests;
    RequestPipelines pipelines = new RequestPipelines(client, options, requests);
    UnaryResponder responder = new UnaryResponder(network, memory);
    this.calls = new AdminCalls(admin, options);
    this.watches =
        new KeyWatches(maxCallsPerConnection, memory.maxEventBytes(), network, disconnect);
    requests.includeWatches(watches::count);
    this.lifecycleService = new LifecycleService(lifecycle, identity);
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
    PasswordAuthenticator signIns = new PasswordAuthenticator(System::nanoTime);
    this.httpCallers = new HttpCallers(() -> rulesOf(client), signIns);
    var joins = new JoinRequests(identity, () -> replicas.get().version(), dial);
    var cluster = new ClusterManagementService(pipelines, responder, calls, joins);
    var operators =
        new AdminService(
            calls, status, replicas, this::activity, lifecycleService::drained, warnings);
    List<ServerServiceDefinition> members = new ArrayList<>();
    members.add(ClusterManagementServiceGrpc.bindService(cluster));
    members.add(AdminGrpc.bindService(operators));
    members.add(lifecycleService.bindService());
    if (client instanceof CallerAware engine) {
      members.add(withOrigin(AuthGrpc.bindService(new AuthService(calls, engine, signIns))));
      engine.whenRulesChange(() -> sessions.rulesChanged(engine::rules));
    }
    this.forMembers =
        members.stream().map(one -> guard(AuditedCall.around(one), client, trust)).toList();
    var original = new RaftClientService(pipelines, options, responder, calls, watches);
    this.forClients =
        Stream.of(
                intercept(
                    RaftClientServiceGrpc.bindService(original), new EarlyHeadersInterceptor()),
                new WatchesService(pipelines, watches, identity).bindService(),
                sessions.bindService())
            .map(one -> guard(withOrigin(one), client, trust))
            .toList();
  }

  private static ServerServiceDefinition withOrigin(ServerServiceDefinition service) {
    return intercept(service, new RemoteAddressInterceptor());
  }

  /// Adds to a service of any protocol the checks of its callers and of their requests.
  ///
  /// @param client knows who may do what, if it is [CallerAware]
  /// @param trust whose connections these are
  public static ServerServiceDefinition guard(
      ServerServiceDefinition service, Client client, ConnectionTrust trust) {
    ServerServiceDefinition parsed =
        ParseErrorInterceptor.around(PartLimitMarshaller.around(service));
    return client instanceof CallerAware engine
        ? intercept(parsed, new CallerInterceptor(engine, trust))
        : parsed;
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
    ClientServices services =
        forMembers(transport, client, admin, lifecycle, status, replicas, options);
    services.forClients.forEach(transport.server()::registerDirect);
    return services;
  }

  /// Creates the services, and registers only those with which nodes join and operators manage the
  /// cluster: for an embedded member, whose data only its own process may use.
  public static ClientServices forMembers(
      GrpcTransport transport,
      Client client,
      Admin admin,
      Lifecycle lifecycle,
      Supplier<NodeStatus> status,
      Supplier<ReplicaStatus> replicas,
      ServiceOptions options) {
    ClientServices services =
        new ClientServices(
            transport.identity(),
            client,
            admin,
            lifecycle,
            status,
            replicas,
            options,
            transport.maxMessageBytes(),
            transport.maxCallsPerConnection(),
            transport.executor(),
            transport::dial,
            transport.requestMemory(),
            transport.requestCounter(),
            transport.server()::isPacing,
            transport.server()::disconnect,
            transport::warnings,
            transport.trust());
    services.forMembers.forEach(service -> transport.server().register(service, false));
    services.lifecycleService.publishHealth(transport);
    return services;
  }

  /// All services, to be registered.
  public List<BindableService> services() {
    return Stream.concat(forMembers.stream(), forClients.stream())
        .<BindableService>map(one -> () -> one)
        .toList();
  }

  /// Finds out who asks over HTTP.
  public HttpCallers httpCallers() {
    return httpCallers;
  }

  /// The requests served so far on this port, including those over etcd's protocol.
  public ServiceActivity activity() {
    return requests.activity();
  }

  /// Ends sessions once their commands under way are done, and all watches. New commands are
  /// refused.
  @Override
  public void close() {
    lifecycleService.close();
    sessions.close();
    calls.close();
    watches.close();
  }

  private static AccessRules rulesOf(Client client) {
    return client instanceof CallerAware engine ? engine.rules() : AccessRules.NONE;
  }
}
