package dengine.embedded;

import dengine.api.Admin;
import dengine.api.ReadPolicy;
import dengine.api.scope.HandlerScope;
import dengine.api.service.Command;
import dengine.api.service.Event;
import dengine.api.service.Query;
import dengine.api.service.ServiceClient;
import dengine.api.service.Subscription;
import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import dengine.engine.spi.LogStore;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.Transport;
import dengine.grpc.service.ReplicatedService;
import dengine.kv.request.Futures;
import dengine.machine.Service;
import dengine.server.config.ServerConfig;
import dengine.service.Capacities;
import dengine.service.EventCursor;
import dengine.service.LocalResults;
import dengine.service.Outcome;
import dengine.service.ServiceEndpoint;
import dengine.service.ServiceEntry;
import dengine.service.ServiceTypes;
import dengine.service.fields.ServiceMachine;
import dengine.storage.CustomStorage;
import dengine.storage.file.StorageOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/// A node of a cluster that runs a [Service] with plain fields:
///
/// ```java
/// var node = ServiceReplica.startWith(Path.of("dengine.toml"), Seats.SERVICE);
/// node.consume("mail", event -> mailer.send(event.value()));
/// node.runUntilShutdown();
/// ```
///
/// Commands, queries and subscriptions work on any node. With `cluster.serve_clients`, the node
/// also serves remote callers. Futures complete, and listeners run, on threads that the node does
/// not depend on, so they may block.
///
/// @param <S> the state
/// @param <E> the events
public final class ServiceReplica<S, E> extends EmbeddedNode implements ServiceClient<E> {

  /// What a [consumer][#consume] does for an event.
  @FunctionalInterface
  public interface SideEffect<E> {
    /// Runs on the leader.
    ///
    /// @throws Exception to get the same event again after a pause
    void run(Event<E> event) throws Exception;
  }

  /// What a [consumer of batches][#consumeBatches] does for several events.
  @FunctionalInterface
  public interface BatchEffect<E> {
    /// Runs on the leader. All the events count as processed when it returns.
    ///
    /// @param events at least one, in order. The action may keep or change the list
    /// @throws Exception to get all these events again, one by one
    void run(List<Event<E>> events) throws Exception;
  }

  private final PlainFieldService<S, E> service;
  private final Replica<ServiceMachine<S, E>, ServiceEntry, Outcome> replica;
  private final ReplicatedService remote;

  ServiceReplica(NodeHost host, PlainFieldService<S, E> service, ReplicatedService remote) {
    super(host);
    this.remote = remote;
    this.service = service;
    this.replica = service.replica();
  }

  /// Starts a node from the file that the environment names; see [EmbeddedEngine#start()].
  public static <S, E> ServiceReplica<S, E> start(Service<S, E> service) {
    return builder(Replica.load(ServerConfig.builder().fileOrDefaults(System.getenv())), service)
        .start();
  }

  /// Starts a node from a TOML file; see [EmbeddedEngine#startWith].
  public static <S, E> ServiceReplica<S, E> startWith(Path configFile, Service<S, E> service) {
    return builder(Replica.load(ServerConfig.builder().file(configFile)), service).start();
  }

  /// Starts a node with settings from a file, the environment or code.
  public static <S, E> ServiceReplica<S, E> start(ServerConfig config, Service<S, E> service) {
    return builder(config, service).start();
  }

  /// Starts a node that serves no remote callers.
  public static <S, E> ServiceReplica<S, E> start(EngineConfig config, Service<S, E> service) {
    return builder(config, service).start();
  }

  /// Returns a builder for a node with custom components.
  ///
  /// @throws IllegalArgumentException if a type of the service is not supported
  public static <S, E> Builder<S, E> builder(ServerConfig config, Service<S, E> service) {
    return new Builder<>(new NodeSetup(config), service);
  }

  /// Like [#builder(ServerConfig, Service)], with typed options.
  public static <S, E> Builder<S, E> builder(EngineConfig config, Service<S, E> service) {
    return new Builder<>(new NodeSetup(config), service);
  }

  @Override
  public <R extends @Nullable Object> R submit(Command<R> command) {
    return submit(command, config().deadline());
  }

  @Override
  public <R extends @Nullable Object> R submit(Command<R> command, Duration deadline) {
    HandlerScope.beforeCommand(service.types().name());
    return LocalResults.valueOf(service.submitAndWait(command, deadline));
  }

