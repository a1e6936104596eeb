package dengine.rocksdb;

import dengine.kv.Limits;
import java.nio.file.Path;

/// The options of a [RocksStore]. Start with `RocksOptions.of(directory)`, then call a `with…`
/// method for each option that you want to change.
///
/// @param directory used only by this store, and created if it does not exist. It must not be the
///     log's directory. Its contents can be rebuilt from the snapshot and the log
/// @param blockCacheBytes memory for blocks read from files, indexes included, at least 1 MiB
/// @param writeBufferBytes memory for writes that are not in files yet, 64 KiB to 2 GiB; up to
///     three times this while files are written. The larger the buffer, the more of its log a node
///     replays after a crash
/// @param limits limit the response size of reads
public record RocksOptions(
    Path directory, long blockCacheBytes, long writeBufferBytes, Limits limits) {

  static final int WRITE_BUFFERS = 3;
  static final long MIN_CACHE = 1L << 20;
  static final long MIN_BUFFER = 64L << 10;
  static final long MAX_BUFFER = 2L << 30;

  /// Throws [IllegalArgumentException] if a value is out of range.
  public RocksOptions {
    inRange("blockCacheBytes", blockCacheBytes, MIN_CACHE, Long.MAX_VALUE);
    inRange("writeBufferBytes", writeBufferBytes, MIN_BUFFER, MAX_BUFFER);
  }

  /// Returns the defaults: a cache of 256 MiB, write buffers of 64 MiB and [Limits#DEFAULT].
  public static RocksOptions of(Path directory) {
    return new RocksOptions(directory, 256L << 20, 64L << 20, Limits.DEFAULT);
  }

  /// Returns a copy with the given total memory for the cache and the write buffers. Each of the
  /// three buffers gets a seventh, up to 64 MiB, and the cache gets the rest.
  ///
  /// @param bytes at least 16 MiB; the defaults add up to 448 MiB
  public RocksOptions withMemoryBytes(long bytes) {
    inRange("memoryBytes", bytes, 16L << 20, Long.MAX_VALUE);
    long buffer = Math.min(bytes / 7, 64L << 20);
    return new RocksOptions(directory, bytes - WRITE_BUFFERS * buffer, buffer, limits);
  }

  /// Returns a copy with the given block cache size.
  public RocksOptions withBlockCacheBytes(long bytes) {
    return new RocksOptions(directory, bytes, writeBufferBytes, limits);
  }

  /// Returns a copy with the given write buffer size.
  public RocksOptions withWriteBufferBytes(long bytes) {
    return new RocksOptions(directory, blockCacheBytes, bytes, limits);
  }

  /// Returns a copy with the given request limits.
  public RocksOptions withLimits(Limits other) {
    return new RocksOptions(directory, blockCacheBytes, writeBufferBytes, other);
  }

  private static void inRange(String field, long value, long min, long max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(
          field + " = " + value + ", permitted: " + min + " to " + max);
    }
  }
}
