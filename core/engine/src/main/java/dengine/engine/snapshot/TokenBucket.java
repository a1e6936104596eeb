package dengine.engine.snapshot;

/// A token bucket that limits bytes per second. One request may take more tokens than are
/// available. Further requests then wait until the deficit is repaid. Not thread-safe.
final class TokenBucket {

  private static final long SECOND = 1_000_000_000;

  /// The bucket holds the tokens of 1/8 second.
  private static final int BURST = 8;

  private final long perSecond;
  private double tokens;
  private long at;

  /// @param perSecond bytes; 0 for no limit
  TokenBucket(long perSecond, long now) {
    this.perSecond = perSecond;
    this.tokens = (double) perSecond / BURST;
    this.at = now;
  }

  /// Whether bytes may pass now.
  boolean isOpen(long now) {
    refill(now);
    return perSecond == 0 || tokens > 0;
  }

  /// Takes the tokens of bytes that have passed.
  void pass(long bytes) {
    tokens -= bytes;
  }

  /// The time at which bytes may pass again.
  long due(long now) {
    refill(now);
    if (perSecond == 0 || tokens > 0) {
      return now;
    }
    return now + 1 + (long) (-tokens / perSecond * SECOND);
  }

  private void refill(long now) {
    double gained = (double) (now - at) / SECOND * perSecond;
    tokens = Math.min((double) perSecond / BURST, tokens + gained);
    at = now;
  }
}
