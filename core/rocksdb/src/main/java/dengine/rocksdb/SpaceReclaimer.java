package dengine.rocksdb;

import dengine.engine.spi.StorageException;
import dengine.rocksdb.ManualCompaction.Outcome;
import dengine.rocksdb.ManualCompaction.Slice;
import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;

/// The background thread that keeps compactions within the free disk space, and frees the space of
/// compacted history and deleted records. A full store gets few writes, so this cannot wait for
/// them. All mutable state belongs to that thread.
final class SpaceReclaimer {

  private static final System.Logger LOG = System.getLogger(RocksStore.class.getName());
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final int IDLE_TICKS = 4;

  /// RocksDB retries a compaction that had no space every second.
  private static final int BLOCKED_TICKS = 20;

  private static final int UNLIMITED_FILES = 1 << 20;

  /// Less garbage is not worth a flush or a compaction.
  private static final long MIN_GARBAGE_BYTES = 8 << 20;

  private final Supplier<@Nullable ReadSnapshot> latest;
  private final LongSupplier historyBytes;
  private final ManualCompaction compaction;
  private final RocksChangeLog.Failures failures;
  private final Thread thread =
      Thread.ofPlatform().name("dengine-rocksdb-space").daemon().unstarted(this::run);
  private volatile boolean closed;
  private @Nullable Progress progress;

  /// What is known about the current database.
  private static final class Progress {
    final Database database;
    final Deque<Slice> slices = new ArrayDeque<>();
    long revision = -1;
    int idleTicks;
    long backgroundErrors;
    int blockedTicks;
    long maxLiveBytes;
    boolean hasWarned;

    Progress(Database database) {
      this.database = database;
    }
  }

  /// @param latest returns the store's snapshot, held for the caller; null if the store is closed
  SpaceReclaimer(
      Supplier<@Nullable ReadSnapshot> latest,
      LongSupplier historyBytes,
      ManualCompaction compaction,
      RocksChangeLog.Failures failures) {
    this.latest = latest;
    this.historyBytes = historyBytes;
    this.compaction = compaction;
    this.failures = failures;
  }

  void start() {
    thread.start();
  }

  /// Waits for the thread. Close the [ManualCompaction] first.
  void close() {
    closed = true;
    LockSupport.unpark(thread);
    Threads.join(thread);
  }

  private void run() {
    while (!closed) {
      LockSupport.parkNanos(this, TICK_NANOS);
      ReadSnapshot snapshot = closed ? null : latest.get();
      if (snapshot != null) {
        Database database = snapshot.database;
        database.retain();
        snapshot.release(); // it would keep deleted records from being compacted
        try {
          tick(database, snapshot.applied);
        } finally {
          database.release();
        }
      }
    }
  }

  private void tick(Database database, AppliedPosition applied) {
    if (progress == null || progress.database != database) {
      progress = new Progress(database);
    }
    Progress state = progress;
    state.idleTicks = applied.revision() == state.revision ? state.idleTicks + 1 : 0;
    state.revision = applied.revision();
    try {
      database.limitCompactions();
      keepWritesGoing(state);
      if (database.layout == Layout.SPLIT) {
        freeHistory(state);
      }
      freeRecords(state, applied.liveBytes());
    } catch (StorageException failure) {
      failures.report(database, failure);
      LOG.log(
          state.hasWarned ? Level.DEBUG : Level.WARNING,
          () ->
              "event=reclaim-failed database=%s cause=\"%s\""
                  .formatted(database.path, RocksErrors.withoutAdvice(failure)));
      state.hasWarned = true;
    }
  }

  /// RocksDB stops writes when too many files wait for a compaction. If that has no space, the
  /// deletes that would free some must not wait for it. RocksDB counts each attempt as an error.
  private static void keepWritesGoing(Progress state) {
    long errors = state.database.property(Family.METADATA, "rocksdb.background-errors");
    boolean wasBlocked = state.blockedTicks > 0;
    state.blockedTicks =
        errors > state.backgroundErrors ? BLOCKED_TICKS : Math.max(0, state.blockedTicks - 1);
    state.backgroundErrors = errors;
    if (wasBlocked != (state.blockedTicks > 0)) {
      setMaxNewFiles(state.database, wasBlocked ? DatabaseOptions.MAX_NEW_FILES : UNLIMITED_FILES);
    }
  }

  private static void setMaxNewFiles(Database database, int files) {
    try {
      for (ColumnFamilyHandle family : database.handles()) {
        database.db.setOptions(
            family,
            MutableColumnFamilyOptions.builder()
                .setLevel0SlowdownWritesTrigger(files)
                .setLevel0StopWritesTrigger(files)
                .build());
      }
    } catch (RocksDBException e) {
      throw RocksErrors.of("changing the options", database.path, e);
    }
  }

  private void freeHistory(Progress state) {
    Database database = state.database;
    if (state.idleTicks == IDLE_TICKS
        && database.property(Family.CHANGES, "rocksdb.live-sst-files-size")
            > historyBytes.getAsLong() + MIN_GARBAGE_BYTES) {
      database.openViews.forEach(SnapshotView::beforeFlush);
      database.flush(); // the compaction of the history may be only in a write buffer
    }
    HistoryFiles.dropCompacted(database);
  }

  /// Tombstones are too small to cause a compaction. So once much was deleted from a nearly full
  /// disk and the deletes have ended, this rewrites the records, one slice per tick.
  private void freeRecords(Progress state, long liveBytes) {
    Database database = state.database;
    state.maxLiveBytes = Math.max(state.maxLiveBytes, liveBytes);
    long deleted = state.maxLiveBytes - liveBytes;
    DiskSpace disk = database.disk;
    if (deleted >= Math.max(MIN_GARBAGE_BYTES, liveBytes / 8)
        && state.idleTicks >= IDLE_TICKS
        && disk.free() < disk.reserve() + deleted) {
      state.maxLiveBytes = liveBytes;
      state.slices.clear();
      state.slices.addAll(ManualCompaction.prepare(database));
    }
    // The latest snapshot links to the old files, so at first this only uses space.
    Slice next = state.slices.peek();
    if (next != null
        && state.blockedTicks == 0
        && disk.free() > disk.workingBytes() / 4 * 3
        && compaction.compact(database, next) != Outcome.NO_SPACE) {
      state.slices.remove();
    }
  }
}
