package dengine.embedded;

import dengine.engine.NodeOptions;
import dengine.engine.NodeStatus;
import dengine.engine.ReplicaStatus;
import dengine.engine.SnapshotActivity;
import dengine.engine.SnapshotOptions;
import dengine.engine.spi.Capacity;
import dengine.kv.watch.WatchActivity;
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
    removeMetersOf(engine.nodeId(), registry);
    Meters<EmbeddedEngine> meters = new Meters<>(registry, engine, e -> e, tags(engine));
    CachedStatus cached = status; // the function must not capture this object, which has the engine
    Meters<NodeStatus> statuses = meters.of(e -> cached.of(e::status));
    EngineConfig config = engine.config();
    bindRaft(meters, statuses);
    Meters<ReplicaStatus> replicas = meters.of(e -> e.node().replicas());
    bindVersions(replicas, engine.node().replicas().member(engine.nodeId()));
    bindReplicas(replicas, engine.nodeId());
    bindQueues(statuses);
    bindLimits(meters, config.raft(), config.watch());
    bindFailures(meters);
    bindLog(meters, statuses, config.snapshots());
    engine
        .files()
        .ifPresent(layout -> bindFiles(meters, config.dataDir(), config.snapshots(), layout));
    Meters<SnapshotActivity> snapshots = meters.of(e -> e.node().snapshotActivity());
    bindSnapshots(statuses, snapshots);
    bindTransfers(statuses, snapshots);
    bindStore(meters);
    bindWatches(meters.of(EmbeddedEngine::watchActivity));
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

  private static void bindRaft(Meters<EmbeddedEngine> meters, Meters<NodeStatus> status) {
    status.gauge("dengine.raft.term", "the node's term", NodeStatus::term);
    status.gauge(
        "dengine.raft.last.index",
        "index of the last entry in the node's log",
        NodeStatus::lastIndex);
    status.gauge(
        "dengine.raft.commit.index",
        "index of the last committed entry that the node knows of",
        NodeStatus::commitIndex);
    status.gauge(
        "dengine.raft.applied.index",
        "index of the last entry applied to the state machine",
        NodeStatus::appliedIndex);
    status.gauge("dengine.raft.leader", "node id of the leader, 0 for none", NodeStatus::leader);
    meters.gauge("dengine.raft.leading", "1 if this node leads", e -> e.isLeader() ? 1 : 0);
    meters.gauge(
        "dengine.node.serving",
        "1 if this node serves: it leads, or knows a leader that serves",
        e -> e.lifecycle().state().isServing() ? 1 : 0);
    meters.gauge(
        "dengine.node.ready",
        "1 if this node is ready for traffic, as `/readyz` reports it",
        e -> isReady(e) ? 1 : 0);
  }

  private static boolean isReady(EmbeddedEngine engine) {
    return engine.lifecycle().state().isServing()
        && !engine.admin().isDraining()
        && engine.node().notReadyReason().isEmpty();
  }

  private static void bindVersions(
      Meters<ReplicaStatus> replicas, Optional<ReplicaStatus.Member> self) {
    replicas
        .tagged("release", self.map(ReplicaStatus.Member::release).orElse(""))
        .gauge(
            "dengine.release.info",
            "always 1; the tag names the release that this node runs",
            _ -> 1);
    version(replicas.of(ReplicaStatus::version), "dengine.cluster.version", "the cluster version");
    version(
        replicas.of(ReplicaStatus::supported),
        "dengine.cluster.supported.version",
        "the highest cluster version that every member is known to run");
  }

  private static void version(Meters<ClusterVersion> version, String name, String meaning) {
    String description = meaning + ", by part: engine, state_machine";
    version.tagged("part", "engine").gauge(name, description, ClusterVersion::engine);
    version.tagged("part", "state_machine").gauge(name, description, ClusterVersion::stateMachine);
  }

  private static void bindReplicas(Meters<ReplicaStatus> replicas, int node) {
    replicas.gauge(
        "dengine.replica.agreed.index",
        "the last index at which this node's state equaled that of a majority; 0 for none",
        ReplicaStatus::agreedIndex);
    replicas.counter(
        "dengine.replica.divergences",
        "times this node found that a member's state, including its own, differs or is corrupt",
        ReplicaStatus::divergences);
    replicas.counter(
        "dengine.replica.repairs",
        "times this node's state was replaced with a healthy member's",
        r -> r.member(node).map(ReplicaStatus.Member::repairs).orElse(0));
  }

  private static void bindQueues(Meters<NodeStatus> status) {
    status.gauge("dengine.engine.calls", "calls in progress", s -> s.load().calls());
    status.gauge(
        "dengine.engine.events",
        "calls and messages that wait for the event loop",
        s -> s.load().events());
    status.gauge(
        "dengine.engine.readers",
        "reads that wait for the state machine to catch up",
        s -> s.load().readers());
    status.gauge(
        "dengine.log.unwritten",
        "changes of the log that are not yet durable",
        s -> s.load().core().unwritten());
    status.gauge(
        "dengine.raft.unapplied.bytes",
        "size of the entries that are not yet applied",
        s -> s.load().core().unappliedBytes());
    status.gauge(
        "dengine.raft.tail.bytes",
        "size of the recent entries kept in memory",
        s -> s.load().core().tailBytes());
    status.gauge(
        "dengine.raft.pending.reads",
        "reads that wait until a quorum confirms the leader",
        s -> s.load().core().pendingReads());
  }

  private static void bindLimits(
      Meters<EmbeddedEngine> meters, RaftOptions raft, WatchLimits watch) {
    meters.gauge(
        "dengine.engine.limit.calls",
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
        "most reads that may wait until a quorum confirms the leader",
        _ -> raft.maxPendingReads());
    meters.gauge(
        "dengine.watch.limit.watchers", "most watches that may be open", _ -> watch.maxWatchers());
  }

  private static void bindFailures(Meters<EmbeddedEngine> meters) {
    failures(meters, "overloaded", FailedCalls::overloaded);
    failures(meters, "not_leader", FailedCalls::notLeader);
    failures(meters, "unavailable", FailedCalls::unavailable);
    failures(meters, "outcome_unknown", FailedCalls::outcomeUnknown);
    failures(meters, "other", FailedCalls::other);
    meters.counter(
        "dengine.engine.forwarded",
        "reads and writes that this node has passed on to the leader",
        e -> e.node().passedOnCalls());
  }

  private static void failures(
      Meters<EmbeddedEngine> meters, String reason, ToDoubleFunction<FailedCalls> value) {
    meters
        .tagged("reason", reason)
        .counter(
            "dengine.client.failures",
            "reads and writes that failed on this node, by reason: overloaded, not_leader,"
                + " unavailable, outcome_unknown, other",
            e -> value.applyAsDouble(e.client().failedCalls()));
  }

  private static void bindLog(
      Meters<EmbeddedEngine> meters, Meters<NodeStatus> status, SnapshotOptions snapshots) {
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
    status.gauge(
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
      Meters<EmbeddedEngine> meters, Path data, SnapshotOptions snapshots, StorageOptions layout) {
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

  private static void bindSnapshots(Meters<NodeStatus> status, Meters<SnapshotActivity> activity) {
    status.gauge(
        "dengine.snapshot.age",
        SECONDS,
        "age of the newest snapshot, NaN if there is none",
        s -> newest(s, kept -> kept.ageMillis() / MILLIS_PER_SECOND));
    status.gauge(
        "dengine.snapshot.bytes",
        BYTES,
        "size of the newest snapshot, NaN if there is none",
        s -> newest(s, NodeStatus.Kept::bytes));
    activity.gauge(
        "dengine.snapshot.duration",
        SECONDS,
        "time it took to write the last snapshot",
        a -> a.lastMillis() / MILLIS_PER_SECOND);
    activity.counter("dengine.snapshot.taken", "snapshots taken", SnapshotActivity::taken);
    activity.counter(
        "dengine.snapshot.failed",
        "attempts to take a snapshot that failed",
        SnapshotActivity::failed);
  }

  private static double newest(NodeStatus now, ToDoubleFunction<NodeStatus.Kept> value) {
    return now.history().snapshot().map(value::applyAsDouble).orElse(Double.NaN);
  }

  private static void bindTransfers(Meters<NodeStatus> status, Meters<SnapshotActivity> activity) {
    status.gauge(
        "dengine.transfer.active",
        "snapshots being sent to or received from peers",
        s -> s.history().transfers().size());
    activity.counter("dengine.transfer.sent", "snapshots sent", SnapshotActivity::sent);
    activity.counter("dengine.transfer.received", "snapshots received", SnapshotActivity::received);
    activity.counter(
        "dengine.transfer.resumed",
        "snapshot transfers from peers that resumed after an interruption",
        SnapshotActivity::resumed);
    activity.counter(
        "dengine.transfer.failed",
        "snapshot transfers that ended incomplete",
        SnapshotActivity::transfersFailed);
    String name = "dengine.transfer.volume";
    String description = "bytes of snapshots sent to and received from peers";
    activity
        .tagged("direction", "sent")
        .counter(name, BYTES, description, SnapshotActivity::bytesSent);
    activity
        .tagged("direction", "received")
        .counter(name, BYTES, description, SnapshotActivity::bytesReceived);
  }

  private static void bindStore(Meters<EmbeddedEngine> meters) {
    meters.gauge(
        "dengine.store.keys",
        "keys, including expired ones that are yet to be removed",
        ifOpen(e -> e.store().footprint().keys()));
    meters.gauge(
        "dengine.store.live",
        BYTES,
        "size of the keys and values, and a header for each",
        ifOpen(e -> e.store().footprint().liveBytes()));
    meters.gauge(
        "dengine.store.held",
        BYTES,
        "memory, or files of RocksDB, that hold keys and values, older versions and free room"
            + " included",
        ifOpen(e -> e.store().footprint().heldBytes()));
    meters.gauge(
        "dengine.store.index",
        BYTES,
        "estimated memory of the indexes, or of RocksDB's buffers and caches",
        ifOpen(e -> e.store().footprint().indexBytes()));
    meters.gauge(
        "dengine.store.used",
        BYTES,
        "size that counts for the limit of all data",
        ifOpen(e -> e.node().capacity().usedBytes()));
    meters.gauge(
        "dengine.store.limit",
        BYTES,
        "limit of all data: beyond it, writes that need more room are refused; NaN for none",
        ifOpen(e -> limitBytes(e.node().capacity())));
    meters.counter(
        "dengine.store.expired",
        "keys removed because their time to live was over",
        e -> e.watchActivity().expiries());

    meters.gauge("dengine.store.leases", "leases that have not ended", e -> e.store().leaseCount());
    meters.gauge(
        "dengine.store.history.versions",
        "replaced versions that are kept for reads at past revisions",
        e -> e.store().history().size());
    meters.gauge(
        "dengine.store.history.oldest.revision",
        "the oldest revision that can be read: the present one while there is no history",
        ifOpen(e -> Math.min(e.store().history().floor(), e.store().revision())));
  }

  private static double limitBytes(Capacity capacity) {
    return capacity.isLimited() ? capacity.limitBytes() : Double.NaN;
  }

  /// A closed store on disk cannot be read, and the registry may outlive it.
  private static ToDoubleFunction<EmbeddedEngine> ifOpen(ToDoubleFunction<EmbeddedEngine> value) {
    return engine -> {
      try {
        return value.applyAsDouble(engine);
      } catch (IllegalStateException closed) {
        return Double.NaN;
      }
    };
  }

  private static void bindWatches(Meters<WatchActivity> watches) {
    watches.gauge("dengine.watch.watchers", "open watches", WatchActivity::watchers);
    watches.gauge(
        "dengine.watch.history.changes",
        "changes in the history that watches may start from",
        WatchActivity::historySize);
    watches.gauge(
        "dengine.watch.history.bytes",
        "size of the changes in that history",
        WatchActivity::historyBytes);
    watches.gauge(
        "dengine.watch.oldest.revision",
        "the oldest revision that a watch may start from",
        WatchActivity::oldestRevision);
    watches.counter(
        "dengine.watch.events", "events delivered to watches", WatchActivity::delivered);
    watches.counter(
        "dengine.watch.overflows",
        "watches canceled because their events were not taken fast enough",
        WatchActivity::overflows);
  }

  /// A registry returns the existing meter for a known name and tags, which would go on reading the
  /// earlier engine.
  private static void removeMetersOf(int node, MeterRegistry registry) {
    String number = String.valueOf(node);
    for (Meter meter : registry.getMeters()) {
      Meter.Id id = meter.getId();
      if (id.getName().startsWith("dengine.") && number.equals(id.getTag("node"))) {
        registry.remove(meter);
      }
    }
  }

  private static Tags tags(EmbeddedEngine engine) {
    return Tags.of("node", String.valueOf(engine.nodeId()));
  }

  /// Registers meters that read one part of an engine. A registry lives as long as its process, so
  /// it must not hold the engine: a lost engine would never be noticed, nor a closed one collected.
  /// Micrometer refers to the engine weakly; the functions given here must not capture it either,
  /// nor this record.
  private record Meters<T>(
      MeterRegistry registry,
      EmbeddedEngine engine,
      Function<EmbeddedEngine, T> source,
      Tags tags) {

    <P> Meters<P> of(Function<T, P> part) {
      return new Meters<>(registry, engine, source.andThen(part), tags);
    }

    Meters<T> tagged(String key, String value) {
      return new Meters<>(registry, engine, source, tags.and(key, value));
    }

    /// A number that rises and falls.
    void gauge(String name, String description, ToDoubleFunction<T> value) {
      gauge(name, null, description, value);
    }

    void gauge(String name, @Nullable String unit, String description, ToDoubleFunction<T> value) {
      Gauge.builder(name, engine, reading(source, value))
          .tags(tags)
          .baseUnit(unit)
          .description(description)
          .register(registry);
    }

    /// A number that only rises.
    void counter(String name, String description, ToDoubleFunction<T> value) {
      counter(name, null, description, value);
    }

    void counter(
        String name, @Nullable String unit, String description, ToDoubleFunction<T> value) {
      FunctionCounter.builder(name, engine, reading(source, value))
          .tags(tags)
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
          .tags(tags)
          .description(description)
          .register(registry);
    }

    private static <T> ToDoubleFunction<EmbeddedEngine> reading(
        Function<EmbeddedEngine, T> source, ToDoubleFunction<T> value) {
      return e -> value.applyAsDouble(source.apply(e));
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
              .tags(tags(engine))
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
              .tags(tags(engine))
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
