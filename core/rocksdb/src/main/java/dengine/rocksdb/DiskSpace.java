package dengine.rocksdb;

import java.io.File;
import java.util.function.LongSupplier;

/// The free space on a store's disk, and the thresholds at which the store stops using it:
///
/// 1. Below [#reserve], the default quota rejects writes that add data.
/// 2. Below half of [#workingBytes], deletes no longer fill the history.
/// 3. Compactions never use the last quarter of it, which remains for the log and for flushes.
///
/// Thread-safe.
final class DiskSpace {

  /// The Raft log between two snapshots with the default settings, and its spare files.
  private static final long LOG_BYTES = 256L << 20;

  /// Three flushes, and a compaction of four flushed files with the files that they overlap.
  private static final int WRITE_BUFFERS = 10;

  private final LongSupplier total;
  private final LongSupplier free;
  private final long writeBufferBytes;

  /// @param total 0 if the size of the disk is unknown
  DiskSpace(LongSupplier total, LongSupplier free, long writeBufferBytes) {
    this.total = total;
    this.free = free;
    this.writeBufferBytes = writeBufferBytes;
  }

  static DiskSpace of(RocksOptions options) {
    File directory = options.directory().toFile();
    return new DiskSpace(
        directory::getTotalSpace, directory::getUsableSpace, options.writeBufferBytes());
  }

  /// False if the disk cannot be queried. A write will then fail and report the reason.
  boolean isKnown() {
    return total.getAsLong() > 0;
  }

  long free() {
    return free.getAsLong();
  }

  /// The space that the log, flushes and compactions need to make progress.
  long workingBytes() {
    return Math.min(total.getAsLong() / 3, LOG_BYTES + WRITE_BUFFERS * writeBufferBytes);
  }

  /// The space that the default quota keeps free.
  long reserve() {
    return Math.max(total.getAsLong() / 10, workingBytes());
  }

  boolean isCritical() {
    return free() < workingBytes() / 2;
  }

  /// The space that a compaction may use now.
  long forCompaction() {
    return isKnown() ? Math.max(0, free() - workingBytes() / 4) : Long.MAX_VALUE / 4;
  }

  /// A size that is `max` on a large disk. On a small one it is a fraction of the disk, but at
  /// least a sixteenth of `max`.
  long scaled(long max, int divisor) {
    return isKnown() ? Math.clamp(total.getAsLong() / divisor, max / 16, max) : max;
  }
}
