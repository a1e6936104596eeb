package dengine.server.config;

import dengine.api.ReadPolicy;
import dengine.api.WatchOptions;
import dengine.engine.SnapshotOptions;
import dengine.kv.Limits;
import dengine.kv.VersionHistory;
import dengine.kv.watch.WatchLimits;
import dengine.raft.RaftOptions;
import dengine.tls.NodeTls;
import dengine.tls.TlsMode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// All settings, in the order of the file.
final class Settings {

  private Settings() {}

  private static final RaftOptions RAFT = RaftOptions.DEFAULT;
  private static final SnapshotOptions SNAPSHOT = SnapshotOptions.DEFAULT;
  private static final Limits LIMITS = Limits.DEFAULT;
  private static final WatchLimits WATCH = WatchLimits.DEFAULT;
  private static final VersionHistory.Bounds HISTORY_BOUNDS = VersionHistory.Bounds.DEFAULT;
  private static final Duration MILLISECOND = Duration.ofMillis(1);

  static final Setting<Integer> NODE_ID =
      Setting.of(
          "cluster.node_id", new ValueTypes.WholeNumber(1, Integer.MAX_VALUE), 1, "this node's id");
  static final Setting<Long> CLUSTER_ID =
      Setting.optional(
          "cluster.cluster_id",
          new ValueTypes.HexId(),
          "the cluster's id; by default derived from the initial members, or random for a single"
              + " node");
  static final Setting<HostPort> LISTEN_ADDRESS =
      Setting.of(
          "cluster.listen_address",
          new ValueTypes.Address(0),
          new HostPort("127.0.0.1", 9081),
          "the address on which this node listens for peers and clients");
  static final Setting<List<ClusterMember>> INITIAL_CLUSTER =
      Setting.optional(
          "cluster.initial_cluster",
          new InitialCluster(),
          "all initial members, including this node; by default this node alone");
  static final Setting<List<HostPort>> JOIN =
      Setting.optional(
          "cluster.join",
          new ValueTypes.AddressList(),
          "addresses of one or more members of an existing cluster to join; without them the node"
              + " starts a new cluster with the initial members");
  static final Setting<Boolean> JOIN_READ_ONLY =
      Setting.of(
          "cluster.join_read_only",
          new ValueTypes.TrueOrFalse(),
          false,
          "whether a joining node stays a learner and never gets a vote");
  static final Setting<Integer> JOIN_REPLACES =
      Setting.of(
          "cluster.join_replaces",
          new ValueTypes.WholeNumber(0, Integer.MAX_VALUE),
          0,
          "the id of a member that leaves when the joining node gets its vote; 0 for none");
  static final Setting<Duration> JOIN_TIMEOUT =
      Setting.of(
          "cluster.join_timeout",
          new UnitValues.TimeSpan(Duration.ofMillis(100), Duration.ofHours(1)),
          Duration.ofSeconds(30),
          "a joining node that no member accepts within this time does not start");
  static final Setting<Boolean> AUTO_UPGRADE =
      Setting.of(
          "cluster.auto_upgrade",
          new ValueTypes.TrueOrFalse(),
          true,
          "whether the cluster version rises automatically once all members support a higher one;"
              + " false on any member keeps a rollback possible until 'dengine upgrade' is run");
  static final Setting<Boolean> AUTO_REPAIR =
      Setting.of(
          "cluster.auto_repair",
          new ValueTypes.TrueOrFalse(),
          true,
          "whether this node rebuilds its state from a healthy member when the state is corrupt or"
              + " differs from the majority's; with false, the node stops instead");
  static final Setting<Path> DB_ROOT_DIR =
      Setting.of(
          "cluster.db_root_dir",
          new ValueTypes.Folder(),
          Path.of("data"),
          "the directory for all files of the node");

