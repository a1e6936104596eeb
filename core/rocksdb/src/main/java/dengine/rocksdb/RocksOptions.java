package dengine.rocksdb;

import dengine.kv.Limits;
import java.nio.file.Path;

/// The options of a [RocksStore]: `RocksOptions.of(directory)`, then a `with…` method for each
/// option that differs.
///
/// @param directory of this store alone, created if it does not exist. Not the log's directory:
///     what is here can be built again from snapshot and log
/// @param blockCacheBytes memory for blocks read from files, indexes included, at least 1 MiB
/// @param writeBufferBytes memory for writes that are not in files yet, 64 KiB to 2 GiB; up to
///     three times this while files are written. The larger the buffer, the more of its log a node
///     applies again after a crash
/// @param limits bound the responses of reads
public record RocksOptions(
    Path directory, long blockCacheBytes, long writeBufferBytes, Limits limits) {

  static final int WRITE_BUFFERS = 3;
  static final long MIN_CACHE = 1L << 20;
  static final long MIN_BUFFER = 64L << 10;
  static final long MAX_BUFFER = 2L << 30;

  public RocksOptions {
    inRange("blockCacheBytes", blockCacheBytes, MIN_CACHE, Long.MAX_VALUE);
    inRange("writeBufferBytes", writeBufferBytes, MIN_BUFFER, MAX_BUFFER);
  }

  /// A cache of 256 MiB, write buffers of 64 MiB, [Limits#DEFAULT].
  public static RocksOptions of(Path directory) {
    return new RocksOptions(directory, 256L << 20, 64L << 20, Limits.DEFAULT);
  }

  /// The same options with this much memory for the cache and the write buffers together. Each of
  /// the three buffers gets a seventh, up to 64 MiB, and the cache gets the rest.
  ///
  /// @param bytes at least 16 MiB; the defaults add up to 448 MiB
  public RocksOptions withMemoryBytes(long bytes) {
    inRange("memoryBytes", bytes, 16L << 20, Long.MAX_VALUE);
    long buffer = Math.min(bytes / 7, 64L << 20);
    return new RocksOptions(directory, bytes - WRITE_BUFFERS * buffer, buffer, limits);
  }

  /// The same options with another size of the cache.
  public RocksOptions withBlockCacheBytes(long bytes) {
    return new RocksOptions(directory, bytes, writeBufferBytes, limits);
  }

  /// The same options with another size of the write buffers.
  public RocksOptions withWriteBufferBytes(long bytes) {
    return new RocksOptions(directory, blockCacheBytes, bytes, limits);
  }

  /// The same options with other limits of requests.
  public RocksOptions withLimits(Limits other) {
    return new RocksOptions(directory, blockCacheBytes, writeBufferBytes, other);
  }

  private static void inRange(String field, long value, long least, long most) {
    if (value < least || value > most) {
      throw new IllegalArgumentException(
          field + " = " + value + ", permitted: " + least + " to " + most);
    }
  }
}
