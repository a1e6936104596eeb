package dengine.kv;

import dengine.api.Bytes;
import dengine.api.CompactedException;
import dengine.api.Entry;
import dengine.api.KeyValue;
import dengine.api.log.SafeLogger;
import dengine.engine.memory.MemoryShare;
import dengine.engine.spi.Capacity;
import dengine.engine.spi.MemoryBudget;
import dengine.kv.command.CommandEncoder;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.encoding.StoredRecord;
import dengine.kv.history.Compactions;
import dengine.kv.history.History;
import dengine.kv.history.HistoryLogger;
import dengine.kv.history.HistoryLogger.Reason;
import dengine.kv.history.LoggedChange;
import dengine.kv.history.MemoryChangeLog;
import dengine.kv.range.CountCache;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/// The history of a store, for reads at past revisions and for watches: its bounds, and whether it
/// is turned on.
///
/// From version 3 of the state machine on, the history is **durable**. It is part of snapshots and
/// of the state on RocksDB, and only a compaction entry removes changes, so all nodes have the same
/// ones. The leader writes such entries to keep the history within its [Bounds]. At an older
/// version, and in a store that is used without an engine, the history is local and in memory, and
/// drops its oldest changes on its own.
///
/// The thread that applies entries writes it. Any thread may read it, without waiting.
@SuppressWarnings({"exports", "InvalidBlockTag"})
public final class VersionHistory {

  /// The first version of the state machine with a durable history.
  ///
  /// @hidden
  @ApiStatus.Internal public static final int DURABLE_VERSION = 3;

  private static final System.Logger LOG = SafeLogger.of(VersionHistory.class.getName());

  /// Automatic compaction frees this fraction of a bound, so that it is not needed again at once.
  private static final int SLACK = 8;

  /// The leader may be this far behind with compacting before a node drops changes on its own.
  private static final long LEADER_SLACK_BYTES = 64L << 20;

  /// The retention limits of a history. It is compacted when it exceeds any of the bounds, or takes
  /// half of the quota that the data leaves free.
  ///
  /// @param versions the maximum number of changes; 0 for no history
  /// @param bytes their maximum size
  /// @param millis how long they are kept, in milliseconds of cluster time
  public record Bounds(int versions, long bytes, long millis) {

    /// No history.
    public static final Bounds NONE = new Bounds(0, 0, 0);

    /// 500,000 changes, 1 GiB, one hour.
    public static final Bounds DEFAULT = new Bounds(500_000, 1L << 30, 3_600_000);

    /// Manual retention, as in etcd: only clients compact. The history counts toward the data
    /// quota, so writes are rejected when both together fill it.
    public static final Bounds MANUAL =
        new Bounds(Integer.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);

    /// Throws [IllegalArgumentException] if a bound is negative.
    public Bounds {
      if (versions < 0 || bytes < 0 || millis < 0) {
        throw new IllegalArgumentException(
            "versions = %d, bytes = %d, millis = %d, permitted: 0 or more"
                .formatted(versions, bytes, millis));
      }
    }
  }

  private final Bounds bounds;
  private final boolean isManual;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  private volatile History current = new History(new MemoryChangeLog());
  private volatile boolean wanted;
  private volatile boolean durable;
  private volatile long compacted;
  private volatile long compactedAt;
  private volatile long published;
  private volatile CountCache counts = new CountCache();

  // These belong to the thread that applies entries.

  /// The revision of the last change that was not recorded; -1 before the first batch.
  private long lastForgotten = -1;

  /// The cluster time of the last change.
  private long latestTime;

  /// The bytes that the store can spare.
  private long capacity;

  private long maxRevisionBytes;
  private final HistoryLogger logger = new HistoryLogger(LOG);

  /// A history that records nothing until it is switched on.
  ///
  /// @hidden
  @ApiStatus.Internal
  public VersionHistory(Bounds bounds) {
    this.bounds = bounds;
    this.isManual = bounds.equals(Bounds.MANUAL);
    setMemoryBudget(MemoryBudget.wholeHeap());
  }

  /// Sizes the history of a custom store. The built-in stores size it by their quota instead.
  public void setMemoryBudget(MemoryBudget memory) {
    boolean isChosen = !isManual && bounds.bytes != Bounds.DEFAULT.bytes;
    capacity = isChosen ? bounds.bytes : MemoryShare.VERSION_HISTORY.of(memory);
    maxRevisionBytes = capacity;
  }

