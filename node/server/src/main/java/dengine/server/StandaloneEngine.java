package dengine.server;

import dengine.api.ClusterUnavailableException;
import dengine.api.EngineStoppedException;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.embedded.EngineMetrics;
import dengine.embedded.LossReport;
import dengine.engine.spi.StorageException;
import dengine.etcd.EtcdServices;
import dengine.grpc.admin.MemberStatuses;
import dengine.grpc.auth.HttpCallers;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.PeerSecurity;
import dengine.grpc.peer.TransportOptions;
import dengine.grpc.service.ClientServices;
import dengine.grpc.service.MemberServices;
import dengine.raft.Membership;
import dengine.server.backup.ScheduledBackups;
import dengine.server.config.ServerConfig;
import dengine.server.config.StateMachineKind;
import dengine.server.http.HttpEndpoints;
import dengine.server.http.HttpReply;
import dengine.server.page.ClusterPage;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// A node that runs as a server: it listens for peers and clients at one address.
///
/// ```java
/// StandaloneEngine.run(ServerConfig.load(Path.of("dengine.toml")));
/// ```
///
/// The server neither exits the process nor keeps it running: the caller must wait for it, see
/// [#run]. A server that is leaked without [#close] logs a warning and keeps running.
public final class StandaloneEngine implements AutoCloseable {

  private static final System.Logger LOG = System.getLogger(StandaloneEngine.class.getName());

  private final ServerConfig config;
  private final EmbeddedEngine engine;
  private final ClientServices services;
  private final EtcdServices etcd;
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final EngineMetrics metrics;
  private final ClusterReporter reporter;
  private final ScheduledBackups backups;
  private final BackgroundTasks background = new BackgroundTasks();
  private final @Nullable HttpEndpoints http;
  private final MemberStatuses statuses;
  private final String address;
  private final LossReport loss;
  private final AtomicBoolean closing = new AtomicBoolean();

  private StandaloneEngine(
      ServerConfig config,
      GrpcTransport transport,
      EmbeddedEngine engine,
      @Nullable HttpEndpoints http) {
    this.config = config;
    this.engine = engine;
    this.services =
        ClientServices.on(
            transport,
            engine.requests(),
            new MemberServices.Member(
                engine.admin(),
                engine.lifecycle(),
                engine::status,
                engine.node()::replicas,
                engine.client()),
            serviceOptions(config));
    this.etcd = EtcdServices.on(transport, engine, serviceOptions(config));
    this.metrics = new EngineMetrics(engine);
    metrics.bindTo(registry);
    Tags node = Tags.of("node", String.valueOf(engine.nodeId()));
    new ServerMetrics(node, services).bindTo(registry);
    var latency = new RequestLatency(registry, node, engine.node(), config.slowRequestThreshold());
    transport.requestCounter().onCompletion(latency);
    this.reporter = new ClusterReporter(engine);
    this.http = http;
    this.backups = new ScheduledBackups(engine, config);
    backups.bindTo(registry, node);
    transport.addToStatus(backups::status);
    this.statuses = new MemberStatuses(transport::dial);
    this.address = transport.address();
    this.loss = LossReport.of("server", engine.nodeId(), StandaloneEngine.class);
    if (http == null) {
      // With HTTP there is more to release: the probes still report why the node has stopped.
      LossReport ended = loss;
      var _ = engine.terminated().whenComplete((_, _) -> ended.ended());
    }
    loss.watch(this);
  }

  /// The same as [EngineConfig#from]. An application that keeps its settings in a server's file
  /// needs neither: see [EmbeddedEngine#startWith].
  public static EngineConfig engineConfig(ServerConfig config) {
    return EngineConfig.from(config);
  }

