package dengine.engine;

import static dengine.api.spi.Arguments.require;

import java.time.Duration;

/// Settings for taking snapshots, compacting the log, and sending snapshots to peers.
///
/// @param policy when the node takes a snapshot automatically
/// @param retainCount how many snapshots are kept; at least 1
/// @param retainedLogEntries the maximum number of log entries kept before a snapshot, so that a
///     briefly unreachable follower can catch up without one; at least 0
/// @param retainedLogBytes the approximate maximum size of those entries in bytes; at least 0
/// @param writeBytesPerSecond how fast a snapshot is written as long as the next one is not due;
///     after that, or on request, it is written as fast as the disk allows. At least 64 KiB
/// @param transferBytesPerSecond how fast this node sends snapshots, to all peers together; at
///     least 64 KiB, or 0 for no limit
/// @param pieceBytes the size of each transferred chunk; 1 byte to 1 MiB
/// @param piecesInFlight the number of chunks that a receiver requests in advance; 1 to 64. On a
///     link with a long round trip, it grows up to 16 times, but not beyond 64
/// @param concurrentSends the maximum number of peers that are sent a snapshot concurrently; other
///     peers wait. At least 1
/// @param pieceTimeout the idle time after which a receiver requests missing chunks again, and a
///     sender offers its snapshot again; 1 ms to 1 minute
/// @param idleTimeout the idle time after which a transfer ends; the next offer resumes it. More
///     than `pieceTimeout`, at most 1 hour
public record SnapshotOptions(
    SnapshotPolicy policy,
    int retainCount,
    long retainedLogEntries,
    long retainedLogBytes,
    long writeBytesPerSecond,
    long transferBytesPerSecond,
    int pieceBytes,
    int piecesInFlight,
    int concurrentSends,
    Duration pieceTimeout,
    Duration idleTimeout) {

  private static final int MAX_CHUNK_BYTES = 1 << 20;
  private static final int MAX_CHUNKS = 64;
  private static final long MIN_RATE = 64 << 10;

  /// The defaults: a snapshot after 100 000 entries, 256 MiB of entries, or an hour. The first two
  /// grow with the bytes that a snapshot has to rewrite. The node keeps two snapshots, and 100 000
  /// entries or 256 MiB of the log before the newest. If snapshots consist of the state machine's
  /// own files, as with RocksDB, one is taken after 64 MiB, and only one is kept. The log before
  /// it is then also limited to a quarter of its size, or 16 MiB if that is more.
  public static final SnapshotOptions DEFAULT =
      new SnapshotOptions(
          SnapshotPolicy.firstOf(
              new SnapshotPolicy.Entries(100_000),
              new SnapshotPolicy.Bytes(256L << 20),
              new SnapshotPolicy.Age(Duration.ofHours(1))),
          2,
          100_000,
          256L << 20,
          32L << 20,
          0,
          256 << 10,
          4,
          4,
          Duration.ofSeconds(1),
          Duration.ofSeconds(30));

  /// Throws [IllegalArgumentException] if a value is out of range.
  public SnapshotOptions {
    require(retainCount >= 1, "retainCount", retainCount, ">= 1");
    require(retainedLogEntries >= 0, "retainedLogEntries", retainedLogEntries, ">= 0");
    require(retainedLogBytes >= 0, "retainedLogBytes", retainedLogBytes, ">= 0");
    require(
        writeBytesPerSecond >= MIN_RATE,
        "writeBytesPerSecond",
        writeBytesPerSecond,
        ">= " + MIN_RATE);
    require(
        transferBytesPerSecond == 0 || transferBytesPerSecond >= MIN_RATE,
        "transferBytesPerSecond",
        transferBytesPerSecond,
        "0, or >= " + MIN_RATE);
    require(
        pieceBytes >= 1 && pieceBytes <= MAX_CHUNK_BYTES,
        "pieceBytes",
        pieceBytes,
        "1 to " + MAX_CHUNK_BYTES);
    require(
        piecesInFlight >= 1 && piecesInFlight <= MAX_CHUNKS,
        "piecesInFlight",
        piecesInFlight,
        "1 to " + MAX_CHUNKS);
    require(concurrentSends >= 1, "concurrentSends", concurrentSends, ">= 1");
    require(
        pieceTimeout.compareTo(Duration.ofMillis(1)) >= 0
            && pieceTimeout.compareTo(Duration.ofMinutes(1)) <= 0,
        "pieceTimeout",
        pieceTimeout,
        "1 ms to 1 minute");
    require(
        idleTimeout.compareTo(pieceTimeout) > 0 && idleTimeout.compareTo(Duration.ofHours(1)) <= 0,
        "idleTimeout",
        idleTimeout,
        "more than pieceTimeout (" + pieceTimeout + "), at most 1 hour");
  }

  /// A copy with the given policy.
  public SnapshotOptions withPolicy(SnapshotPolicy other) {
    return new SnapshotOptions(
        other,
        retainCount,
        retainedLogEntries,
        retainedLogBytes,
        writeBytesPerSecond,
        transferBytesPerSecond,
        pieceBytes,
        piecesInFlight,
        concurrentSends,
        pieceTimeout,
        idleTimeout);
  }

  /// A copy with the given number of retained snapshots and the given log retention.
  public SnapshotOptions withRetention(int snapshots, long logEntries, long logBytes) {
    return new SnapshotOptions(
        policy,
        snapshots,
        logEntries,
        logBytes,
        writeBytesPerSecond,
        transferBytesPerSecond,
        pieceBytes,
        piecesInFlight,
        concurrentSends,
        pieceTimeout,
        idleTimeout);
  }

  /// A copy with the given write rate, in bytes per second.
  public SnapshotOptions withWriting(long bytesPerSecond) {
    return new SnapshotOptions(
        policy,
        retainCount,
        retainedLogEntries,
        retainedLogBytes,
        bytesPerSecond,
        transferBytesPerSecond,
        pieceBytes,
        piecesInFlight,
        concurrentSends,
        pieceTimeout,
        idleTimeout);
  }

  /// A copy with the given transfer rate, chunk size and number of chunks in flight.
  public SnapshotOptions withTransfer(long bytesPerSecond, int chunkBytes, int inFlight) {
    return new SnapshotOptions(
        policy,
        retainCount,
        retainedLogEntries,
        retainedLogBytes,
        writeBytesPerSecond,
        bytesPerSecond,
        chunkBytes,
        inFlight,
        concurrentSends,
        pieceTimeout,
        idleTimeout);
  }

  /// A copy with the given transfer timeouts.
  public SnapshotOptions withTimeouts(Duration chunk, Duration idle) {
    return new SnapshotOptions(
        policy,
        retainCount,
        retainedLogEntries,
        retainedLogBytes,
        writeBytesPerSecond,
        transferBytesPerSecond,
        pieceBytes,
        piecesInFlight,
        concurrentSends,
        chunk,
        idle);
  }
}
