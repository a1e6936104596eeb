package dengine.rocksdb;

import dengine.api.InvalidRequestException;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.RocksDBException;

/// Rewrites all files of a database on request, one request at a time. Thread-safe.
final class ManualCompaction {
  private final ReentrantLock turn = new ReentrantLock();

  // Guarded by this object's lock, so that the native options are not used after they are freed.
  private @Nullable CompactRangeOptions running;
  private boolean closed;

  /// Returns false if the database or this object was closed first.
  boolean run(Database database) {
    turn.lock();
    try (CompactRangeOptions options = new CompactRangeOptions()) {
      if (!database.tryRetain()) {
        return false;
      }
      try {
        requireSpace(database);
        options.setExclusiveManualCompaction(false);
        options.setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);
        if (setRunning(options)) {
          database.db.compactRange(database.db.getDefaultColumnFamily(), null, null, options);
          return true;
        }
      } catch (RocksDBException e) {
        if (!options.canceled()) {
          throw RocksErrors.of("compacting", database.path, e);
        }
      } finally {
        setRunning(null);
        database.release();
      }
      return false;
    } finally {
      turn.unlock();
    }
  }

  /// A compaction that fills the disk would stop the node.
  private static void requireSpace(Database database) {
    long needed =
        database.property("rocksdb.live-sst-files-size")
            + database.property("rocksdb.cur-size-all-mem-tables");
    needed *= 2; // a snapshot follows
    long free = database.path.toFile().getUsableSpace();
    if (free < needed) {
      throw new InvalidRequestException(
          "defragmenting may need %d bytes, but %s has only %d free; free some disk space first"
              .formatted(needed, database.path, free));
    }
  }

  private synchronized boolean setRunning(@Nullable CompactRangeOptions options) {
    running = options;
    return !closed;
  }

  /// Cancels a running compaction, and waits until it has released the database.
  @SuppressWarnings("LockNotBeforeTry") // nothing runs between locking and unlocking
  void close() {
    synchronized (this) {
      closed = true;
      if (running != null) {
        running.setCanceled(true);
      }
    }
    turn.lock();
    turn.unlock();
  }
}
