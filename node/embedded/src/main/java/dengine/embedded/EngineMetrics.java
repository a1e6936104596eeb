package dengine.embedded;

import dengine.engine.NodeOptions;
import dengine.engine.NodeStatus;
import dengine.engine.ReplicaStatus;
import dengine.engine.SnapshotActivity;
import dengine.engine.SnapshotOptions;
import dengine.engine.spi.Capacity;
import dengine.kv.Footprint;
import dengine.kv.KeyValueStore;
import dengine.kv.watch.WatchLimits;
import dengine.raft.ClusterVersion;
import dengine.raft.RaftOptions;
import dengine.storage.StorageOptions;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// An engine's metrics as Micrometer meters; their names begin with `dengine.`. For applications
/// that use Micrometer anyway: it is an optional dependency of this artifact. `docs/metrics.md`
/// lists them.
///
/// ```java
/// new EngineMetrics(engine).bindTo(registry);
/// ```
///
/// The application need not keep this object. The meters do not keep the engine from being garbage
/// collected; after that they report NaN, or the last count. Reading them asks the node for its
/// status at most twice a second. Safe for any number of threads.
public final class EngineMetrics implements MeterBinder {

  private static final String BYTES = "bytes";
  private static final String SECONDS = "seconds";
  private static final String ENTRIES = "entries";

  /// For counts whose names say what is counted.
  private static final @Nullable String NO_UNIT = null;

  private static final double MILLIS_PER_SECOND = 1000;

  private final EmbeddedEngine engine;
  private final CachedStatus status;

  /// @param engine whose meters these are; each has a tag `node` with its id
  public EngineMetrics(EmbeddedEngine engine) {
    this(engine, new CachedStatus());
  }

  EngineMetrics(EmbeddedEngine engine, CachedStatus status) {
    this.engine = engine;
    this.status = status;
  }

  /// Registers the meters. They replace those of an earlier engine with the same node id in this
  /// registry, so an application may restart its engine.
  @Override
  public void bindTo(MeterRegistry registry) {
    Meters.removeThoseOf(engine.nodeId(), registry);
    Meters meters = new Meters(registry, engine, status);
    EngineConfig config = engine.config();
    bindRaft(meters);
    bindVersions(meters, engine.node().replicas().member(engine.nodeId()));
    bindReplicas(meters);
    bindQueues(meters);
    bindLimits(meters, config.raft(), config.watch());
    bindFailures(meters);
    bindLog(meters, config.snapshots());
    engine
        .files()
        .ifPresent(layout -> bindFiles(meters, config.dataDir(), config.snapshots(), layout));
    bindSnapshots(meters);
    bindTransfers(meters);
    bindStore(meters);
    bindWatches(meters);
    meters.gauge(
        "dengine.tls.certificate.remaining",
        SECONDS,
        "time until the node's certificate expires; not a number without TLS",
        EngineMetrics::certificateSeconds);
    status.listen(new PeerLags(registry, engine, status)::show);
    ReplicaStates states = new ReplicaStates(registry, engine);
    states.show();
    status.listen(_ -> states.show());
  }

  private static double certificateSeconds(EmbeddedEngine engine) {
    return engine
        .certificates()
        .map(own -> (double) Duration.between(Instant.now(), own.expires()).toSeconds())
        .orElse(Double.NaN);
  }

  /// Updates the sets of `dengine.raft.peer.lag` and `dengine.replica.state` meters to the current
  /// members. Without this call a new member's meters may appear only from the second reading on.
  public void refresh() {
    status.of(engine::status);
  }