  @Override
  public <R extends @Nullable Object> CompletableFuture<R> submitAsync(Command<R> command) {
    return submitAsync(command, config().deadline());
  }

  /// Like [#submitAsync(Command)], with another deadline.
  public <R extends @Nullable Object> CompletableFuture<R> submitAsync(
      Command<R> command, Duration deadline) {
    HandlerScope.beforeCommand(service.types().name());
    return unwrap(service.submit(command, null, deadline));
  }

  @Override
  public <R extends @Nullable Object> R query(Query<R> query, ReadPolicy policy) {
    return LocalResults.valueOf(service.queryAndWait(query, policy));
  }

  @Override
  public <R extends @Nullable Object> CompletableFuture<R> queryAsync(Query<R> query) {
    return unwrap(service.query(query, null, ReadPolicy.LINEARIZABLE, config().deadline()));
  }

  /// Runs any function on this node's state; see [Replica#read(Function)].
  public <T extends @Nullable Object> T read(Function<? super S, T> query) {
    return service.read(query);
  }

  private static <R extends @Nullable Object> CompletableFuture<R> unwrap(
      CompletableFuture<Outcome> outcome) {
    return Futures.map(outcome, LocalResults::<R>valueOf);
  }

  @Override
  public Subscription subscribe(Consumer<Event<E>> listener) {
    return subscribe(replica.read(ServiceMachine::lastEvent, ReadPolicy.LINEARIZABLE), listener);
  }

  @Override
  public Subscription subscribe(long after, Consumer<Event<E>> listener) {
    return service.worker().subscribe(after, receiver(listener::accept));
  }

  /// Runs a side effect for each event, at least once and in order, while this node is the leader.
  /// Call this with the same name on every node.
  ///
  /// The consumer's position is in the log, so a new leader continues where the old one stopped. It
  /// may repeat the last events, and the old leader may still be processing one: deduplicate by
  /// [Event#number]. A new consumer begins with the oldest event in the feed.
  ///
  /// If the action throws, it gets the same event again after a pause. Its events are never
  /// dropped: once it is 32 MiB behind, the service soon rejects commands that publish, except for
  /// those that the action itself submits.
  ///
  /// @param name 1 to 100 letters, digits, dots, hyphens or underscores
  /// @throws IllegalArgumentException if this node already has a consumer with this name
  public void consume(String name, SideEffect<E> action) {
    service.worker().consume(name, receiver(Objects.requireNonNull(action, "action")));
  }

  /// Like [#consume], but passes the waiting events together, so that the action can process them
  /// in parallel or in one request. It never waits for a batch to fill, and a batch has at most
  /// 1 MiB of JSON. A consumer keeps its position if a release switches between the two methods.
  ///
  /// The action must wait for all its effects before it returns. If it throws, it gets each event
  /// of that batch again in a batch of its own, so an event that keeps failing can be skipped.
  /// Batches may be divided differently when they are repeated, so deduplicate single events.
  ///
  /// @param maxEvents the most events in a batch, from 1 to 1,000
  public void consumeBatches(String name, int maxEvents, BatchEffect<E> action) {
    Objects.requireNonNull(action, "action");
    LocalCalls.BatchAction<E> withoutIds = (events, noIds) -> action.run(events);
    service.worker().consume(name, LocalCalls.receiver(service.types(), maxEvents, withoutIds));
  }

  /// Makes the cluster forget a consumer, and stop keeping events for it. A leader that still
  /// runs it adds it again, so first remove the call of [#consume] from every node.
  public void removeConsumer(String name) {
    HandlerScope.beforeCommand(service.types().name());
    service.worker().stopConsumer(name);
    var unused = replica.submit(new ServiceEntry.RemoveConsumer(name));
  }

  /// Sets the service's time of day to that of the nodes' clocks, even if that is earlier. Use it
  /// after most of the clocks were ahead. Timers that have fired early do not fire again.
  ///
  /// @return the new time of day
  public Instant resetTimeOfDay() {
    replica.requireMayBlock();
    return Instant.ofEpochMilli(
        LocalCalls.await(service.resetTimeOfDay(config().deadline()), true));
  }

  private EventCursor.Receiver receiver(SideEffect<E> action) {
    return LocalCalls.receiver(service.types(), (event, noId) -> action.run(event));
  }

