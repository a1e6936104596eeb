package dengine.embedded;

import dengine.api.Admin;
import dengine.api.ClusterUnavailableException;
import dengine.api.EngineStoppedException;
import dengine.api.Leader;
import dengine.api.Lifecycle;
import dengine.api.RejectedException;
import dengine.engine.Condition;
import dengine.engine.Node;
import dengine.engine.NodeBuilder;
import dengine.engine.NodeOptions;
import dengine.engine.NodeStatus;
import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.StorageException;
import dengine.engine.spi.Transport;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.PeerSecurity;
import dengine.grpc.peer.TransportOptions;
import dengine.grpc.service.ClientServices;
import dengine.kv.KeyValueStore;
import dengine.kv.KvStore;
import dengine.kv.VersionHistory;
import dengine.kv.access.GuardedStore;
import dengine.kv.watch.WatchActivity;
import dengine.kv.watch.Watches;
import dengine.storage.FileStorageEngine;
import dengine.storage.StorageOptions;
import dengine.tls.NodeCertificates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The engine inside an application:
///
/// ```java
/// try (EmbeddedEngine engine = EmbeddedEngine.start(Path.of("data"))) {
///   engine.waitReady(Duration.ofSeconds(5));
///   engine.client().put("greeting", "hello");
/// }
/// ```
///
/// A node without an address opens no port; any other listens on its address. The engine stops when
/// its disk fails, see [#terminated]. It never exits the process, nor keeps the process from
/// ending. The log reports an engine that was garbage collected without [#close].
public final class EmbeddedEngine implements AutoCloseable {

  private static final String IS_A_FILE =
      "it is not a directory: choose another path; to start with the configuration file of a"
          + " server, use"
          + " EmbeddedEngine.start(StandaloneEngine.engineConfig(ServerConfig.load(file))) of"
          + " dengine-server";

  private final EngineConfig config;
  private final Optional<StorageOptions> files;
  private final Node node;
  private final GuardedStore store;
  private final AccessGate gate;
  private final Watches watches;
  private final RangeReads rangeReads;
  private final Optional<NodeCertificates> certificates;
  private final ClusterView cluster;
  private final EmbeddedClient client;

  private final EngineShutdown shutdown;
  private final Drain drain;

  private EmbeddedEngine(
      EngineConfig config,
      Optional<StorageOptions> files,
      Node node,
      GuardedStore store,
      AccessGate gate,
      Watches watches,
      Optional<NodeCertificates> certificates,
      Execution execution,
      @Nullable GrpcTransport own) {
    this.config = config;
    this.files = files;
    this.node = node;
    this.store = store;
    this.gate = gate;
    this.watches = watches;
    this.rangeReads =
        RangeReads.of(node::execute, node.clock(), node.memory(), !store.neverWaits());
    this.certificates = certificates;
    this.cluster = new ClusterView(node, config.members(), config.raft().electionTimeout());
    this.shutdown = new EngineShutdown(node);
    this.drain = new Drain(node, cluster, execution);
    // The client refers to this engine, so an application may keep the client alone.
    this.client = client(this::close);
    // However the node ends, watches get what was applied, and then their last event.
    var _ = node.terminated().whenComplete((_, _) -> watches.close());
    if (own != null) {
      shutdown.serve(
          ClientServices.forMembers(
              own,
              client(shutdown::close),
              admin(),
              lifecycle(),
              node::status,
              node::replicas,
              ServiceOptions.DEFAULT));
    }
    ReleaseMarker.writeWhenNeeded(node, store);
    shutdown.watch(this);
  }

  private EmbeddedClient client(Runnable onClose) {
    ClientScope scope = new ClientScope.WholeEngine(onClose);
    return new EmbeddedClient(
        application(), cluster, new NodeErrors(cluster), config.deadline(), scope, 0);
  }