  static final Setting<Duration> DEADLINE =
      Setting.of(
          "raft.general_raft_timeout_duration_in_ms",
          new UnitValues.TimeSpan(MILLISECOND, Duration.ofHours(1)),
          Duration.ofSeconds(5),
          "how long the server works on a request without a deadline");
  static final Setting<Duration> ELECTION_TIMEOUT_MIN =
      Setting.of(
          "raft.election.election_timeout_min",
          new UnitValues.TimeSpan(Duration.ofMillis(10), Duration.ofMinutes(10)),
          RAFT.electionTimeout(),
          "the election timeout: a follower that lost its connection to the leader starts an"
              + " election after this time, and one that only hears nothing after two to three"
              + " times this");
  static final Setting<Duration> ELECTION_TIMEOUT_MAX =
      Setting.optional(
          "raft.election.election_timeout_max",
          new UnitValues.TimeSpan(Duration.ofMillis(11), Duration.ofMinutes(20)),
          "accepted for files of the original, without effect: the longest election timeout is"
              + " always twice the minimum; must be more than the minimum");
  static final Setting<Duration> HEARTBEAT =
      Setting.of(
          "raft.replication.rpc_append_entries_clock_in_ms",
          new UnitValues.TimeSpan(MILLISECOND, Duration.ofMinutes(5)),
          RAFT.heartbeatInterval(),
          "interval of a leader's heartbeats; less than election_timeout_min");
  static final Setting<Long> MAX_MESSAGE =
      bytes(
          "raft.replication.max_message_size",
          RAFT.maxMessageBytes(),
          "of entries in one message to a peer");
  static final Setting<Integer> MAX_INFLIGHT_MESSAGES =
      Setting.of(
          "raft.replication.max_inflight_messages",
          new ValueTypes.WholeNumber(1, 1024),
          RAFT.maxInflightMessages(),
          "most unanswered messages per peer");
  static final Setting<Long> MAX_INFLIGHT =
      bytes(
          "raft.replication.max_inflight_size",
          RAFT.maxInflightBytes(),
          "of unanswered entries per peer");
  static final Setting<Strategy> STRATEGY =
      Setting.of(
          "raft.persistence.strategy",
          new ValueTypes.Choice<>(
              names(Map.of(Strategy.DISK_FIRST, "DiskFirst", Strategy.MEM_FIRST, "MemFirst"))),
          Strategy.DISK_FIRST,
          "an acknowledged write is synced to the disks of a majority (DiskFirst), or held by their"
              + " operating systems (MemFirst)");
  static final Setting<StateMachineKind> STATE_MACHINE =
      Setting.of(
          "storage.state_machine",
          new ValueTypes.Choice<>(
              names(
                  Map.of(StateMachineKind.MEMORY, "memory", StateMachineKind.ROCKSDB, "rocksdb"))),
          StateMachineKind.MEMORY,
          "where keys and values are stored; members of one cluster may differ");
  static final Setting<Duration> FLUSH_INTERVAL =
      Setting.of(
          "raft.persistence.flush_interval",
          new UnitValues.TimeSpan(MILLISECOND, Duration.ofMinutes(1)),
          Duration.ofMillis(50),
          "with MemFirst, the longest time until a write is synced to disk");
  static final Setting<ReadPolicy> DEFAULT_POLICY =
      Setting.of(
          "raft.read_consistency.default_policy",
          new ValueTypes.Choice<>(
              names(
                  Map.of(
                      ReadPolicy.LINEARIZABLE,
                      "LinearizableRead",
                      ReadPolicy.LEASE,
                      "LeaseRead",
                      ReadPolicy.EVENTUAL,
                      "EventualConsistency"))),
          ReadPolicy.LINEARIZABLE,
          "the consistency of reads that do not ask for one");
  static final Setting<Boolean> ALLOW_CLIENT_OVERRIDE =
      Setting.of(
          "raft.read_consistency.allow_client_override",
          new ValueTypes.TrueOrFalse(),
          true,
          "whether a read may ask for another policy");
  static final Setting<Double> CLOCK_DRIFT_BOUND =
      Setting.of(
          "raft.read_consistency.clock_drift_bound",
          new ValueTypes.Fraction(0, 0.5),
          RAFT.clockDriftBound(),
          "how much faster one node's clock may run than another's, as a fraction; leases are"
              + " shorter by it");
  static final Setting<Integer> MAX_PENDING_READS =
      Setting.of(
          "raft.backpressure.max_pending_reads",
          new ValueTypes.WholeNumber(1, 100_000_000),
          RAFT.maxPendingReads(),
          "most linearizable reads that wait for a majority to confirm the leader; further ones are"
              + " refused");
  static final Setting<Long> MAX_UNAPPLIED =
      bytes(
          "raft.backpressure.max_unapplied_size",
          RAFT.maxUnappliedBytes(),
          "of entries not applied yet; above it the leader refuses writes");
  static final Setting<Long> MAX_TAIL =
      bytes(
          "raft.backpressure.max_tail_size",
          RAFT.maxTailBytes(),
          "of recent entries kept in memory for slow followers");
  static final Setting<Long> MAX_APPLY =
      bytes(
          "raft.backpressure.max_apply_size",
          RAFT.maxApplyBytes(),
          "of entries applied in one batch");

