package dengine.embedded;

import dengine.engine.Persistence;
import dengine.kv.provider.StoreProvider;
import dengine.server.config.ConfigException;
import dengine.server.config.HostPort;
import dengine.server.config.JoinSettings;
import dengine.server.config.ServerConfig;
import java.util.List;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/// Applies a [ServerConfig] to a node, for servers and embedded nodes alike.
final class ServerSettings {

  private static final System.Logger LOG = System.getLogger(ServerSettings.class.getName());

  private ServerSettings() {}

  static EngineConfig translate(ServerConfig config) {
    List<MemberAddress> members =
        config.members().stream()
            .map(m -> new MemberAddress(m.id(), m.address().toString(), m.learner()))
            .toList();
    return new EngineConfig(
        config.nodeId(),
        config.clusterId(),
        members,
        config.dataDir(),
        config.raft(),
        switch (config.strategy()) {
          case DISK_FIRST -> new Persistence.DiskFirst();
          case MEM_FIRST -> new Persistence.MemFirst(config.flushInterval());
        },
        config.limits(),
        config.defaultReadPolicy(),
        config.allowClientOverride(),
        config.defaultDeadline(),
        config.snapshots(),
        config.watch(),
        join(config.join()),
        config.tls(),
        config.keepsHistory(),
        config.history());
  }

  private static @Nullable Join join(@Nullable JoinSettings settings) {
    return settings == null
        ? null
        : new Join(
            settings.seeds().stream().map(HostPort::toString).toList(),
            settings.readOnly(),
            settings.replaces(),
            settings.timeout());
  }

  /// Finds the service of `dengine-rocksdb`.
  ///
  /// @throws ConfigException if the application does not have RocksDB
  static StoreProvider findRocksDb(ServerConfig config) {
    return ServiceLoader.load(StoreProvider.class, StoreProvider.class.getClassLoader())
        .findFirst()
        .orElseThrow(() -> UnsupportedSettings.missingRocksDb(config));
  }

  /// Replaces the address of a single node by the one at which it really listens: with port 0 in
  /// its configuration the operating system chose one, and clients are sent to this address.
  ///
  /// A node whose own address in `initial_cluster` differs from `listen_address` keeps it: that
  /// address goes into the log, and nodes that join use it.
  static EngineConfig reachableAt(ServerConfig server, EngineConfig config, String address) {
    boolean asked = server.members().getFirst().address().equals(server.listenAddress());
    if (config.members().size() > 1 || !asked) {
      return config;
    }
    return config.toBuilder()
        .clusterId(config.effectiveClusterId())
        .node(config.nodeId(), List.of(MemberAddress.voter(config.nodeId(), reachable(address))))
        .build();
  }

  /// An address at which other machines reach this one, in place of one that stands for every
  /// interface: another node would find itself there.
  private static String reachable(String address) {
    HostPort listened = HostPort.parse(address);
    if (!InetAddresses.isWildcard(listened.host())) {
      return address;
    }
    String found = new HostPort(InetAddresses.ofThisMachine(), listened.port()).toString();
    LOG.log(
        System.Logger.Level.WARNING,
        "event=address-chosen listen={0} address={1} detail=\"this address is advertised"
            + " to peers and clients; to choose another, set cluster.initial_cluster to"
            + " ID=host:port\"",
        address,
        found);
    return found;
  }
}