  private static void bindRaft(Meters meters) {
    meters.statusGauge("dengine.raft.term", NO_UNIT, "the node's term", NodeStatus::term);
    meters.statusGauge(
        "dengine.raft.last.index",
        NO_UNIT,
        "index of the last entry in the node's log",
        NodeStatus::lastIndex);
    meters.statusGauge(
        "dengine.raft.commit.index",
        NO_UNIT,
        "index of the last committed entry that the node knows of",
        NodeStatus::commitIndex);
    meters.statusGauge(
        "dengine.raft.applied.index",
        NO_UNIT,
        "index of the last entry applied to the state machine",
        NodeStatus::appliedIndex);
    meters.statusGauge(
        "dengine.raft.leader", NO_UNIT, "node id of the leader, 0 for none", NodeStatus::leader);
    meters.gauge(
        "dengine.raft.leading", NO_UNIT, "1 if this node leads", e -> e.isLeader() ? 1 : 0);
    meters.gauge(
        "dengine.node.serving",
        NO_UNIT,
        "1 if this node serves: it leads, or knows a leader that serves",
        e -> e.lifecycle().state().isServing() ? 1 : 0);
    meters.gauge(
        "dengine.node.ready",
        NO_UNIT,
        "1 if this node is ready for traffic, as `/readyz` reports it",
        e -> isReady(e) ? 1 : 0);
  }

  private static boolean isReady(EmbeddedEngine engine) {
    return engine.lifecycle().state().isServing()
        && !engine.admin().isDraining()
        && engine.node().notReadyReason().isEmpty();
  }

  private static void bindVersions(Meters meters, Optional<ReplicaStatus.Member> self) {
    meters.gauge(
        "dengine.release.info",
        NO_UNIT,
        "always 1; the tag names the release that this node runs",
        Tags.of("release", self.map(ReplicaStatus.Member::release).orElse("")),
        _ -> 1);
    version(meters, "dengine.cluster.version", "the cluster version", ReplicaStatus::version);
    version(
        meters,
        "dengine.cluster.supported.version",
        "the highest cluster version that every member is known to run",
        ReplicaStatus::supported);
  }

  private static void version(
      Meters meters, String name, String meaning, Function<ReplicaStatus, ClusterVersion> value) {
    String description = meaning + ", by part: engine, state_machine";
    meters.gauge(
        name,
        NO_UNIT,
        description,
        Tags.of("part", "engine"),
        e -> value.apply(e.node().replicas()).engine());
    meters.gauge(
        name,
        NO_UNIT,
        description,
        Tags.of("part", "state_machine"),
        e -> value.apply(e.node().replicas()).stateMachine());
  }

  private static void bindReplicas(Meters meters) {
    meters.gauge(
        "dengine.replica.agreed.index",
        NO_UNIT,
        "the last index at which this node's state equaled that of a majority; 0 for none",
        e -> e.node().replicas().agreedIndex());
    meters.counter(
        "dengine.replica.divergences",
        NO_UNIT,
        "times this node found that a member's state, including its own, differs or is corrupt",
        Tags.empty(),
        e -> e.node().replicas().divergences());
    meters.counter(
        "dengine.replica.repairs",
        NO_UNIT,
        "times this node's state was replaced with a healthy member's",
        Tags.empty(),
        e -> e.node().replicas().member(e.nodeId()).map(ReplicaStatus.Member::repairs).orElse(0));
  }

  private static void bindQueues(Meters meters) {
    meters.statusGauge("dengine.engine.calls", NO_UNIT, "calls in progress", s -> s.load().calls());
    meters.statusGauge(
        "dengine.engine.events",
        NO_UNIT,
        "calls and messages that wait for the event loop",
        s -> s.load().events());
    meters.statusGauge(
        "dengine.engine.readers",
        NO_UNIT,
        "reads that wait for the state machine to catch up",
        s -> s.load().readers());
    meters.statusGauge(
        "dengine.log.unwritten",
        NO_UNIT,
        "changes of the log that are not yet durable",
        s -> s.load().core().unwritten());
    meters.statusGauge(
        "dengine.raft.unapplied.bytes",
        NO_UNIT,
        "size of the entries that are not yet applied",
        s -> s.load().core().unappliedBytes());
    meters.statusGauge(
        "dengine.raft.tail.bytes",
        NO_UNIT,
        "size of the recent entries kept in memory",
        s -> s.load().core().tailBytes());
    meters.statusGauge(
        "dengine.raft.pending.reads",
        NO_UNIT,
        "reads that wait until a quorum confirms the leader",
        s -> s.load().core().pendingReads());
  }