  static final Setting<Long> CATCHUP_THRESHOLD =
      Setting.of(
          "raft.learner_catchup_threshold",
          new ValueTypes.LongNumber(0, 1_000_000_000_000L),
          RAFT.promotionLag(),
          "a learner gets a vote when it is at most this many entries behind");
  static final Setting<Boolean> ODD_VOTERS =
      Setting.of(
          "raft.membership.odd_voters",
          new ValueTypes.TrueOrFalse(),
          RAFT.oddVoters(),
          "whether learners get votes only when that makes the number of voters odd");
  static final Setting<Boolean> SNAPSHOTS =
      Setting.of(
          "raft.snapshot.enable",
          new ValueTypes.TrueOrFalse(),
          true,
          "whether snapshots are taken automatically");
  static final Setting<Long> SNAPSHOT_ENTRIES =
      Setting.of(
          "raft.snapshot.max_log_entries_before_snapshot",
          new ValueTypes.LongNumber(1, 1_000_000_000_000L),
          100_000L,
          "a snapshot is taken after this many entries");
  static final Setting<Long> SNAPSHOT_BYTES =
      Setting.of(
          "raft.snapshot.max_log_size_before_snapshot",
          new UnitValues.ByteSize(1 << 10, 1L << 40),
          256L << 20,
          "or after entries of this size");
  static final Setting<Duration> SNAPSHOT_AGE =
      Setting.of(
          "raft.snapshot.max_age",
          new UnitValues.TimeSpan(Duration.ofSeconds(1), Duration.ofDays(3650)),
          Duration.ofHours(1),
          "or after this time, if anything was applied");
  static final Setting<Integer> SNAPSHOT_RETAIN =
      Setting.of(
          "raft.snapshot.cleanup_retain_count",
          new ValueTypes.WholeNumber(1, 1000),
          SNAPSHOT.retainCount(),
          "how many snapshots are kept");
  static final Setting<Long> RETAINED_ENTRIES =
      Setting.of(
          "raft.snapshot.retained_log_entries",
          new ValueTypes.LongNumber(0, 1_000_000_000_000L),
          SNAPSHOT.retainedLogEntries(),
          "most log entries kept before the newest snapshot, for nodes that return after an"
              + " outage");
  static final Setting<Long> RETAINED_BYTES =
      Setting.of(
          "raft.snapshot.retained_log_size",
          new UnitValues.ByteSize(0, 1L << 40),
          SNAPSHOT.retainedLogBytes(),
          "and most bytes of them");
  static final Setting<Long> WRITE_RATE =
      Setting.of(
          "raft.snapshot.write_rate",
          new UnitValues.ByteSize(64 << 10, 1L << 40),
          SNAPSHOT.writeBytesPerSecond(),
          "bytes per second at which a snapshot is written, unless the next one is already due");
  static final Setting<Long> CHUNK_SIZE =
      Setting.of(
          "raft.snapshot.chunk_size",
          new UnitValues.ByteSize(1 << 10, 1 << 20),
          (long) SNAPSHOT.pieceBytes(),
          "size of the pieces in which a snapshot is sent");
  static final Setting<Integer> MAX_BANDWIDTH =
      Setting.of(
          "raft.snapshot.max_bandwidth_mbps",
          new ValueTypes.WholeNumber(0, 1_000_000),
          0,
          "megabits per second for all snapshots together that this node sends; 0 for no limit");

  static final Setting<Integer> WATCH_HISTORY =
      Setting.of(
          "raft.watch.event_queue_size",
          new ValueTypes.WholeNumber(1, WatchLimits.LARGEST_HISTORY),
          WATCH.historySize(),
          "most changes kept for watches that are behind or start in the past");
  static final Setting<Long> WATCH_HISTORY_BYTES =
      Setting.of(
          "raft.watch.event_queue_bytes",
          new UnitValues.ByteSize(1, 1L << 40),
          WATCH.historyBytes(),
          "and most bytes of them");
  static final Setting<Integer> WATCH_BUFFER =
      Setting.of(
          "raft.watch.watcher_buffer_size",
          new ValueTypes.WholeNumber(1, WatchOptions.LARGEST_BUFFER),
          WATCH.bufferSize(),
          "most events buffered for one watch; a watch that exceeds it is canceled");
  static final Setting<Long> WATCH_BUFFER_BYTES =
      Setting.of(
          "raft.watch.watcher_buffer_bytes",
          new UnitValues.ByteSize(1, 1L << 40),
          WATCH.bufferBytes(),
          "and most bytes of them, if there is more than one");
  static final Setting<Integer> MAX_WATCHERS =
      Setting.of(
          "raft.watch.max_watcher_count",
          new ValueTypes.WholeNumber(0, Integer.MAX_VALUE),
          WATCH.maxWatchers(),
          "most watches at a time; further ones are refused");
  static final Setting<Duration> WATCH_HEARTBEAT =
      Setting.of(
          "raft.watch.heartbeat_interval_ms",
          new UnitValues.TimeSpan(Duration.ZERO, Duration.ofDays(1)),
          WATCH.progressInterval(),
          "about how often a watch gets a progress event, also of etcd's clients; 0 for never");

