package dengine.server.config;

import dengine.api.ReadPolicy;
import dengine.engine.SnapshotOptions;
import dengine.kv.Limits;
import dengine.kv.VersionHistory;
import dengine.kv.watch.WatchLimits;
import dengine.raft.RaftOptions;
import dengine.tls.NodeTls;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/// The validated settings of a node, whether it is a server or embedded in an application.
/// `docs/configuration.md` describes each setting.
///
/// @param nodeId this node's id
/// @param clusterId the cluster's id; empty to derive it from the members
/// @param listenAddress the address on which the node listens for peers and clients
/// @param members all initial members, including this node
/// @param dataDir the directory for all files
/// @param raft limits and intervals of the Raft core
/// @param strategy when the node may acknowledge a log entry
/// @param flushInterval with [Strategy#MEM_FIRST], the longest time until an entry is synced
/// @param defaultReadPolicy the consistency of reads that do not specify one
/// @param allowClientOverride whether a read may ask for another policy
/// @param defaultDeadline the timeout for a request without a deadline
/// @param limits the maximum sizes of keys, values and requests
/// @param snapshots when snapshots are taken, how many are kept, and how they are sent
/// @param watch limits of watches and their history
/// @param join how the node joins an existing cluster; null if it starts a new one with `members`.
///     For a joining node, `members` contains only the node itself
/// @param stateMachine where keys and values are stored
/// @param httpAddress the address for health and metrics over HTTP; empty for none
/// @param effective every setting with its value and the origin of that value
/// @param warnings one line for each setting that is accepted, but has no effect or is probably a
///     mistake
/// @param tls the TLS settings for peer and client connections
/// @param administratorFile name and password of a user who becomes an administrator
/// @param auditFile where the node writes the audit log
/// @param keepsHistory whether the node records history from startup
/// @param history the history retention limits
/// @param isDeployedInPod whether the settings were read from a file or from variables, on
///     Kubernetes
/// @param hasPort false if the node has no address, so that `listenAddress` is only a placeholder
@SuppressWarnings("InvalidBlockTag")
public record ServerConfig(
    int nodeId,
    OptionalLong clusterId,
    HostPort listenAddress,
    List<ClusterMember> members,
    Path dataDir,
    RaftOptions raft,
    Strategy strategy,
    Duration flushInterval,
    ReadPolicy defaultReadPolicy,
    boolean allowClientOverride,
    Duration defaultDeadline,
    Limits limits,
    SnapshotOptions snapshots,
    WatchLimits watch,
    @Nullable JoinSettings join,
    StateMachineKind stateMachine,
    Optional<HostPort> httpAddress,
    List<EffectiveSetting> effective,
    List<String> warnings,
    NodeTls tls,
    Optional<Path> administratorFile,
    Optional<Path> auditFile,
    boolean keepsHistory,
    VersionHistory.Bounds history,
    boolean isDeployedInPod,
    boolean hasPort) {

  /// Makes unmodifiable copies of the lists.
  ///
  /// @hidden
  @ApiStatus.Internal
  public ServerConfig {
    members = List.copyOf(members);
    effective = List.copyOf(effective);
    warnings = List.copyOf(warnings);
  }

  /// The setting `cluster.auto_upgrade`: whether this node lets the cluster version rise
  /// automatically.
  public boolean autoUpgrade() {
    return value(Settings.AUTO_UPGRADE).orElseThrow();
  }

  /// The setting `cluster.auto_repair`: whether this node replaces a diverged or corrupt state
  /// instead of stopping.
  ///
  /// @hidden
  @ApiStatus.Internal
  public boolean autoRepair() {
    return value(Settings.AUTO_REPAIR).orElseThrow();
  }

  /// The setting `cluster.member_pattern`, with `initial_size` and `first_ordinal`.
  ///
  /// @hidden
  @ApiStatus.Internal
  public Optional<MemberPattern> memberPattern() {
    return value(Settings.MEMBER_PATTERN)
        .map(
            address ->
                new MemberPattern(
                    address,
                    value(Settings.INITIAL_SIZE).orElseThrow(),
                    value(Settings.FIRST_ORDINAL).orElseThrow()));
  }

  /// The initial members of the cluster, even if this node joins it. Empty if they are not set.
  ///
  /// @hidden
  @ApiStatus.Internal
  public List<ClusterMember> initialMembers() {
    return memberPattern()
        .map(MemberPattern::initialMembers)
        .or(() -> value(Settings.INITIAL_CLUSTER))
        .orElse(List.of());
  }

  /// The setting `cluster.serve_clients`; empty if the kind of node decides.
  ///
  /// @hidden
  @ApiStatus.Internal
  public Optional<Boolean> serveClients() {
    return value(Settings.SERVE_CLIENTS);
  }

  /// The setting `cluster.join_timeout`.
  ///
  /// @hidden
  @ApiStatus.Internal
  public Duration joinTimeout() {
    return value(Settings.JOIN_TIMEOUT).orElseThrow();
  }

  /// The setting `cluster.eager_rollout`: whether this node takes over from a leader with an older
  /// release of the application without waiting for a majority to run the new one.
  ///
  /// @hidden
  @ApiStatus.Internal
  public boolean eagerRollout() {
    return value(Settings.EAGER_ROLLOUT).orElseThrow();
  }

  /// The setting `cluster.priority`.
  public int priority() {
    return value(Settings.PRIORITY).orElseThrow();
  }

  /// The setting `cluster.zone`.
  public Optional<String> zone() {
    return value(Settings.ZONE);
  }

  /// The setting `storage.rocksdb_memory`.
  ///
  /// @hidden
  @ApiStatus.Internal
  public Optional<Long> rocksDbMemory() {
    return value(Settings.ROCKSDB_MEMORY);
  }

  /// The setting `storage.rocksdb_link_snapshots`.
  ///
  /// @hidden
  @ApiStatus.Internal
  public boolean rocksDbLinkSnapshots() {
    return value(Settings.ROCKSDB_LINK_SNAPSHOTS).orElseThrow();
  }

  /// The setting `monitoring.console_keys`; empty if the console shows data only while
  /// authentication is on.
  ///
  /// @hidden
  @ApiStatus.Internal
  public Optional<Boolean> consoleKeys() {
    return value(Settings.CONSOLE_KEYS);
  }

  /// The setting `monitoring.service_tools`.
  ///
  /// @hidden
  @ApiStatus.Internal
  public boolean serviceTools() {
    return value(Settings.SERVICE_TOOLS).orElseThrow();
  }

  /// The setting `monitoring.data_tools`.
  ///
  /// @hidden
  @ApiStatus.Internal
  public boolean dataTools() {
    return value(Settings.DATA_TOOLS).orElseThrow();
  }

  /// The setting `monitoring.service_api`.
  ///
  /// @hidden
  @ApiStatus.Internal
  public boolean serviceApi() {
    return value(Settings.SERVICE_API).orElseThrow();
  }

  /// The setting `monitoring.service_api_address`.
  ///
  /// @hidden
  @ApiStatus.Internal
  public Optional<HostPort> serviceApiAddress() {
    int first = value(Settings.FIRST_ORDINAL).orElseThrow();
    return value(Settings.SERVICE_API_ADDRESS)
        .map(at -> OrdinalSettings.withOrdinal(at, nodeId, first));
  }

  /// The setting `monitoring.slow_request_threshold`.
  ///
  /// @hidden
  @ApiStatus.Internal
  public Duration slowRequestThreshold() {
    return value(Settings.SLOW_REQUEST).orElseThrow();
  }

  /// The setting `backup.directory`.
  ///
  /// @hidden
  @ApiStatus.Internal
  public Optional<Path> backupDirectory() {
    return value(Settings.BACKUP_DIRECTORY);
  }

  /// The setting `backup.interval`.
  ///
  /// @hidden
  @ApiStatus.Internal
  public Duration backupInterval() {
    return value(Settings.BACKUP_INTERVAL).orElseThrow();
  }

  /// The setting `backup.retain`.
  ///
  /// @hidden
  @ApiStatus.Internal
  public int backupRetain() {
    return value(Settings.BACKUP_RETAIN).orElseThrow();
  }

  /// The setting `backup.continuous`.
  ///
  /// @hidden
  @ApiStatus.Internal
  public boolean backupContinuous() {
    return value(Settings.BACKUP_CONTINUOUS).orElseThrow();
  }

  /// Reads a setting that has no component of its own from [#effective].
  private <T> Optional<T> value(Setting<T> setting) {
    return effective.stream()
        .filter(one -> one.key().equals(setting.key()) && !one.toml().isEmpty())
        .findFirst()
        .map(one -> setting.fromToml(one.toml()))
        .or(setting::defaultValue);
  }

  /// The defaults: a cluster of one node, with its data in `./data`, listening on `127.0.0.1:9081`.
  public static ServerConfig defaults() {
    return builder().build();
  }

  /// Loads a file; environment variables of this process override it.
  ///
  /// @throws ConfigException if the file or a variable is invalid
  public static ServerConfig load(Path file) {
    return builder().file(file).environment(System.getenv()).build();
  }

  /// Returns a builder that combines the defaults, a file, environment variables and values set in
  /// code; later ones override earlier ones.
  public static ServerConfigBuilder builder() {
    return new ServerConfigBuilder();
  }

  /// Whether this is a TOML file with at least one setting. Internal: for the Spring Boot starter.
  ///
  /// @hidden
  @ApiStatus.Internal
  public static boolean isConfigFile(Path file) {
    return Files.isRegularFile(file) && !ConfigFile.read(file, new ArrayList<>()).isEmpty();
  }

  /// Formats the members as the environment variable and `--initial-cluster` expect them.
  public static String text(List<ClusterMember> members) {
    return InitialCluster.text(members);
  }
}
