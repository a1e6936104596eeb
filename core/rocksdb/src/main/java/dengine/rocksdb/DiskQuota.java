package dengine.rocksdb;

import dengine.engine.spi.Capacity;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The data quota of a store: either a configured size, or a limit derived from the free disk
/// space. Querying RocksDB and the disk takes microseconds, so the result is cached briefly.
///
/// Thread-safe.
final class DiskQuota {

  /// The part of the disk that stays free, as a divisor: log, snapshots and compaction need it.
  private static final int RESERVE = 10;

  private static final long VALID_NANOS = 50_000_000;

  private record Answer(Capacity capacity, long at) {}

  private final Path directory;
  private final long configured;
  private volatile @Nullable Answer latest;

  /// @param configured most bytes of keys and values; 0 for what the disk has room for
  DiskQuota(Path directory, long configured) {
    this.directory = directory;
    this.configured = configured;
  }

  /// The last answer; null if it is outdated.
  @Nullable Capacity recent() {
    Answer known = latest;
    return known != null && System.nanoTime() - known.at < VALID_NANOS ? known.capacity : null;
  }

  /// @param liveBytes bytes of keys and values. Not of files: their size differs between nodes that
  ///     hold the same
  Capacity capacity(LongSupplier liveBytes) {
    long live = liveBytes.getAsLong();
    Capacity fresh = configured == 0 ? ofDisk(live) : new Capacity(live, configured);
    latest = new Answer(fresh, System.nanoTime());
    return fresh;
  }

  private Capacity ofDisk(long used) {
    try {
      FileStore disk = Files.getFileStore(directory);
      long room = disk.getUsableSpace() - disk.getTotalSpace() / RESERVE;
      return new Capacity(used, Math.max(0, used + room));
    } catch (IOException e) {
      // Writing to it will fail and say why.
      return Capacity.UNLIMITED;
    }
  }
}