  /// {@inheritDoc} A service has no users, so [Admin#auth] throws an `InvalidRequestException`.
  @Override
  public Admin admin() {
    return replica.admin();
  }

  @Override
  FailedCalls failedCalls() {
    return replica.failedCalls();
  }

  @Override
  List<ReplicatedService> remoteCallers() {
    return List.of(remote);
  }

  @Override
  List<ServiceEndpoint<?, ?>> serviceEndpoints() {
    return List.of(service);
  }

  /// What serves remote callers. Internal: public for the simulator, which has no sockets.
  ///
  /// @hidden
  @ApiStatus.Internal
  @SuppressWarnings({"InvalidBlockTag", "exports"})
  public ReplicatedService remoteService() {
    return remote;
  }

  PlainFieldService<S, E> service() {
    return service;
  }

  /// Builds a node. Components that are not set have their defaults.
  public static final class Builder<S, E> {
    private final NodeSetup setup;
    private final ServiceTypes<S, E> types;
    private Capacities capacities = Capacities.STANDARD;

    private Builder(NodeSetup setup, Service<S, E> service) {
      this.setup = setup;
      if (service.isTransactional()) {
        throw new IllegalArgumentException(
            "the service \"%s\" is transactional; run it with EmbeddedEngine.Builder.service"
                .formatted(service.name()));
      }
      this.types = new ServiceTypes<>(service);
    }

    /// See [EmbeddedEngine.Builder#customize].
    public Builder<S, E> customize(UnaryOperator<EngineConfig> change) {
      setup.customize(change);
      return this;
    }

    /// See [Replica.Builder#memory].
    public Builder<S, E> memory(MemoryBudget value) {
      setup.memory = Objects.requireNonNull(value, "memory");
      return this;
    }

    /// Adds the application's state to the node's HTTP probes, from the moment that it starts.
    public Builder<S, E> addProbe(ApplicationProbe probe) {
      setup.addProbe(probe);
      return this;
    }

    /// See [EmbeddedEngine.Builder#storage(LogStore)].
    public Builder<S, E> storage(LogStore log) {
      setup.custom = CustomStorage.of(log);
      return this;
    }

    /// See [EmbeddedEngine.Builder#storage(LogStore, SnapshotStore)].
    public Builder<S, E> storage(LogStore log, SnapshotStore snapshots) {
      setup.custom = CustomStorage.of(log, snapshots);
      return this;
    }

    /// Replaces the whole data directory. Internal: public for the simulator.
    ///
    /// @hidden
    @ApiStatus.Internal
    @SuppressWarnings("InvalidBlockTag")
    public Builder<S, E> openStorage(StorageEngine engine) {
      setup.storage = engine;
      return this;
    }

    /// How the files in the data directory are laid out.
    ///
    /// @hidden
    @ApiStatus.Internal
    @SuppressWarnings("InvalidBlockTag")
    public Builder<S, E> storageOptions(StorageOptions options) {
      setup.storageOptions = Objects.requireNonNull(options, "options");
      return this;
    }

    /// See [Replica.Builder#transport].
    public Builder<S, E> transport(Transport value) {
      setup.transport = Objects.requireNonNull(value, "transport");
      return this;
    }

    /// See [Replica.Builder#clock].
    public Builder<S, E> clock(Clock value) {
      setup.clock = Objects.requireNonNull(value, "clock");
      return this;
    }

    /// See [Replica.Builder#execution].
    public Builder<S, E> execution(Execution value) {
      setup.execution = Objects.requireNonNull(value, "execution");
      return this;
    }

    /// See [Replica.Builder#random].
    public Builder<S, E> random(RandomGenerator value) {
      setup.random = Objects.requireNonNull(value, "random");
      return this;
    }

    /// See [Replica.Builder#addedByOthers].
    public Builder<S, E> addedByOthers() {
      setup.asksToJoin = false;
      return this;
    }

    /// Shrinks the service's tables, so that tests reach their limits. Internal.
    ///
    /// @hidden
    @ApiStatus.Internal
    @SuppressWarnings("InvalidBlockTag")
    public Builder<S, E> capacities(Capacities small) {
      capacities = small;
      return this;
    }

    /// Starts the node; see [Replica.Builder#start].
    public ServiceReplica<S, E> start() {
      return setup.start(new ServiceKind<>(setup, types, capacities));
    }
  }
}
