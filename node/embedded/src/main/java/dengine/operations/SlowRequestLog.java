package dengine.operations;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dengine.engine.latency.WriteStages;
import dengine.grpc.call.TimedRequest;
import java.time.Duration;
import java.util.Locale;
import java.util.function.IntSupplier;

/// Logs slow requests with what the write path did in the meantime. One stall makes all requests in
/// flight slow, so the number of lines is limited.
///
/// Requests complete on many threads; the lock guards the rate limit.
final class SlowRequestLog {
  private static final System.Logger LOG = System.getLogger(SlowRequestLog.class.getName());
  private static final int MAX_LINES_PER_WINDOW = 10;
  private static final long WINDOW_NANOS = Duration.ofSeconds(10).toNanos();

  private final int node;
  private final IntSupplier leader;
  private final WriteStages stages;
  private long windowStart;
  private int lines;
  private long suppressed;

  SlowRequestLog(int node, IntSupplier leader, WriteStages stages) {
    this.node = node;
    this.leader = leader;
    this.stages = stages;
  }

  /// Reports a request that has just completed after `nanos`.
  void report(TimedRequest request, long nanos, long now) {
    long skipped;
    synchronized (this) {
      if (lines == 0 || now - windowStart >= WINDOW_NANOS) {
        windowStart = now;
        lines = 0;
      }
      if (lines == MAX_LINES_PER_WINDOW) {
        suppressed++;
        return;
      }
      lines++;
      skipped = suppressed;
      suppressed = 0;
    }
    // A busy node is always syncing and committing, so their totals would say nothing. Batches to
    // apply queue up behind each other, so there the total is the wait.
    long fsync = stages.fsync().shareOfLast(nanos).longestNanos();
    long commit = stages.commit().shareOfLast(nanos).longestNanos();
    long apply = stages.apply().shareOfLast(nanos).totalNanos();
    LOG.log(
        System.Logger.Level.WARNING,
        String.format(
            Locale.ROOT,
            "event=slow-request node=%d leader=%d protocol=%s %s took_ms=%d fsync_ms=%d"
                + " commit_ms=%d apply_ms=%d suppressed=%d",
            node,
            leader.getAsInt(),
            request.protocol().name().toLowerCase(Locale.ROOT),
            request.describe(),
            NANOSECONDS.toMillis(nanos),
            NANOSECONDS.toMillis(fsync),
            NANOSECONDS.toMillis(commit),
            NANOSECONDS.toMillis(apply),
            skipped));
  }
}