  /// The store as the application sees it, which may do everything.
  private CallerStore application() {
    return new CallerStore(store, node, watches, gate, rangeReads, null, Route.THIS_NODE, null);
  }

  /// Starts a single node with its data in this directory.
  ///
  /// @throws StorageException if the directory cannot be used; the message says why and what to do
  public static EmbeddedEngine start(Path dataDir) {
    if (Files.isRegularFile(dataDir)) {
      throw new StorageException.IoFailure("start", dataDir, new IOException(IS_A_FILE));
    }
    return start(EngineConfig.of(dataDir));
  }

  /// Starts a node.
  ///
  /// @throws StorageException if the directory cannot be used; the message says why and what to do
  /// @throws UncheckedIOException if the engine cannot listen on the node's address
  public static EmbeddedEngine start(EngineConfig config) {
    return builder(config).start();
  }

  /// An engine with replaced parts, such as another store.
  public static Builder builder(EngineConfig config) {
    return new Builder(config);
  }

  /// The engine's own client, the same one at each call. **Closing it closes the engine**, so that
  /// an application may keep the client alone. For a client that is opened and closed on its own,
  /// see [#newClient].
  public EmbeddedClient client() {
    return client;
  }

  /// A new client that can be closed without stopping the engine: closing it closes only this
  /// client and the watches it opened. Use it where a component gets a client that it is to close.
  ///
  /// ```java
  /// try (Client client = engine.newClient()) {
  ///   client.put("greeting", "hello");
  /// } // the engine goes on
  /// ```
  public EmbeddedClient newClient() {
    return client.in(new ClientScope.ClientOnly(this));
  }

  /// Administration: members, leadership, snapshots. With the configured deadline.
  public Admin admin() {
    return new EmbeddedAdmin(
        application(), cluster, new NodeErrors(cluster), config.deadline(), drain);
  }

  /// The states of this node: when it serves, which node leads, when it stops.
  public Lifecycle lifecycle() {
    return new EmbeddedLifecycle(node, cluster);
  }

  /// The configuration with the id of the cluster filled in. A single node has the id in its data,
  /// or gets a random one on a new disk; a node that joins a cluster for the first time asks a
  /// member. A configuration that has the id already is returned as it is.
  ///
  /// @throws ClusterUnavailableException if no member answers in time
  /// @throws StorageException if the directory cannot be used
  public static EngineConfig located(EngineConfig config) {
    return ClusterJoin.locate(config, null, StorageOptions.DEFAULT, new SecureRandom());
  }

  /// Waits until the cluster serves: a leader is known, and if it is this node, it has applied
  /// everything its predecessors committed.
  ///
  /// @throws ClusterUnavailableException if that takes longer
  public Leader waitReady(Duration timeout) {
    Condition ready = new NodeErrors(cluster).call(() -> node.waitReady(timeout));
    return new Leader(ready.leader(), cluster.address(ready.leader()), ready.term());
  }

  /// The present leader, if known and serving. A follower knows that only after it has applied an
  /// entry of the leader's term, which can be later than [#waitReady] returns.
  public Optional<Leader> leader() {
    return cluster.leader();
  }

  /// Whether this node leads and has applied everything that was committed before its term.
  public boolean isLeader() {
    return node.isLeading();
  }

  /// This node's id.
  public int nodeId() {
    return node.id();
  }

  /// The configuration of this engine.
  public EngineConfig config() {
    return config;
  }

  /// Layout of the files in the data directory; empty if the application gave its own storage.
  Optional<StorageOptions> files() {
    return files;
  }

  /// The certificates by which the node speaks; empty if it speaks in the clear only.
  Optional<NodeCertificates> certificates() {
    return certificates;
  }

  /// The node's present status, for operators.
  public NodeStatus status() {
    return node.status();
  }

  /// The Raft node of this engine.
  public Node node() {
    return node;
  }

  /// The state machine of this engine, for reading what this node has applied.
  public KeyValueStore store() {
    return store.unguarded();
  }

