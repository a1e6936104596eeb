package dengine.tables.runner;

import java.util.Deque;
import java.util.concurrent.TimeUnit;

/// Decides how many batches may be replicated at once. Further calls collect in the open batch.
/// Owned by the runner.
///
/// Each batch costs every node a message and a sync, however small it is. So if any commit of the
/// last second was quick, a small batch waits for the calls before it. Where none is, as between
/// zones, the wait would cost the callers more than it saves, so two batches overlap.
final class BatchWindow {
  private static final int MAX_IN_FLIGHT = 2;

  // Below both, a batch costs the nodes more for its syncs and messages than for its rows.
  private static final int SMALL_BATCH_CALLS = 24;
  private static final int SMALL_BATCH_BYTES = 32 << 10;

  private static final long QUICK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /// One quick commit counts for this long, because busy CPUs slow down most of the others.
  private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private long quickUntil = Long.MIN_VALUE;

  /// Whether the open batch may be proposed now. If not, the end of a batch in flight wakes the
  /// runner.
  boolean admits(Batch open, Deque<Batch> inFlight, long now) {
    if (inFlight.size() >= MAX_IN_FLIGHT) {
      return false;
    }
    // A command does not wait for a batch that has only a step of the background work.
    boolean followsCalls = !inFlight.isEmpty() && inFlight.getLast().calls > 0;
    boolean isSmall = open.calls < SMALL_BATCH_CALLS && open.bytes < SMALL_BATCH_BYTES;
    return !(followsCalls && isSmall && now < quickUntil);
  }

  /// A batch has been applied.
  void applied(long proposedAt, long appliedAt) {
    if (appliedAt - proposedAt < QUICK_NANOS) {
      quickUntil = appliedAt + MEMORY_NANOS;
    }
  }
}
