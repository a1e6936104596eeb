package dengine.embedded;

import dengine.api.InvalidRequestException;
import dengine.api.NewMember;
import dengine.engine.Node;
import dengine.engine.ReplicaStatus;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.Transport;
import dengine.grpc.admin.JoinClient;
import dengine.grpc.peer.PeerSecurity;
import dengine.operations.OrdinalStart;
import dengine.raft.ClusterVersion;
import dengine.raft.Membership;
import dengine.server.config.MemberPattern;
import dengine.server.config.ServerConfig;
import dengine.storage.FileStorageEngine;
import dengine.storage.StorageOptions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Finds a node's cluster: discovers the cluster's id before anything is written, and asks the
/// cluster to add the node once it is running.
final class ClusterJoin {
  private final EngineConfig config;
  private final String machine;
  private final @Nullable StorageEngine given;
  private final StorageOptions options;
  private final ServerConfig settings;

  /// Null unless the node is an initial member of a [MemberPattern].
  private final @Nullable OrdinalStart ordinal;

  /// @param machine the name of the node's state machine, which the cluster to join must run too
  /// @param given the application's storage; null for files in the data directory
  ClusterJoin(
      EngineConfig config,
      String machine,
      @Nullable StorageEngine given,
      StorageOptions options,
      ServerConfig settings) {
    this.config = config;
    this.machine = machine;
    this.given = given;
    this.options = options;
    this.settings = settings;
    this.ordinal =
        settings
            .memberPattern()
            .filter(unused -> config.join() == null && config.members().size() > 1)
            .map(pattern -> new OrdinalStart(pattern, config.nodeId(), this::findExisting))
            .orElse(null);
  }

  /// Fills in the cluster's id: the one in the node's data or, on a new disk, the one of the
  /// cluster to join. A single node on a new disk gets a random id, so that two single nodes that
  /// use one address one after the other are never mistaken for each other.
  ///
  /// @param checkMachine whether to ask the cluster to join for its state machine, even if the
  ///     configuration has its id
  EngineConfig locate(RandomGenerator random, boolean checkMachine) {
    if (config.clusterId().isEmpty() && (ordinal != null || !config.isClusterKnown())) {
      return config.withClusterId(
          owner().map(MetaStore.Identity::clusterId).orElseGet(() -> clusterOfNewDisk(random)));
    }
    Join join = config.join();
    if (checkMachine && join != null && owner().isEmpty()) {
      var unused = find(join);
    }
    return config;
  }

  /// Turns an initial member of a pattern into a joining node if its cluster already exists.
  EngineConfig chooseRole(EngineConfig located, StorageEngine storage) {
    List<String> seeds =
        ordinal == null ? List.of() : ordinal.seeds(storage, config.effectiveClusterId());
    return seeds.isEmpty()
        ? located
        : located.toBuilder()
            .node(located.nodeId(), List.of(located.self()))
            .join(new Join(seeds, false, 0, settings.joinTimeout()))
            .build();
  }

  private Optional<JoinClient.Cluster> findExisting(List<String> addresses) {
    try (PeerSecurity security = PeerSecurity.of(config.tls())) {
      return JoinClient.findExisting(addresses, security, machine);
    }
  }

  private Optional<MetaStore.Identity> owner() {
    return given == null
        ? FileStorageEngine.owner(config.dataDir(), options)
        : given.meta().identity();
  }

  private JoinClient.Cluster find(Join join) {
    try (PeerSecurity security = PeerSecurity.of(config.tls())) {
      return JoinClient.find(join.seeds(), security, machine, join.timeout());
    }
  }

  private long clusterOfNewDisk(RandomGenerator random) {
    Join join = config.join();
    if (join != null) {
      return find(join).clusterId();
    }
    if (ordinal != null) {
      return ordinal.clusterOfNewDisk(config.effectiveClusterId());
    }
    long drawn = random.nextLong();
    while (drawn == 0) {
      drawn = random.nextLong();
    }
    return drawn;
  }

  /// Waits until the node is a member, unless it knows that it is one.
  ///
  /// @return the members' addresses by id, if the cluster had to be asked
  Map<Integer, String> join(
      EngineConfig located, Node node, StorageEngine storage, @Nullable Transport transport) {
    Join join = located.join();
    if (join == null || transport == null || node.membership().membership().isMember(node.id())) {
      return Map.of();
    }
    try (PeerSecurity security = PeerSecurity.of(config.tls())) {
      Map<Integer, String> members =
          node.membership().membership().equals(Membership.NONE)
              ? join(join, located.self().address(), security, node, storage)
              : rejoin(join, security, node);
      members.forEach(
          (id, address) -> {
            if (id != node.id()) {
              transport.peer(id, address);
            }
          });
      return members;
    }
  }

  private Map<Integer, String> join(
      Join join, String address, PeerSecurity security, Node node, StorageEngine storage) {
    NewMember self =
        new NewMember(
            node.id(), address, join.readOnly(), storage.meta().incarnation(), join.replaces());
    ClusterVersion newest =
        node.replicas()
            .member(node.id())
            .flatMap(ReplicaStatus.Member::newestVersion)
            .orElseThrow();
    return JoinClient.join(
            join.seeds(),
            security,
            node.identity().clusterId(),
            self,
            machine,
            newest,
            join.timeout())
        .members();
  }

  /// A node that was removed must not join again just because it is started as before. It comes
  /// back only if an operator has added it again.
  private Map<Integer, String> rejoin(Join join, PeerSecurity security, Node node) {
    Map<Integer, String> members =
        JoinClient.find(join.seeds(), security, machine, join.timeout()).members();
    if (!members.containsKey(node.id())) {
      throw new InvalidRequestException(
          "node "
              + node.id()
              + " was removed from its cluster (membership at index "
              + node.membership().index()
              + "): to join again, start it with an empty data directory");
    }
    return members;
  }
}