  /// Sizes the history for the next batch. It may take only half of the free quota, because an open
  /// snapshot view keeps up to as much again.
  ///
  /// @param quota the size and limit of the data, without the history
  /// @hidden
  @ApiStatus.Internal
  public void setQuota(Capacity quota, MemoryBudget memory) {
    long free = Math.max(0, quota.limitBytes() - quota.usedBytes());
    boolean isInMemory = current.isInMemory();
    if (isCharged()) {
      // A disk that fills up makes writes fail, but must not cost the history.
      capacity = isInMemory ? quota.limitBytes() : Long.MAX_VALUE;
    } else {
      capacity = MemoryShare.VERSION_HISTORY.of(memory) + free / 2;
    }
    // A delete is always accepted, so copying its values must not fill the disk.
    long onDisk =
        Math.max(MemoryShare.PENDING_WRITES.of(memory), Math.min(free / 2, emergencyBytes()));
    maxRevisionBytes = isInMemory ? capacity : onDisk;
  }

  /// Sets the version of the state machine, which decides whether the history is durable.
  public void setVersion(int version) {
    durable = version >= DURABLE_VERSION;
  }

  /// Whether the history is replicated and survives restarts.
  ///
  /// @hidden
  @ApiStatus.Internal
  public boolean isDurable() {
    return durable;
  }

  /// Whether the history counts toward the data quota, which it does with manual retention.
  ///
  /// @hidden
  @ApiStatus.Internal
  public boolean isCharged() {
    return isManual && durable;
  }

  /// The bytes that count toward the data quota.
  ///
  /// @hidden
  @ApiStatus.Internal
  public long chargedBytes() {
    return isCharged() ? current.bytes() : 0;
  }

  /// The records. Internal: for the built-in stores and for watches.
  ///
  /// @hidden
  @ApiStatus.Internal
  public History current() {
    return current;
  }

  /// Starts recording with the next batch. Any thread may call this.
  ///
  /// @hidden
  @ApiStatus.Internal
  public void switchOn() {
    wanted = true;
  }

  /// Marks the start of a batch.
  ///
  /// @param revision of its first entry
  /// @param time of the entry before it
  public void begin(long revision, long time) {
    if (lastForgotten < 0) {
      lastForgotten = revision - 1;
    }
    History history = current;
    boolean records = bounds.versions > 0 && (wanted || history.compactions().started());
    if (records && !history.isOn() && lastForgotten < revision) {
      history.start(revision - 1, lastForgotten + 1, time);
    } else if (!records && history.isOn()) {
      lastForgotten = revision - 1;
      history.stop();
      logger.shortened(Reason.DISABLED, revision, 0);
    }
  }

  /// Notes that something has changed while the history is off.
  public void forgotten(long revision) {
    lastForgotten = revision;
  }

  /// Records that an entry has been applied.
  ///
  /// @param leavesExpired whether keys may be left that have expired by its time
  public void end(long revision, long time, boolean leavesExpired) {
    logger.advanceTo(time);
    if (leavesExpired && isOn()) {
      current.recordTime(revision, time);
    }
  }

  /// Whether changes are recorded.
  ///
  /// @hidden
  @ApiStatus.Internal
  public boolean isOn() {
    return current.isOn();
  }

  /// The oldest revision that can be read; [Long#MAX_VALUE] while the history is off.
  ///
  /// @hidden
  @ApiStatus.Internal
  public long floor() {
    return current.floor();
  }

  /// The number of recorded changes. Any thread may call this.
  public int size() {
    return (int) Math.min(Integer.MAX_VALUE, current.size());
  }

  /// Records a change, or notes that it was not recorded. Returns the bytes that this added.
  ///
  /// @hidden
  @ApiStatus.Internal
  public long record(
      LoggedChange.Kind kind, long revision, long time, EncodedCommand write, StoredRecord old) {
    if (write.keyLength == 0) {
      return 0; // the access rules, which no reader may see
    }
    History history = current;
    if (!history.isOn()) {
      lastForgotten = revision;
      return 0;
    }
    latestTime = time;
    long oldest = history.oldestChanges();
    long added = history.record(kind, revision, time, write, old, maxRevisionBytes);
    logIfShorter(oldest, Reason.LARGE_REVISION, maxRevisionBytes);
    return added;
  }