  static final Setting<Boolean> HISTORY =
      Setting.of(
          "storage.history.enable",
          new ValueTypes.TrueOrFalse(),
          false,
          "whether the node always keeps replaced versions of keys, for reads at past revisions");
  static final Setting<Integer> HISTORY_VERSIONS =
      Setting.of(
          "storage.history.max_versions",
          new ValueTypes.WholeNumber(1, 1_000_000_000),
          HISTORY_BOUNDS.versions(),
          "most replaced versions kept");
  static final Setting<Long> HISTORY_BYTES =
      Setting.of(
          "storage.history.max_size",
          new UnitValues.ByteSize(1 << 10, 1L << 40),
          HISTORY_BOUNDS.bytes(),
          "and most bytes of them in memory");
  static final Setting<Duration> HISTORY_AGE =
      Setting.of(
          "storage.history.max_age",
          new UnitValues.TimeSpan(Duration.ofSeconds(1), Duration.ofDays(3650)),
          Duration.ofMillis(HISTORY_BOUNDS.millis()),
          "and how long each is kept");

  static final Setting<Long> MAX_KEY =
      limit("max_key_size", Limits.LONGEST_KEY, LIMITS.maxKeyBytes(), "a key");
  static final Setting<Long> MAX_VALUE =
      limit("max_value_size", Limits.LARGEST_REQUEST, LIMITS.maxValueBytes(), "a value");
  static final Setting<Long> MAX_REQUEST =
      limit(
          "max_request_size",
          Limits.LARGEST_REQUEST,
          LIMITS.maxRequestBytes(),
          "a request with all its keys and values");
  static final Setting<Integer> MAX_KEYS_PER_READ =
      Setting.of(
          "limits.max_keys_per_read",
          new ValueTypes.WholeNumber(1, 1_000_000),
          LIMITS.maxKeysPerRead(),
          "most keys that one read may ask for");

  static final Setting<Long> MAX_DATA =
      Setting.optional(
          "limits.max_data_size",
          new UnitValues.ByteSize(1 << 20, 1L << 50),
          "largest size of all keys and values together; beyond it only writes that need no more"
              + " room are taken. By default 40 % of the largest heap, or with rocksdb 90 % of the"
              + " disk");

  static final Setting<HostPort> HTTP_ADDRESS =
      Setting.optional(
          "monitoring.http_address",
          new ValueTypes.Address(0),
          "the address for health and metrics over HTTP; without it there is no HTTP");

  static final Setting<TlsMode> TLS_MODE =
      Setting.of(
          "security.tls.mode",
          new ValueTypes.Choice<>(
              names(
                  Map.of(
                      TlsMode.OFF,
                      "off",
                      TlsMode.ACCEPT,
                      "accept",
                      TlsMode.PREFER,
                      "prefer",
                      TlsMode.REQUIRE,
                      "require"))),
          TlsMode.OFF,
          "what the node speaks: in the clear only; both, and with peers in the clear; both, and"
              + " with peers TLS; TLS only");
  static final Setting<Path> TLS_CERTIFICATE =
      pem("certificate", "this node's certificate, followed by those that lead to its authority");
  static final Setting<Path> TLS_KEY = pem("key", "its private key");
  static final Setting<Path> TLS_KEY_PASSWORD =
      Setting.optional(
          "security.tls.key_password_file",
          new ValueTypes.ExistingFile(),
          "a file whose first line is the password of an encrypted key");
  static final Setting<Path> TLS_AUTHORITY =
      pem("authority", "the certificates of the authorities of clients, and of peers");
  static final Setting<Path> TLS_PEER_AUTHORITY =
      pem("peer_authority", "those of peers, if they have an authority of their own");
  static final Setting<List<String>> TLS_PEER_NAMES =
      Setting.of(
          "security.tls.peer_names",
          new ValueTypes.Names(),
          NodeTls.OFF.peerNames(),
          "a peer's certificate must have one of these names; *. at the start stands for one"
              + " label");
  static final Setting<Boolean> TLS_CLIENT_CERTIFICATES =
      Setting.of(
          "security.tls.client_certificates",
          new ValueTypes.TrueOrFalse(),
          false,
          "whether clients have to show a certificate of the authority");

