package dengine.embedded;

import dengine.api.EngineStoppedException;
import dengine.engine.Node;
import dengine.engine.NodeBuilder;
import dengine.engine.NodeOptions;
import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.Placement;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.Transport;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.MachineKind;
import dengine.grpc.peer.PeerSecurity;
import dengine.grpc.peer.TransportOptions;
import dengine.machine.session.MachineName;
import dengine.server.config.ServerConfig;
import dengine.storage.FileStorageEngine;
import dengine.storage.StorageOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Starts a node of any kind: finds the cluster, opens the storage and the port, starts the node
/// and joins. The builders of [EmbeddedEngine] and [Replica] set the fields.
final class NodeSetup {

  /// What differs between the kinds of node. The methods are called in this order.
  interface Contents<N extends EmbeddedNode> {
    /// Checks the configuration, and returns the name of the state machine.
    String prepare();

    /// The state machine for this storage, which holds no other machine's data.
    StateMachine open(StorageEngine storage);

    /// Wraps the running node.
    N attach(NodeHost host);

    /// Releases what the application has handed over, if no node could be started.
    void release();
  }

  final EngineConfig config;

  /// The source of [#config], if that is a configuration file.
  @Nullable ServerConfig settings;

  /// The warnings about settings that were logged during startup. The node's status repeats them.
  final List<String> warnings = new ArrayList<>();

  StorageOptions storageOptions = StorageOptions.DEFAULT;
  @Nullable StorageEngine storage;
  @Nullable Transport transport;
  MemoryBudget memory = MemoryBudget.wholeHeap();
  Clock clock = Clock.SYSTEM;
  Execution execution = Execution.THREADS;
  RandomGenerator random = new SplittableRandom();
  Placement placement = Placement.DEFAULT;
  boolean asksToJoin = true;
  boolean autoUpgrade = true;
  boolean autoRepair = true;

  NodeSetup(EngineConfig config) {
    this.config = Objects.requireNonNull(config, "config");
  }

  NodeSetup(ServerConfig settings) {
    this(EngineConfig.from(settings));
    this.settings = settings;
    this.autoUpgrade = settings.autoUpgrade();
    this.autoRepair = settings.autoRepair();
    this.placement = new Placement(settings.priority(), settings.zone().orElse(""));
  }

  /// Reports the settings of the file that neither this node nor a server around it honors.
  void checkSettings(boolean storesKeys) {
    if (settings != null && serverPort().isEmpty()) {
      warnings.addAll(UnsupportedSettings.check(settings, storesKeys));
    }
  }

  /// The port that a server has opened for this node. Applications cannot supply one, because
  /// [GrpcTransport] is internal.
  private Optional<GrpcTransport> serverPort() {
    return settings != null && transport instanceof GrpcTransport port
        ? Optional.of(port)
        : Optional.empty();
  }

  /// Starts the node. If that fails, the parts that were given are closed.
  <N extends EmbeddedNode> N start(Contents<N> contents) {
    StorageEngine engine = storage;
    Transport network = transport;
    Node node = null;
    try {
      String machineName = contents.prepare();
      var cluster = new ClusterJoin(config, machineName, storage, storageOptions);
      if (asksToJoin) {
        cluster.checkMachine();
      }
      EngineConfig located =
          serverPort()
              .map(port -> config.withClusterId(port.identity().clusterId()))
              .orElseGet(() -> cluster.locate(random));
      MetaStore.Identity identity =
          new MetaStore.Identity(located.effectiveClusterId(), located.nodeId());
      if (engine == null) {
        engine = FileStorageEngine.open(located.dataDir(), identity, storageOptions);
      }
      MachineName.requireOwner(machineName, engine, storage == null ? config.dataDir() : engine);
      GrpcTransport own = null;
      if (network == null && !located.self().address().isEmpty()) {
        own = listen(located, identity, machineName);
        network = own;
      }
      if (network instanceof GrpcTransport port && (own != null || settings != null)) {
        located = addMembers(located, port);
      }
      node = builder(located, identity, engine, contents.open(engine), network).start();
      NodeHost host = host(located, node, network);
      N started = contents.attach(host);
      serve(started, own);
      host.shutdown().watch(started);
      LeaderChangeLogger.follow(started, network);
      if (asksToJoin) {
        var joining = new ClusterJoin(located, machineName, storage, storageOptions);
        host.cluster().joined(joining.join(node, engine, network));
      }
      return started;
    } catch (Throwable failure) {
      if (node == null) {
        release(network, engine, contents);
        throw failure;
      }
      stop(node, node::close); // it closes what it was built with
      throw failure;
    }
  }

