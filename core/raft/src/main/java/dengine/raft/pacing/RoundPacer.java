package dengine.raft.pacing;

/// Decides when a round trip for a batch of requests may start while earlier ones are still open.
///
/// Quick rounds run one at a time, which keeps their batches large. If rounds are slow, as between
/// zones, a request would then wait for up to two of them, so they overlap. Not thread-safe.
public final class RoundPacer {
  private static final long SLOW_NANOS = 8_000_000;

  /// A request waits for at most this fraction of a round before its own one starts.
  private static final int STARTS_PER_ROUND = 16;

  /// Bounds the rounds that nobody responds to.
  private static final int MAX_OPEN = 4 * STARTS_PER_ROUND;

  /// Falls at once and rises slowly, so that a busy CPU is not taken for a slow network.
  private long roundNanos;

  private long lastStart;

  /// Begins with the assumption that rounds are quick.
  public RoundPacer() {}

  /// Whether rounds may overlap.
  public boolean isSlow() {
    return roundNanos >= SLOW_NANOS;
  }

  /// Nanoseconds until the next round may start; [Long#MAX_VALUE] if one has to end first.
  public long delay(int openRounds, long now) {
    if (openRounds == 0) {
      return 0;
    }
    return isSlow() && openRounds < MAX_OPEN
        ? Math.max(0, lastStart + roundNanos / STARTS_PER_ROUND - now)
        : Long.MAX_VALUE;
  }

  /// A round has started.
  public void started(long now) {
    lastStart = now;
  }

  /// A round has ended after this time.
  public void ended(long nanos) {
    // One round that ran into a pause or a partition says little about the next.
    long limit = roundNanos + Math.max(roundNanos, SLOW_NANOS) / 4;
    roundNanos = Math.min(nanos, limit);
  }
}
