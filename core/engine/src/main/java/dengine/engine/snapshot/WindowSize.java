package dengine.engine.snapshot;

/// How many chunks a receiver keeps in flight. On a long link it doubles with each round trip, but
/// only while chunks do not queue up: heartbeats share the connection, and would wait behind them.
/// Owned by the [SnapshotReceiver].
final class WindowSize {
  /// A sender keeps no more requests.
  static final int MAX_CHUNKS = 64;

  private static final int MAX_GROWTH = 16;
  private static final long MIN_QUEUE_NANOS = 40_000_000;

  private final int min;
  private final int max;
  private int chunks;
  private long quickest = Long.MAX_VALUE;

  /// @param min is used even if the memory does not permit it
  /// @param affordable the chunks for which there is memory
  WindowSize(int min, long affordable) {
    this.min = min;
    this.max = Math.clamp(affordable, min, Math.min(MAX_CHUNKS, MAX_GROWTH * min));
    this.chunks = min;
  }

  int chunks() {
    return chunks;
  }

  /// A chunk has arrived this long after its request.
  ///
  /// @param window the size when it was requested
  void arrived(long nanos, int window) {
    quickest = Math.min(quickest, nanos);
    long permitted = quickest + Math.max(MIN_QUEUE_NANOS, quickest / 2);
    boolean hasRoom = nanos <= (quickest + permitted) / 2;
    // Otherwise at most as many chunks as would have taken the permitted time.
    long next = hasRoom ? chunks + 1 : Math.min(chunks, window * permitted / nanos);
    chunks = Math.clamp(next, min, max);
  }

  /// Chunks were lost, or the sender has changed.
  void reset() {
    chunks = min;
    quickest = Long.MAX_VALUE;
  }
}
