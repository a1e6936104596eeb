package dengine.embedded;

import dengine.api.Admin;
import dengine.api.ClusterUnavailableException;
import dengine.api.EngineStoppedException;
import dengine.api.RejectedException;
import dengine.engine.Node;
import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.Placement;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.StorageException;
import dengine.engine.spi.Transport;
import dengine.kv.KeyValueStore;
import dengine.kv.access.CallerAware;
import dengine.kv.access.GuardedStore;
import dengine.kv.watch.WatchActivity;
import dengine.kv.watch.Watches;
import dengine.machine.session.MachineName;
import dengine.server.config.ConfigException;
import dengine.server.config.ServerConfig;
import dengine.storage.StorageOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
public final class EmbeddedEngine extends EmbeddedNode {
  private static final String IS_A_FILE =
      "it is not a directory: choose another path; to start from a configuration file, use"
          + " EmbeddedEngine.startWith(file)";

  private final GuardedStore store;
  private final Watches watches;

  /// The store as the application sees it, which may do everything.
  private final AuthorizedStore application;

  private final EmbeddedClient client;

  EmbeddedEngine(NodeHost host, GuardedStore store, AccessGate gate, Watches watches) {
    super(host);
    Node node = host.node();
    this.store = store;
    this.watches = watches;
    RangeReads rangeReads =
        RangeReads.of(node::execute, node.clock(), node.memory(), !store.neverWaits());
    this.application =
        new AuthorizedStore(
            store,
            node,
            watches,
            gate,
            rangeReads,
            null,
            Route.THIS_NODE,
            null,
            Delivery.CALLBACK,
            false);
    // The client refers to this engine, so an application may keep the client alone.
    this.client = client(this::close);
    // However the node ends, watches get what was applied, and then their last event.
    node.beforeTermination(watches::close);
    watches.endAfterRepair(() -> NodeReads.isRepairing(node));
    ReleaseMarker.writeWhenNeeded(node, store);
    HistoryRetention.start(node, store.history());
  }

  private EmbeddedClient client(Runnable onClose) {
    ClientScope scope = new ClientScope.WholeEngine(onClose, host().shutdown().recipes());
    ClusterView cluster = host().cluster();
    NodeReads reads = new NodeReads(host().node(), new NodeErrors(cluster));
    return new EmbeddedClient(application, cluster, reads, config().deadline(), scope, 0);
  }

  @Override
  CallerAware users() {
    return client(host().shutdown()::close);
  }