  /// Starts a node and returns once it is listening. [EmbeddedEngine#waitReady] waits until it is
  /// ready.
  ///
  /// @throws StorageException if the data directory cannot be used
  /// @throws UncheckedIOException if the node cannot listen on its address
  /// @throws ClusterUnavailableException if the node is joining a cluster and no member accepted it
  ///     in time
  /// @throws EngineStoppedException if the node stops itself before it has started
  public static StandaloneEngine start(ServerConfig config) {
    config.warnings().forEach(warning -> LOG.log(System.Logger.Level.WARNING, warning));
    PeerSecurity security = PeerSecurity.of(config.tls());
    HttpEndpoints http = null;
    try {
      if (config.httpAddress().isPresent()) {
        http =
            HttpEndpoints.listen(config.httpAddress().get(), security.certificates().orElse(null));
        HealthProbes.serveWhileStarting(http);
      }
      return start(config, security, http);
    } catch (RuntimeException | Error failure) {
      if (http != null) {
        http.close();
      }
      security.close();
      throw failure;
    }
  }

  private static StandaloneEngine start(
      ServerConfig config, PeerSecurity security, @Nullable HttpEndpoints http) {
    GrpcTransport transport = listen(config, security);
    transport.addConfigWarnings(config.warnings());
    transport.expectCalls();
    transport.server().expectServices(true); // a node that joins may take long to start
    // The engine owns the transport from here on, and closes it if it cannot start.
    EmbeddedEngine engine = EmbeddedEngine.builder(config).transport(transport).start();
    StandaloneEngine server = null;
    try {
      server = new StandaloneEngine(config, transport, engine, http);
      server.serveHttp(transport);
      server.logStart(transport); // scripts wait for this line and then use the HTTP port
      server.startReporting(transport);
      return server;
    } catch (RuntimeException failure) {
      // A node that stops itself closes the transport, and the failure that follows hides why.
      Optional<Throwable> cause = engine.node().condition().cause();
      if (server == null) {
        engine.close();
      } else {
        server.close();
      }
      throw cause.isEmpty()
          ? failure
          : new EngineStoppedException(
              "the node stopped itself: " + cause.get().getMessage(), cause.get());
    }
  }

  private void logStart(GrpcTransport transport) {
    LOG.log(
        System.Logger.Level.INFO,
        "event=started node={0} cluster={1} listen={2} members={3} data={4} persistence={5}"
            + " http={6} data_limit={7}",
        String.valueOf(config.nodeId()),
        Long.toHexString(engine.node().identity().clusterId()),
        transport.address(),
        engine.node().membership().membership().equals(Membership.NONE)
            ? ServerConfig.text(config.members())
            : ClusterReporter.text(engine.admin().listMembers()),
        config.dataDir().toAbsolutePath().normalize(),
        config.strategy(),
        httpAddress().orElse("none"),
        String.valueOf(engine.node().capacity().limitBytes()));
    for (String warning : transport.warnings()) {
      LOG.log(System.Logger.Level.WARNING, "event=security-warning detail=\"{0}\"", warning);
    }
  }

  /// Neither reports nor HTTP routes may reference this object: it would never become
  /// unreachable, and [LossReport] could not notice that the application lost it.
  private void startReporting(GrpcTransport transport) {
    reporter.start(background);
    backups.start();
    background.start("dengine-fullness", new QuotaWarner(engine.nodeId(), engine.node()::capacity));
    MemberMoves moves = new MemberMoves(engine, transport, config.members());
    if (moves.isNeeded()) {
      background.start("dengine-moves", moves);
    }
    config
        .administratorFile()
        .ifPresent(file -> background.start("dengine-reset", new AdministratorReset(engine, file)));
  }

  private void serveHttp(GrpcTransport transport) {
    if (http != null) {
      new HealthProbes(engine).register(http);
      EngineMetrics counted = metrics;
      PrometheusMeterRegistry scraped = registry;
      HttpCallers callers = services.httpCallers();
      http.serve(
          "/metrics",
          query ->
              callers
                  .metricsRejection(query.authorization(), query.client().getHostAddress())
                  .map(why -> HttpReply.text(401, why + "\n"))
                  .orElseGet(() -> HttpReply.text(200, scrape(counted, scraped))));
      new ClusterPage(
              engine, callers, statuses, services::activity, config.tls().clientCertificates())
          .register(http);
    }
    // Last, so that a client whose HTTP request has waited finds the metrics and probes ready.
    transport.server().expectServices(false);
  }