  private void logIfShorter(long oldestBefore, Reason reason, long limitBytes) {
    if (oldestChanges() > oldestBefore) {
      logger.shortened(reason, floor(), limitBytes);
    }
  }

  /// Records a change of a custom store, before readers see it.
  ///
  /// @param before the replaced entry; null if there was no such key
  /// @param deadline cluster time at which that entry expires; 0 or less if it has no time to live
  public void changed(long revision, long time, Bytes key, @Nullable Entry before, long deadline) {
    EncodedCommand write = new EncodedCommand();
    write.setDelete(key.unsafeArray());
    StoredRecord old = new StoredRecord();
    if (before != null) {
      KeyValue version = before.keyValue();
      old.setValue(version.value().unsafeArray(), 0, version.value().length());
      old.setMetadata(
          version.createRevision(),
          version.modRevision(),
          version.version(),
          before.lease() != 0 ? -before.lease() : Math.max(0, deadline));
    }
    record(LoggedChange.Kind.UNKNOWN, revision, time, write, old);
  }

  /// Records that the batch is complete and visible to readers.
  ///
  /// @param revision of its last entry
  public void published(long revision) {
    published = revision;
    History history = current;
    history.collectGarbage();
    long oldest = history.oldestChanges();
    if (!durable) {
      trim(history, bounds.versions, maxBytes(), latestTime - bounds.millis);
      logIfShorter(oldest, Reason.LOCAL_RETENTION, 0);
    } else if (history.bytes() > emergencyBytes()) {
      trim(history, Long.MAX_VALUE, emergencyBytes() - emergencyBytes() / SLACK, Long.MIN_VALUE);
      logIfShorter(oldest, Reason.NO_SPACE, emergencyBytes());
    }
    for (Runnable listener : listeners) {
      listener.run();
    }
  }

  private void trim(History history, long maxChanges, long maxBytes, long minTime) {
    if (history.exceeds(maxChanges, maxBytes, minTime)) {
      history.dropThrough(history.cutFor(maxChanges, maxBytes, minTime, published));
      history.collectGarbage();
    }
  }

  private long maxBytes() {
    return Math.min(bounds.bytes, capacity);
  }

  /// The size at which a node drops changes without waiting for the leader, which may have more
  /// memory or other settings. Losing history is better than running out of memory.
  ///
  /// @hidden
  @ApiStatus.Internal
  public long emergencyBytes() {
    double byCapacity = 1.25 * capacity;
    return (long) Math.min(byCapacity, 2.0 * bounds.bytes + LEADER_SLACK_BYTES);
  }

  /// The compaction that the leader should propose to keep the history within its bounds; null if
  /// none is needed. Call this from a listener registered with [#whenPublished].
  ///
  /// @hidden
  @ApiStatus.Internal
  public byte @Nullable [] dueCompaction() {
    History history = current;
    if (!durable || isManual || !history.isOn()) {
      return null;
    }
    // Not the time of a restored snapshot: that would erase the history of an idle cluster.
    long minTime = history.newestTime(published) - bounds.millis;
    if (!history.exceeds(
        bounds.versions, maxBytes(), minTime < 0 ? minTime : minTime - bounds.millis / SLACK)) {
      return null;
    }
    long cut =
        history.cutFor(
            bounds.versions - bounds.versions / SLACK,
            maxBytes() - maxBytes() / SLACK,
            minTime,
            published);
    return CommandEncoder.PLAIN.compact(cut, true);
  }

  /// The newest revision that readers see, as of the last batch.
  public long published() {
    return published;
  }

  /// The cached counts of the store's current state.
  ///
  /// @hidden
  @ApiStatus.Internal
  public CountCache counts() {
    return counts;
  }

  /// Runs a task after each batch, on the thread that applied it. It must be quick.
  ///
  /// @hidden
  @ApiStatus.Internal
  public void whenPublished(Runnable listener) {
    listeners.add(listener);
  }