  private static void bindLimits(Meters meters, RaftOptions raft, WatchLimits watch) {
    meters.gauge(
        "dengine.engine.limit.calls",
        NO_UNIT,
        "most calls that may wait for the event loop, and most reads that may wait for the state"
            + " machine",
        _ -> NodeOptions.DEFAULT.maxPendingCalls());
    meters.gauge(
        "dengine.raft.limit.unapplied",
        BYTES,
        "most bytes of unapplied entries; beyond it writes are refused",
        _ -> raft.maxUnappliedBytes());
    meters.gauge(
        "dengine.raft.limit.pending.reads",
        NO_UNIT,
        "most reads that may wait until a quorum confirms the leader",
        _ -> raft.maxPendingReads());
    meters.gauge(
        "dengine.watch.limit.watchers",
        NO_UNIT,
        "most watches that may be open",
        _ -> watch.maxWatchers());
  }

  private static void bindFailures(Meters meters) {
    failures(meters, "overloaded", FailedCalls::overloaded);
    failures(meters, "not_leader", FailedCalls::notLeader);
    failures(meters, "unavailable", FailedCalls::unavailable);
    failures(meters, "outcome_unknown", FailedCalls::outcomeUnknown);
    failures(meters, "other", FailedCalls::other);
    meters.counter(
        "dengine.engine.forwarded",
        NO_UNIT,
        "reads and writes that this node has passed on to the leader",
        Tags.empty(),
        e -> e.node().passedOnCalls());
  }

  private static void failures(Meters meters, String reason, ToDoubleFunction<FailedCalls> value) {
    meters.counter(
        "dengine.client.failures",
        NO_UNIT,
        "reads and writes that failed on this node, by reason: overloaded, not_leader, unavailable,"
            + " outcome_unknown, other",
        Tags.of("reason", reason),
        e -> value.applyAsDouble(e.client().failedCalls()));
  }

  private static void bindLog(Meters meters, SnapshotOptions snapshots) {
    meters.timer(
        "dengine.log.fsync",
        "syncs of the log",
        e -> e.node().storageActivity().forces(),
        e -> e.node().storageActivity().forceNanos());
    meters.gauge(
        "dengine.disposal.waiting",
        BYTES,
        "size of the deleted files whose space is still being freed in the background",
        e -> e.node().storageActivity().disposalBytes());
    meters.statusGauge(
        "dengine.log.entries",
        ENTRIES,
        "entries in the log",
        s -> s.lastIndex() - s.history().firstIndex() + 1);
    long entries = snapshots.policy().maxEntries();
    if (entries != Long.MAX_VALUE) {
      double most = snapshots.retainedLogEntries() + 2.0 * entries;
      meters.gauge(
          "dengine.log.limit.entries",
          ENTRIES,
          "entries that a healthy log stays below: the retained ones, and twice the number after"
              + " which a snapshot is taken",
          _ -> most);
    }
  }

  /// What only files in the data directory have.
  private static void bindFiles(
      Meters meters, Path data, SnapshotOptions snapshots, StorageOptions layout) {
    meters.gauge("dengine.log.bytes", BYTES, "size of the log's files", _ -> logBytes(data));
    long bytes = snapshots.policy().maxBytes();
    if (bytes != Long.MAX_VALUE) {
      double most = snapshots.retainedLogBytes() + 2.0 * bytes + 3.0 * layout.segmentBytes();
      meters.gauge(
          "dengine.log.limit.bytes",
          BYTES,
          "size that a healthy log stays below: the retained part, twice the size after which a"
              + " snapshot is taken, and three segments",
          _ -> most);
    }
    meters.gauge(
        "dengine.disk.free",
        BYTES,
        "free space on the disk of the data directory",
        _ -> data.toFile().getUsableSpace());
    meters.gauge(
        "dengine.disk.total",
        BYTES,
        "size of the disk of the data directory",
        _ -> data.toFile().getTotalSpace());
  }