  /// Counts of this node's watches.
  public WatchActivity watchActivity() {
    return watches.activity();
  }

  /// Transfers leadership to another voter; see [Admin#transferLeadership(int)].
  ///
  /// @param to the voter's id, or 0 for the most caught-up one
  public void transferLeadership(int to) {
    admin().transferLeadership(to);
  }

  /// Completes when the engine has stopped: normally after [#close], exceptionally with the cause
  /// if an error stopped it.
  public CompletableFuture<Void> terminated() {
    return node.terminated();
  }

  /// Stops gracefully: calls in flight finish, leadership is transferred, the log is synced, files
  /// and ports are released. Waits until that is done, even if the thread is interrupted; a second
  /// call only waits. In a callback of the engine it cannot wait, and returns at once: see
  /// [#terminated].
  ///
  /// Throws no exception. A step of the shutdown that fails is logged, and the others are still
  /// done. An earlier error that stopped the engine is in [#terminated].
  @Override
  public void close() {
    shutdown.close();
    if (node.terminated().isDone()) {
      watches.close(); // the callback of terminated() may still be doing it
    }
  }

  /// Sets the parts of an engine; those that are not set are the usual ones.
  public static final class Builder {

    private final EngineConfig config;
    private StorageOptions storageOptions = StorageOptions.DEFAULT;
    private @Nullable StorageEngine storage;
    private @Nullable KeyValueStore store;
    private @Nullable Transport transport;
    private MemoryBudget memory = MemoryBudget.wholeHeap();
    private Clock clock = Clock.SYSTEM;
    private Execution execution = Execution.THREADS;
    private RandomGenerator random = new SplittableRandom();
    private boolean asks = true;
    private boolean autoUpgrade = true;
    private boolean autoRepair = true;
    private final List<Function<EmbeddedEngine, ? extends AutoCloseable>> ports = new ArrayList<>();

    private Builder(EngineConfig config) {
      this.config = config;
    }

    /// Another storage than files in the data directory. If it was opened for a certain cluster,
    /// the configuration must say which.
    public Builder storage(StorageEngine engine) {
      this.storage = engine;
      return this;
    }

    /// Another key-value store than the one in memory, such as `RocksStore` of `dengine-rocksdb`.
    /// It must have the limits of the configuration. The engine closes it.
    public Builder store(KeyValueStore machine) {
      this.store = machine;
      return this;
    }

    /// The memory that the engine and its store size their limits for; the whole heap by default.
    /// Engines in one JVM should each get a part:
    ///
    /// ```java
    /// MemoryBudget each = MemoryBudget.wholeHeap().dividedBy(3);
    /// EmbeddedEngine first = EmbeddedEngine.builder(config).memory(each).start();
    /// ```
    ///
    /// Limits that the configuration sets explicitly, such as `maxDataBytes`, are not reduced.
    /// A custom [#store] must implement [KeyValueStore#setMemoryBudget], or [#start] throws an
    /// `IllegalArgumentException`. The budget does not apply to a custom [#transport].
    public Builder memory(MemoryBudget budget) {
      this.memory = Objects.requireNonNull(budget, "budget");
      return this;
    }

    /// Whether the cluster's version may rise as soon as every member can run the new one; true by
    /// default. See [NodeBuilder#autoUpgrade].
    public Builder autoUpgrade(boolean enabled) {
      this.autoUpgrade = enabled;
      return this;
    }

    /// Whether this node replaces a state that is wrong, rather than stop; true by default. See
    /// [NodeBuilder#autoRepair].
    public Builder autoRepair(boolean enabled) {
      this.autoRepair = enabled;
      return this;
    }

    /// How the files in the data directory are laid out.
    public Builder storageOptions(StorageOptions options) {
      this.storageOptions = options;
      return this;
    }

    /// Another transport than gRPC at this node's address. The engine closes it.
    public Builder transport(Transport network) {
      this.transport = network;
      return this;
    }