  /// The oldest revision since which all changes are recorded.
  ///
  /// @hidden
  @ApiStatus.Internal
  public long oldestChanges() {
    return current.oldestChanges();
  }

  /// Applies a client's compaction: drops the history before a revision. The revision itself can
  /// still be read, and its changes watched. Only the apply thread may call this.
  ///
  /// Revision 0 switches the history on instead.
  public void compact(long revision) {
    History history = current;
    if (durable) {
      Compactions old = history.compactions();
      history.setCompactions(
          new Compactions(
              Math.max(old.byClient(), revision),
              Math.max(old.oldestChanges(), revision),
              old.started() || revision == 0));
    }
    if (revision == 0) {
      switchOn();
    }
    if (revision > compacted) {
      compacted = revision;
    }
    lastForgotten = Math.max(lastForgotten, revision - 1);
    long oldest = history.oldestChanges();
    history.dropBefore(revision);
    logIfShorter(oldest, Reason.CLIENT, 0);
  }

  /// Applies a client's compaction that is the log entry at an index.
  ///
  /// @hidden
  @ApiStatus.Internal
  public void compact(long revision, long index) {
    if (revision > compacted()) {
      compactedAt = index; // before `compacted`, see wasCompactedBefore
    }
    compact(revision);
  }

  /// Whether a client had already compacted at a revision, or a later one, when the entry at an
  /// index was applied. Call this soon after that entry: a further compaction makes the result
  /// false.
  ///
  /// @hidden
  @ApiStatus.Internal
  public boolean wasCompactedBefore(long revision, long index) {
    return revision > 0 && revision <= compacted() && compactedAt < index;
  }

  /// Applies the leader's compaction: drops the changes up to and including a revision.
  ///
  /// @hidden
  @ApiStatus.Internal
  public void compactThrough(long revision) {
    History history = current;
    Compactions old = history.compactions();
    if (durable && revision >= old.oldestChanges()) {
      history.setCompactions(new Compactions(old.byClient(), revision + 1, old.started()));
    }
    lastForgotten = Math.max(lastForgotten, revision);
    long oldest = history.oldestChanges();
    history.dropThrough(revision);
    logIfShorter(oldest, Reason.RETENTION, 0);
  }

  /// The highest revision at which a client has compacted; 0 if none is known.
  public long compacted() {
    return Math.max(compacted, current.compactions().byClient());
  }

  /// Frees the records to make space for a snapshot. Until [#replace] is called, watches that need
  /// them wait.
  ///
  /// @hidden
  @ApiStatus.Internal
  public void dropRecords() {
    current = current.withoutRecords();
  }

  /// Replaces the history after a snapshot has replaced the store's state. Call this before readers
  /// see the new state.
  ///
  /// @param restored the history of the snapshot, which is off if it had none
  /// @hidden
  @ApiStatus.Internal
  public void replace(History restored, long revision, long time) {
    // A store that was just opened has published nothing, but never restores an older snapshot.
    counts = counts.afterReplacement(Math.max(published, revision));
    lastForgotten = revision;
    latestTime = time;
    if (!restored.isOn() && bounds.versions > 0 && (wanted || restored.compactions().started())) {
      restored.start(revision, revision + 1, time);
    }
    logger.advanceTo(time);
    logReplacement(restored);
    continueWith(restored);
    published = revision;
  }

  private void logReplacement(History restored) {
    // A node that has just started does not know how much history it had.
    long oldestBefore = isOn() ? oldestChanges() : 1;
    if (restored.wasCutWhileLoading()) {
      logger.shortened(Reason.LARGE_SNAPSHOT, restored.floor(), emergencyBytes());
    } else if (restored.isOn() && restored.oldestChanges() > oldestBefore) {
      boolean isLoss = isOn() && restored.oldestChanges() > restored.compactions().oldestChanges();
      logger.shortened(isLoss ? Reason.SHORT_SNAPSHOT : Reason.SNAPSHOT, restored.floor(), 0);
    }
  }

  /// Continues with the history that the store keeps on disk.
  ///
  /// @hidden
  @ApiStatus.Internal
  public void continueWith(History stored) {
    current = stored;
  }

  /// Checks that a revision can be read.
  ///
  /// @throws CompactedException if it cannot
  public void require(long revision) {
    current.require(revision);
  }
}