  /// @param port the port that this setup has opened, if any
  private void serve(EmbeddedNode started, @Nullable GrpcTransport port) {
    if (port == null) {
      serverPort().ifPresent(shared -> shared.addConfigWarnings(warnings));
      return;
    }
    port.addConfigWarnings(warnings);
    started.host().shutdown().serve(started.serveMembers(port));
    for (String warning : port.warnings()) {
      System.getLogger(EmbeddedNode.class.getName())
          .log(System.Logger.Level.WARNING, "event=security-warning detail=\"{0}\"", warning);
    }
  }

  /// Ends a failed start. A node that stops itself closes its transport, which makes the rest of
  /// the start fail in ways that hide the reason.
  ///
  /// @throws EngineStoppedException if the node has stopped itself
  static void stop(Node node, Runnable close) {
    Optional<Throwable> cause = node.condition().cause();
    close.run();
    if (cause.isPresent()) {
      throw new EngineStoppedException(
          "the node stopped itself: " + cause.get().getMessage(), cause.get());
    }
  }

  private NodeHost host(EngineConfig located, Node node, @Nullable Transport network) {
    ClusterView cluster =
        new ClusterView(node, located.members(), located.raft().electionTimeout());
    return new NodeHost(
        located,
        node,
        cluster,
        new EngineShutdown(node),
        storage == null ? Optional.of(storageOptions) : Optional.empty(),
        network instanceof GrpcTransport grpc ? grpc.certificates() : Optional.empty());
  }

  private NodeBuilder builder(
      EngineConfig located,
      MetaStore.Identity identity,
      StorageEngine engine,
      StateMachine machine,
      @Nullable Transport network) {
    NodeBuilder builder =
        new NodeBuilder(identity, located.membership())
            .address(located.self().address())
            .storage(engine)
            .stateMachine(machine)
            .memory(memory)
            .autoUpgrade(autoUpgrade)
            .autoRepair(autoRepair)
            .placement(placement)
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

  /// Opens the port for peers and operators.
  ///
  /// @throws UncheckedIOException if the address cannot be listened on
  private GrpcTransport listen(EngineConfig config, MetaStore.Identity identity, String machine) {
    String address =
        settings == null ? config.self().address() : settings.listenAddress().toString();
    TransportOptions options =
        TransportOptions.of(address, identity.clusterId(), identity.nodeId())
            .withMachine(new MachineKind(machine, MachineName.tag(machine)))
            .withCapacityFor(config.raft().maxMessageBytes(), config.limits().maxRequestBytes());
    try {
      return GrpcTransport.listen(options, PeerSecurity.of(config.tls()), memory);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /// Tells the port where the other members are.
  ///
  /// @return the configuration with the address that this node advertises
  private EngineConfig addMembers(EngineConfig config, GrpcTransport port) {
    for (MemberAddress member : config.members()) {
      if (member.id() != config.nodeId()) {
        port.peer(member.id(), member.address());
        if (settings != null) {
          port.fallback(member.id(), member.address());
        }
      }
    }
    return settings == null ? config : ServerSettings.reachableAt(settings, config, port.address());
  }

  private static void release(
      @Nullable Transport network, @Nullable StorageEngine engine, Contents<?> contents) {
    if (network != null) {
      network.close();
    }
    if (engine != null) {
      engine.close();
    }
    contents.release();
  }
}