  static final Setting<Path> ADMINISTRATOR_FILE =
      Setting.optional(
          "security.administrator_file",
          new ValueTypes.ExistingFile(),
          "the way back in without a password: as soon as this node leads, the user in this file's"
              + " first line is an administrator with the password in the second");

  static final Setting<Path> AUDIT_FILE =
      Setting.optional(
          "security.audit_file",
          new ValueTypes.Folder(),
          "who did what: a line for each call, with keys and without values; a new file at 100 MiB,"
              + " ten are kept. Without it nothing is written");

  /// Every setting, in the order of the file. Settings of one TOML table stand together, because a
  /// file may open each table only once.
  static final List<Setting<?>> ALL =
      List.of(
          NODE_ID,
          CLUSTER_ID,
          LISTEN_ADDRESS,
          INITIAL_CLUSTER,
          JOIN,
          JOIN_READ_ONLY,
          JOIN_REPLACES,
          JOIN_TIMEOUT,
          AUTO_UPGRADE,
          AUTO_REPAIR,
          DB_ROOT_DIR,
          DEADLINE,
          CATCHUP_THRESHOLD,
          ELECTION_TIMEOUT_MIN,
          ELECTION_TIMEOUT_MAX,
          HEARTBEAT,
          MAX_MESSAGE,
          MAX_INFLIGHT_MESSAGES,
          MAX_INFLIGHT,
          STRATEGY,
          FLUSH_INTERVAL,
          DEFAULT_POLICY,
          ALLOW_CLIENT_OVERRIDE,
          CLOCK_DRIFT_BOUND,
          MAX_PENDING_READS,
          MAX_UNAPPLIED,
          MAX_APPLY,
          MAX_TAIL,
          ODD_VOTERS,
          SNAPSHOTS,
          SNAPSHOT_ENTRIES,
          SNAPSHOT_BYTES,
          SNAPSHOT_AGE,
          SNAPSHOT_RETAIN,
          RETAINED_ENTRIES,
          RETAINED_BYTES,
          WRITE_RATE,
          CHUNK_SIZE,
          MAX_BANDWIDTH,
          WATCH_HISTORY,
          WATCH_HISTORY_BYTES,
          WATCH_BUFFER,
          WATCH_BUFFER_BYTES,
          MAX_WATCHERS,
          WATCH_HEARTBEAT,
          STATE_MACHINE,
          HISTORY,
          HISTORY_VERSIONS,
          HISTORY_BYTES,
          HISTORY_AGE,
          MAX_KEY,
          MAX_VALUE,
          MAX_REQUEST,
          MAX_KEYS_PER_READ,
          MAX_DATA,
          HTTP_ADDRESS,
          ADMINISTRATOR_FILE,
          AUDIT_FILE,
          TLS_MODE,
          TLS_CERTIFICATE,
          TLS_KEY,
          TLS_KEY_PASSWORD,
          TLS_AUTHORITY,
          TLS_PEER_AUTHORITY,
          TLS_PEER_NAMES,
          TLS_CLIENT_CERTIFICATES);

  /// The setting of this name.
  static Optional<Setting<?>> named(String key) {
    return ALL.stream().filter(setting -> setting.key().equals(key)).findFirst();
  }

  private static Setting<Path> pem(String name, String what) {
    return Setting.optional(
        "security.tls." + name, new ValueTypes.ExistingFile(), "a PEM file: " + what);
  }

  private static Setting<Long> bytes(String key, long standard, String what) {
    return Setting.of(
        key, new UnitValues.ByteSize(1L << 10, 1L << 30), standard, "most bytes " + what);
  }

  private static Setting<Long> limit(String name, long largest, long standard, String what) {
    return Setting.of(
        "limits." + name, new UnitValues.ByteSize(1, largest), standard, "largest size of " + what);
  }

  private static <E extends Enum<E>> EnumMap<E, String> names(Map<E, String> names) {
    return new EnumMap<>(names);
  }
}