  /// Runs a node until the process gets SIGTERM or SIGINT, or the node stops because of an error.
  /// After a signal, everything is finished, synced and released when this returns.
  ///
  /// @throws EngineStoppedException if the node stopped because it could no longer keep its
  ///     guarantees
  public static void run(ServerConfig config) {
    try (StandaloneEngine server = start(config)) {
      Thread closing = new Thread(server::close, "dengine-shutdown");
      Runtime.getRuntime().addShutdownHook(closing);
      server.awaitTermination();
    }
  }

  /// Waits until the node has stopped.
  ///
  /// @throws EngineStoppedException if it stopped because of an error
  public void awaitTermination() {
    try {
      engine.terminated().join();
    } catch (CompletionException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      String why = "node " + config.nodeId() + " stopped: " + cause.getMessage();
      throw new EngineStoppedException(why, cause);
    }
  }

  /// The engine that this server runs.
  public EmbeddedEngine engine() {
    return engine;
  }

  /// The address for clients on this machine: the configured host with the actual port.
  public String address() {
    return address;
  }

  /// The HTTP address for health and metrics, if one is configured: the configured host with the
  /// actual port.
  public Optional<String> httpAddress() {
    return Optional.ofNullable(http).map(HttpEndpoints::address);
  }

  /// The metrics of the node and its process.
  public MeterRegistry metrics() {
    return registry;
  }

  /// All metrics in Prometheus' text format.
  public String scrapeMetrics() {
    return scrape(metrics, registry);
  }

  private static String scrape(EngineMetrics metrics, PrometheusMeterRegistry registry) {
    metrics.refresh();
    return registry.scrape();
  }

  /// Completes when the node has stopped: normally after [#close], exceptionally after an error.
  public CompletableFuture<Void> terminated() {
    return engine.terminated();
  }

  /// Stops gracefully and waits until that is done: requests in flight finish, leadership moves to
  /// another node, the log is synced, files and ports are released. A second call has no effect.
  @Override
  public void close() {
    loss.ended();
    // Only the first call logs the stop. A node that stopped because of an error has logged why.
    boolean graceful = closing.compareAndSet(false, true) && !engine.terminated().isDone();
    if (graceful) {
      log("event=stopping");
    }
    backups.close();
    engine.node().announceStop();
    if (graceful && config.stateMachine() == StateMachineKind.MEMORY) {
      ShutdownSnapshot.takeIfUseful(engine.node());
    }
    background.close();
    reporter.close();
    statuses.close();
    etcd.close();
    services.close();
    engine.close();
    if (http != null) {
      http.close();
    }
    registry.close();
    if (graceful) {
      log("event=stopped");
    }
  }

  private void log(String event) {
    LOG.log(System.Logger.Level.INFO, event + " node={0}", String.valueOf(config.nodeId()));
  }

  private static GrpcTransport listen(ServerConfig config, PeerSecurity security) {
    long cluster = EmbeddedEngine.located(EngineConfig.from(config)).effectiveClusterId();
    TransportOptions options =
        TransportOptions.of(config.listenAddress().toString(), cluster, config.nodeId())
            .withCapacityFor(config.raft().maxMessageBytes(), config.limits().maxRequestBytes());
    try {
      return GrpcTransport.listen(options, security);
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  private static ServiceOptions serviceOptions(ServerConfig config) {
    ServiceOptions standard = ServiceOptions.DEFAULT;
    Duration longest =
        config.defaultDeadline().compareTo(standard.maxDeadline()) > 0
            ? config.defaultDeadline()
            : standard.maxDeadline();
    return new ServiceOptions(
        config.defaultReadPolicy(),
        config.allowClientOverride(),
        config.defaultDeadline(),
        longest,
        standard.maxInFlight(),
        standard.maxInFlightBytes(),
        config.limits().maxValueBytes());
  }
}