  /// Segments have their full size from the beginning, so this is the disk space they take.
  private static double logBytes(Path directory) {
    long bytes = 0;
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "log-*.seg")) {
      for (Path file : files) {
        bytes += Files.size(file);
      }
    } catch (IOException | DirectoryIteratorException gone) {
      // A segment may be deleted between listing and measuring it: the next reading has the size.
      return Double.NaN;
    }
    return bytes;
  }

  private static void bindSnapshots(Meters meters) {
    meters.statusGauge(
        "dengine.snapshot.age",
        SECONDS,
        "age of the newest snapshot, NaN if there is none",
        s -> newest(s, kept -> kept.ageMillis() / MILLIS_PER_SECOND));
    meters.statusGauge(
        "dengine.snapshot.bytes",
        BYTES,
        "size of the newest snapshot, NaN if there is none",
        s -> newest(s, NodeStatus.Kept::bytes));
    meters.gauge(
        "dengine.snapshot.duration",
        SECONDS,
        "time it took to write the last snapshot",
        e -> e.node().snapshotActivity().lastMillis() / MILLIS_PER_SECOND);
    snapshots(meters, "dengine.snapshot.taken", "snapshots taken", SnapshotActivity::taken);
    snapshots(
        meters,
        "dengine.snapshot.failed",
        "attempts to take a snapshot that failed",
        SnapshotActivity::failed);
  }

  private static double newest(NodeStatus now, ToDoubleFunction<NodeStatus.Kept> value) {
    return now.history().snapshot().map(value::applyAsDouble).orElse(Double.NaN);
  }

  private static void bindTransfers(Meters meters) {
    meters.statusGauge(
        "dengine.transfer.active",
        NO_UNIT,
        "snapshots being sent to or received from peers",
        s -> s.history().transfers().size());
    snapshots(meters, "dengine.transfer.sent", "snapshots sent", SnapshotActivity::sent);
    snapshots(
        meters, "dengine.transfer.received", "snapshots received", SnapshotActivity::received);
    snapshots(
        meters,
        "dengine.transfer.resumed",
        "snapshot transfers from peers that resumed after an interruption",
        SnapshotActivity::resumed);
    snapshots(
        meters,
        "dengine.transfer.failed",
        "snapshot transfers that ended incomplete",
        SnapshotActivity::transfersFailed);
    transferred(meters, "sent", SnapshotActivity::bytesSent);
    transferred(meters, "received", SnapshotActivity::bytesReceived);
  }

  private static void snapshots(
      Meters meters, String name, String description, ToDoubleFunction<SnapshotActivity> value) {
    meters.counter(
        name,
        NO_UNIT,
        description,
        Tags.empty(),
        e -> value.applyAsDouble(e.node().snapshotActivity()));
  }

  private static void transferred(
      Meters meters, String direction, ToDoubleFunction<SnapshotActivity> value) {
    meters.counter(
        "dengine.transfer.volume",
        BYTES,
        "bytes of snapshots sent to and received from peers",
        Tags.of("direction", direction),
        e -> value.applyAsDouble(e.node().snapshotActivity()));
  }

  private static void bindStore(Meters meters) {
    meters.gauge(
        "dengine.store.keys",
        NO_UNIT,
        "keys, including expired ones that are yet to be removed",
        footprint(Footprint::keys));
    meters.gauge(
        "dengine.store.live",
        BYTES,
        "size of the keys and values, and a header for each",
        footprint(Footprint::liveBytes));
    meters.gauge(
        "dengine.store.held",
        BYTES,
        "memory, or files of RocksDB, that hold keys and values, older versions and free room"
            + " included",
        footprint(Footprint::heldBytes));
    meters.gauge(
        "dengine.store.index",
        BYTES,
        "estimated memory of the indexes, or of RocksDB's buffers and caches",
        footprint(Footprint::indexBytes));
    meters.gauge(
        "dengine.store.used",
        BYTES,
        "size that counts for the limit of all data",
        capacity(Capacity::usedBytes));
    meters.gauge(
        "dengine.store.limit",
        BYTES,
        "limit of all data: beyond it, writes that need more room are refused; NaN for none",
        capacity(room -> room.isLimited() ? room.limitBytes() : Double.NaN));
    meters.counter(
        "dengine.store.expired",
        NO_UNIT,
        "keys removed because their time to live was over",
        Tags.empty(),
        e -> e.watchActivity().expiries());
    bindLeasesAndHistory(meters);
  }

  private static void bindLeasesAndHistory(Meters meters) {
    meters.gauge(
        "dengine.store.leases", NO_UNIT, "leases that have not ended", e -> e.store().leaseCount());
    meters.gauge(
        "dengine.store.history.versions",
        NO_UNIT,
        "replaced versions that are kept for reads at past revisions",
        e -> e.store().history().size());
    meters.gauge(
        "dengine.store.history.oldest.revision",
        NO_UNIT,
        "the oldest revision that can be read: the present one while there is no history",
        EngineMetrics::oldestRevision);
  }

  private static double oldestRevision(EmbeddedEngine engine) {
    try {
      KeyValueStore store = engine.store();
      return Math.min(store.history().floor(), store.revision());
    } catch (IllegalStateException closed) {
      return Double.NaN;
    }
  }

  private static ToDoubleFunction<EmbeddedEngine> capacity(ToDoubleFunction<Capacity> size) {
    return engine -> {
      try {
        return size.applyAsDouble(engine.node().capacity());
      } catch (IllegalStateException closed) {
        return Double.NaN;
      }
    };
  }

  private static ToDoubleFunction<EmbeddedEngine> footprint(ToDoubleFunction<Footprint> size) {
    return engine -> {
      try {
        return size.applyAsDouble(engine.store().footprint());
      } catch (IllegalStateException closed) {
        // A closed store on disk cannot say; the registry may outlive it.
        return Double.NaN;
      }
    };
  }

  private static void bindWatches(Meters meters) {
    meters.gauge(
        "dengine.watch.watchers", NO_UNIT, "open watches", e -> e.watchActivity().watchers());
    meters.gauge(
        "dengine.watch.history.changes",
        NO_UNIT,
        "changes in the history that watches may start from",
        e -> e.watchActivity().historySize());
    meters.gauge(
        "dengine.watch.history.bytes",
        NO_UNIT,
        "size of the changes in that history",
        e -> e.watchActivity().historyBytes());
    meters.gauge(
        "dengine.watch.oldest.revision",
        NO_UNIT,
        "the oldest revision that a watch may start from",
        e -> e.watchActivity().oldestRevision());
    meters.counter(
        "dengine.watch.events",
        NO_UNIT,
        "events delivered to watches",
        Tags.empty(),
        e -> e.watchActivity().delivered());
    meters.counter(
        "dengine.watch.overflows",
        NO_UNIT,
        "watches canceled because their events were not taken fast enough",
        Tags.empty(),
        e -> e.watchActivity().overflows());
  }

  /// The meters of one engine in one registry. A registry lives as long as its process, so it must
  /// not hold the engine: a lost engine would never be noticed, nor a closed one collected.
  /// Micrometer refers to the engine weakly; the functions given here must not capture it either.
  private static final class Meters {

    private final MeterRegistry registry;
    private final EmbeddedEngine engine;
    private final CachedStatus status;
    private final Tags node;

    /// @param status shared by all meters
    Meters(MeterRegistry registry, EmbeddedEngine engine, CachedStatus status) {
      this.registry = registry;
      this.engine = engine;
      this.status = status;
      this.node = tags(engine);
    }

    /// A registry returns the existing meter for a known name and tags, which would go on reading
    /// the earlier engine.
    static void removeThoseOf(int node, MeterRegistry registry) {
      String number = String.valueOf(node);
      for (Meter meter : registry.getMeters()) {
        Meter.Id id = meter.getId();
        if (id.getName().startsWith("dengine.") && number.equals(id.getTag("node"))) {
          registry.remove(meter);
        }
      }
    }

    static Tags tags(EmbeddedEngine engine) {
      return Tags.of("node", String.valueOf(engine.nodeId()));
    }

    /// A number that rises and falls.
    void gauge(
        String name,
        @Nullable String unit,
        String description,
        ToDoubleFunction<EmbeddedEngine> value) {
      gauge(name, unit, description, Tags.empty(), value);
    }

    /// @param extra tags that tell apart several gauges of one name
    void gauge(
        String name,
        @Nullable String unit,
        String description,
        Tags extra,
        ToDoubleFunction<EmbeddedEngine> value) {
      Gauge.builder(name, engine, value)
          .tags(node.and(extra))
          .baseUnit(unit)
          .description(description)
          .register(registry);
    }

    /// A gauge that reads the node's status.
    void statusGauge(
        String name,
        @Nullable String unit,
        String description,
        ToDoubleFunction<NodeStatus> value) {
      CachedStatus shared = status;
      gauge(name, unit, description, e -> value.applyAsDouble(shared.of(e::status)));
    }

    /// A number that only rises.
    ///
    /// @param extra tags that tell apart several counters of one name
    void counter(
        String name,
        @Nullable String unit,
        String description,
        Tags extra,
        ToDoubleFunction<EmbeddedEngine> value) {
      FunctionCounter.builder(name, engine, value)
          .tags(node.and(extra))
          .baseUnit(unit)
          .description(description)
          .register(registry);
    }

    /// How often something was done, and how many nanoseconds it took in all.
    void timer(
        String name,
        String description,
        ToLongFunction<EmbeddedEngine> count,
        ToDoubleFunction<EmbeddedEngine> nanos) {
      FunctionTimer.builder(name, engine, count, nanos, TimeUnit.NANOSECONDS)
          .tags(node)
          .description(description)
          .register(registry);
    }
  }

  /// One gauge for each member and each state that it can be in. They come and go like [PeerLags].
  private static final class ReplicaStates {
    private final MultiGauge states;
    private final WeakReference<EmbeddedEngine> engine;

    ReplicaStates(MeterRegistry registry, EmbeddedEngine engine) {
      this.engine = new WeakReference<>(engine);
      this.states =
          MultiGauge.builder("dengine.replica.state")
              .tags(Meters.tags(engine))
              .description(
                  "1 if this node sees the member in this state, otherwise 0: not_compared, agrees,"
                      + " disputed, diverged, repairing")
              .register(registry);
    }

    void show() {
      List<MultiGauge.Row<?>> rows = new ArrayList<>();
      for (ReplicaStatus.Member member : replicas().map(ReplicaStatus::members).orElse(List.of())) {
        int id = member.id();
        for (ReplicaStatus.State state : ReplicaStatus.State.values()) {
          Tags tags =
              Tags.of("member", String.valueOf(id), "state", state.name().toLowerCase(Locale.ROOT));
          rows.add(MultiGauge.Row.of(tags, this, self -> self.value(id, state)));
        }
      }
      states.register(rows);
    }

    private double value(int id, ReplicaStatus.State state) {
      return replicas()
          .flatMap(now -> now.member(id))
          .map(member -> member.state() == state ? 1.0 : 0.0)
          .orElse(Double.NaN);
    }

    private Optional<ReplicaStatus> replicas() {
      return Optional.ofNullable(engine.get()).map(alive -> alive.node().replicas());
    }
  }

  /// How far each peer is behind the leader. These meters come and go: each new status adds and
  /// removes them, so reading the meters keeps the set right.
  static final class PeerLags {

    private final MultiGauge lags;
    private final WeakReference<EmbeddedEngine> engine;
    private final CachedStatus status;

    PeerLags(MeterRegistry registry, EmbeddedEngine engine, CachedStatus status) {
      this.engine = new WeakReference<>(engine);
      this.status = status;
      this.lags =
          MultiGauge.builder("dengine.raft.peer.lag")
              .tags(Meters.tags(engine))
              .description("entries by which a peer's log is behind this leader's")
              .register(registry);
    }

    /// Has a meter for each peer in this status, and no other.
    void show(NodeStatus now) {
      List<MultiGauge.Row<?>> rows = new ArrayList<>();
      for (NodeStatus.Peer peer : now.peers()) {
        int id = peer.id();
        Tags tag = Tags.of("peer", String.valueOf(id));
        rows.add(MultiGauge.Row.of(tag, this, self -> self.lag(id)));
      }
      lags.register(rows);
    }

    private double lag(int id) {
      EmbeddedEngine present = engine.get();
      if (present == null) {
        return Double.NaN;
      }
      NodeStatus now = status.of(present::status);
      for (NodeStatus.Peer peer : now.peers()) {
        if (peer.id() == id) {
          return Math.max(0, now.lastIndex() - peer.matchIndex());
        }
      }
      return Double.NaN; // removed since the meter was registered
    }
  }
}