  @Override
  FailedCalls failedCalls() {
    return client.failedCalls();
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

  /// Starts a node like [#startWith], from the file that the environment variable `DENGINE_CONFIG`
  /// or else `CONFIG_PATH` names. Without either, the defaults apply: a single node with its data
  /// in `./data` that listens on `127.0.0.1:9081`.
  public static EmbeddedEngine start() {
    Map<String, String> variables = System.getenv();
    return builder(ServerConfig.builder().fileNamedIn(variables).environment(variables).build())
        .start();
  }

  /// Starts a node from a TOML file in the server's format, which environment variables override.
  /// `docs/configuration.md` describes the settings, and lists the few that need a server.
  ///
  /// @throws ConfigException if the file or a variable is invalid; see also [Builder#start]
  public static EmbeddedEngine startWith(Path configFile) {
    return builder(ServerConfig.load(configFile)).start();
  }

  /// An engine with replaced parts, such as another store.
  public static Builder builder(EngineConfig config) {
    return new Builder(new NodeSetup(config));
  }

  /// An engine with the settings of a file, see [ServerConfig#load]. The builder's methods override
  /// them.
  public static Builder builder(ServerConfig config) {
    return new Builder(new NodeSetup(config));
  }

  /// The engine's own client, the same one at each call. **Closing it closes the engine**, so that
  /// an application may keep the client alone. For a client that is opened and closed on its own,
  /// see [#newClient].
  public EmbeddedClient client() {
    return client;
  }

  /// A new client that can be closed without stopping the engine: closing it closes only this
  /// client and the watches and recipes it opened. Use it where a component gets a client that it
  /// is to close.
  ///
  /// ```java
  /// try (Client client = engine.newClient()) {
  ///   client.put("greeting", "hello");
  /// } // the engine goes on
  /// ```
  public EmbeddedClient newClient() {
    return client.in(new ClientScope.ClientOnly(this));
  }

  @Override
  public Admin admin() {
    AuthorizedStore caller = application;
    return EmbeddedAdmin.of(
        host(), (errors, deadline) -> new EmbeddedAuth(caller, errors, deadline));
  }

  /// The configuration with the id of the cluster filled in. A single node has the id in its data,
  /// or gets a random one on a new disk; a node that joins a cluster for the first time asks a
  /// member. A configuration that has the id already is returned as it is.
  ///
  /// @throws ClusterUnavailableException if no member answers in time
  /// @throws StorageException if the directory cannot be used
  public static EngineConfig located(EngineConfig config) {
    return new ClusterJoin(config, MachineName.STORE, null, StorageOptions.DEFAULT)
        .locate(new SecureRandom());
  }

  /// The state machine of this engine, for reading what this node has applied.
  public KeyValueStore store() {
    return store.unguarded();
  }

  /// Counts of this node's watches.
  public WatchActivity watchActivity() {
    return watches.activity();
  }

  /// The dispatcher of watches. Internal: public for the etcd module.
  public Watches.Dispatch watchDispatch() {
    return watches.dispatch();
  }

  /// Sets the parts of an engine; those that are not set are the usual ones.
  public static final class Builder {

    private final NodeSetup setup;
    private @Nullable KeyValueStore store;
    private final List<Function<EmbeddedEngine, ? extends AutoCloseable>> ports = new ArrayList<>();

    private Builder(NodeSetup setup) {
      this.setup = setup;
    }

    /// Another storage than files in the data directory. If it was opened for a certain cluster,
    /// the configuration must say which.
    public Builder storage(StorageEngine engine) {
      setup.storage = engine;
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
      setup.memory = Objects.requireNonNull(budget, "budget");
      return this;
    }

    /// Whether the cluster's version may rise as soon as every member can run the new one; true by
    /// default. See [dengine.engine.NodeBuilder#autoUpgrade].
    public Builder autoUpgrade(boolean enabled) {
      setup.autoUpgrade = enabled;
      return this;
    }

    /// Whether this node replaces a state that is wrong, rather than stop; true by default. See
    /// [dengine.engine.NodeBuilder#autoRepair].
    public Builder autoRepair(boolean enabled) {
      setup.autoRepair = enabled;
      return this;
    }

    /// This node's priority as the leader, and its zone. Default: [Placement#DEFAULT].
    public Builder placement(Placement placement) {
      setup.placement = Objects.requireNonNull(placement, "placement");
      return this;
    }

    /// How the files in the data directory are laid out.
    public Builder storageOptions(StorageOptions options) {
      setup.storageOptions = options;
      return this;
    }

    /// Another transport than gRPC at this node's address. The engine closes it.
    public Builder transport(Transport network) {
      setup.transport = network;
      return this;
    }

    /// The node's clock; the machine's unless called.
    public Builder clock(Clock source) {
      setup.clock = source;
      return this;
    }

    /// Runs the node's tasks; threads unless called.
    public Builder execution(Execution runs) {
      setup.execution = runs;
      return this;
    }

    /// The random source of election timeouts and the like.
    public Builder random(RandomGenerator source) {
      setup.random = source;
      return this;
    }

    /// A node that joins does not ask the cluster to add it. It waits until an operator does, see
    /// [Admin#add].
    public Builder addedByOthers() {
      setup.asksToJoin = false;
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
    /// @throws ConfigException if a setting of the file needs a server, or a missing dependency
    /// @throws StorageException if the directory cannot be used, or holds the data of a [Replica];
    ///     the message says why and what to do
    /// @throws IllegalArgumentException if a store was given that has other limits than the
    ///     configuration
    /// @throws UncheckedIOException if the engine cannot listen on the node's address
    /// @throws ClusterUnavailableException if the node joins a cluster and no member added it in
    ///     time
    /// @throws RejectedException if the cluster refuses to add it
    /// @throws EngineStoppedException if the node stops itself before it has started
    public EmbeddedEngine start() {
      EmbeddedEngine started = setup.start(new StoreContents(setup, store));
      try {
        ports.forEach(port -> started.host().shutdown().closeFirst(port.apply(started)));
        return started;
      } catch (RuntimeException failure) {
        NodeSetup.stop(started.node(), started::close);
        throw failure;
      }
    }
  }
}
