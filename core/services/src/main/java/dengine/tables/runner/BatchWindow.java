package dengine.tables.runner;

import java.util.concurrent.TimeUnit;

/// Decides how many batches may be replicated at once. Further calls collect in the open batch.
/// Owned by the runner.
///
/// Each batch costs every node a message and a sync, however small it is. So while commits are
/// quick, a small batch waits for the one before it. Between zones or on a slow disk, that wait
/// would cost its callers more than the saved work gives back, so two batches overlap.
final class BatchWindow {
  private static final int MAX_IN_FLIGHT = 2;

  /// A batch with fewer calls costs the nodes more for its syncs and messages than for its rows.
  static final int SMALL_BATCH_CALLS = 24;

  static final long QUICK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /// One quick commit counts for this long, because busy CPUs slow down most of the others.
  static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private long quickUntil = Long.MIN_VALUE;

  /// Whether the open batch may be proposed now. If not, the end of a batch in flight changes that.
  boolean admits(Batch open, int inFlight, long now) {
    boolean isSmall = open.calls < SMALL_BATCH_CALLS && !open.isFull();
    return inFlight < (isSmall && now < quickUntil ? 1 : MAX_IN_FLIGHT);
  }

  /// A batch has been applied.
  void applied(long proposedAt, long appliedAt) {
    if (appliedAt - proposedAt < QUICK_NANOS) {
      quickUntil = appliedAt + MEMORY_NANOS;
    }
  }
}