    /// The node's clock; the machine's unless called.
    public Builder clock(Clock source) {
      this.clock = source;
      return this;
    }

    /// Runs the node's tasks; threads unless called.
    public Builder execution(Execution runs) {
      this.execution = runs;
      return this;
    }

    /// The random source of election timeouts and the like.
    public Builder random(RandomGenerator source) {
      this.random = source;
      return this;
    }

    /// A node that joins does not ask the cluster to add it. It waits until an operator does, see
    /// [Admin#add].
    public Builder addedByOthers() {
      this.asks = false;
      return this;
    }

    /// Opens a port with the engine, and closes it before the engine:
    /// `EtcdServer.at("127.0.0.1:2379")` of `dengine-etcd` makes it an etcd.
    public Builder serve(Function<EmbeddedEngine, ? extends AutoCloseable> port) {
      ports.add(port);
      return this;
    }

    /// Starts the node. If that fails, the parts that were given are closed.
    ///
    /// @throws StorageException if the directory cannot be used; the message says why and what to
    ///     do
    /// @throws IllegalArgumentException if a store was given that has other limits than the
    ///     configuration
    /// @throws UncheckedIOException if the engine cannot listen on the node's address
    /// @throws ClusterUnavailableException if the node joins a cluster and no member added it in
    ///     time
    /// @throws RejectedException if the cluster refuses to add it
    /// @throws EngineStoppedException if the node stops itself before it has started
    public EmbeddedEngine start() {
      EmbeddedEngine started = startNode();
      try {
        ports.forEach(port -> started.shutdown.closeFirst(port.apply(started)));
        return started;
      } catch (RuntimeException failure) {
        throw abandon(started.node, started::close, failure);
      }
    }

    /// Ends a failed start, and returns the exception to throw. A node that stops itself closes its
    /// transport, which makes the rest of the start fail in ways that hide the reason.
    private static RuntimeException abandon(Node node, Runnable close, RuntimeException failure) {
      Optional<Throwable> cause = node.condition().cause();
      close.run();
      return cause.isEmpty()
          ? failure
          : new EngineStoppedException(
              "the node stopped itself: " + cause.get().getMessage(), cause.get());
    }

    private EmbeddedEngine startNode() {
      StorageEngine engine = storage;
      Transport network = transport;
      KeyValueStore machine = store;
      Node node = null;
      try {
        if (machine == null) {
          machine = new KvStore(config.limits());
        }
        applyLimits(machine);
        EngineConfig located = ClusterJoin.locate(config, engine, storageOptions, random);
        MetaStore.Identity identity =
            new MetaStore.Identity(located.effectiveClusterId(), located.nodeId());
        if (engine == null) {
          engine = FileStorageEngine.open(located.dataDir(), identity, storageOptions);
        }
        GrpcTransport own = null;
        if (network == null && !located.self().address().isEmpty()) {
          own = listen(config, identity);
          network = own;
        }
        GuardedStore guarded = new GuardedStore(machine);
        Watches watches = watches(located, machine);
        keepHistory(located, machine);
        AccessGate gate = gate(located, guarded);
        guarded.whenRulesChange(watches::checkRights);
        node = node(located, identity, engine, guarded, network).start();
        Optional<StorageOptions> files =
            storage == null ? Optional.of(storageOptions) : Optional.empty();
        Optional<NodeCertificates> tls = certificates(network);
        EmbeddedEngine started =
            new EmbeddedEngine(located, files, node, guarded, gate, watches, tls, execution, own);
        LeaderLog.follow(started, network);
        if (asks) {
          started.cluster.joined(ClusterJoin.join(located, node, engine, network));
        }
        return started;
      } catch (RuntimeException failure) {
        if (node != null) {
          throw abandon(node, node::close, failure); // it closes what it was built with
        }
        release(network, engine, machine);
        throw failure;
      }
    }

