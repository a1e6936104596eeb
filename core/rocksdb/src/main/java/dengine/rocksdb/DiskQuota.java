package dengine.rocksdb;

import dengine.engine.spi.Capacity;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The data quota of a store: either a configured size, or a limit derived from the free disk
/// space. Querying RocksDB and the disk takes microseconds, so the result is cached briefly.
///
/// Thread-safe.
final class DiskQuota {

  private static final long VALID_NANOS = 50_000_000;

  private record CachedCapacity(Capacity capacity, long at) {}

  private final DiskSpace disk;
  private final long configured;
  private volatile @Nullable CachedCapacity latest;

  /// @param configured the maximum total size of keys and values; 0 for as much as fits on the disk
  DiskQuota(DiskSpace disk, long configured) {
    this.disk = disk;
    this.configured = configured;
  }

  /// The last result; null if it is outdated.
  @Nullable Capacity recent() {
    CachedCapacity known = latest;
    return known != null && System.nanoTime() - known.at < VALID_NANOS ? known.capacity : null;
  }

  /// @param liveBytes bytes of keys and values. Not of files: their size differs between nodes that
  ///     hold the same
  Capacity capacity(LongSupplier liveBytes) {
    long live = liveBytes.getAsLong();
    Capacity fresh = configured == 0 ? ofDisk(live) : new Capacity(live, configured);
    latest = new CachedCapacity(fresh, System.nanoTime());
    return fresh;
  }

  private Capacity ofDisk(long used) {
    return disk.isKnown()
        ? new Capacity(used, Math.max(0, used + disk.free() - disk.reserve()))
        : Capacity.UNLIMITED;
  }
}