    private void applyLimits(KeyValueStore machine) {
      if (!machine.limits().equals(config.limits())) {
        throw new IllegalArgumentException(
            "store with " + machine.limits() + ", but configured are " + config.limits());
      }
      machine.setMemoryBudget(memory);
      if (!memory.equals(MemoryBudget.wholeHeap()) && !memory.equals(machine.memoryBudget())) {
        throw new IllegalArgumentException(
            "the store's memory budget is "
                + machine.memoryBudget()
                + ", but the engine's is "
                + memory
                + "; a store that wraps another must forward setMemoryBudget and memoryBudget,"
                + " and any other store must implement them");
      }
    }

    private static Optional<NodeCertificates> certificates(@Nullable Transport network) {
      return network instanceof GrpcTransport grpc ? grpc.certificates() : Optional.empty();
    }

    /// Records changes to the access rules on disk, unless the application supplied the storage.
    private AccessGate gate(EngineConfig located, GuardedStore guarded) {
      if (storage != null) {
        return new AccessGate(Optional.empty());
      }
      AccessMark mark = new AccessMark(located.dataDir());
      guarded.whenRulesChange(() -> mark.write(guarded.revision()));
      return new AccessGate(Optional.of(mark));
    }

    private void keepHistory(EngineConfig located, KeyValueStore machine) {
      VersionHistory history =
          new VersionHistory(BudgetedDefaults.fit(located.history(), memory.heapBytes()));
      machine.keepHistory(history);
      if (located.keepsHistory()) {
        history.switchOn();
      }
    }

    private Watches watches(EngineConfig located, KeyValueStore machine) {
      Watches watches =
          new Watches(
              "dengine-" + located.nodeId() + "-watch",
              BudgetedDefaults.fit(located.watch(), memory.heapBytes()),
              memory,
              machine.revision(),
              clock,
              execution,
              random);
      machine.tell(watches.recorder());
      return watches;
    }

    private NodeBuilder node(
        EngineConfig located,
        MetaStore.Identity identity,
        StorageEngine engine,
        KeyValueStore machine,
        @Nullable Transport network) {
      NodeBuilder builder =
          new NodeBuilder(identity, located.membership())
              .address(located.self().address())
              .storage(engine)
              .stateMachine(machine)
              .memory(memory)
              .autoUpgrade(autoUpgrade)
              .autoRepair(autoRepair)
              .clock(clock)
              .execution(execution)
              .random(random)
              .options(
                  NodeOptions.DEFAULT
                      .withRaft(BudgetedDefaults.fit(located.raft(), memory.heapBytes()))
                      .withPersistence(located.persistence())
                      .withSnapshots(located.snapshots()));
      return network == null ? builder : builder.transport(network);
    }

    /// Listens on the node's address, and has the addresses of the configured members.
    ///
    /// @throws UncheckedIOException if the address cannot be listened on
    private GrpcTransport listen(EngineConfig config, MetaStore.Identity identity) {
      TransportOptions options =
          TransportOptions.of(config.self().address(), identity.clusterId(), identity.nodeId())
              .withRoomFor(config.raft().maxMessageBytes(), config.limits().maxRequestBytes());
      GrpcTransport network;
      try {
        network = GrpcTransport.listen(options, PeerSecurity.of(config.tls()), memory);
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
      try {
        for (MemberAddress member : config.members()) {
          if (member.id() != config.nodeId()) {
            network.peer(member.id(), member.address());
          }
        }
        return network;
      } catch (RuntimeException failure) {
        network.close();
        throw failure;
      }
    }

    private static void release(
        @Nullable Transport network,
        @Nullable StorageEngine engine,
        @Nullable KeyValueStore machine) {
      if (network != null) {
        network.close();
      }
      if (engine != null) {
        engine.close();
      }
      if (machine != null) {
        machine.close();
      }
    }
  }
}
