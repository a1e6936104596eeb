package dengine.engine.spi;

/// The size and the quota of a replicated state.
///
/// @param usedBytes current size
/// @param limitBytes the quota, beyond which the state may not grow; [Long#MAX_VALUE] for no limit
/// @param passingBytes the transient part of the current size, which will soon be freed
///     automatically
public record Capacity(long usedBytes, long limitBytes, long passingBytes) {

  /// No limit, and no known size.
  public static final Capacity UNLIMITED = new Capacity(0, Long.MAX_VALUE);

  private static final int WARNING_PERCENT = 80;

  /// Creates a capacity whose size has no transient part.
  public Capacity(long usedBytes, long limitBytes) {
    this(usedBytes, limitBytes, 0);
  }

  /// Whether there is a limit.
  public boolean isLimited() {
    return limitBytes != Long.MAX_VALUE;
  }

  /// The current size without its transient part.
  public long lastingBytes() {
    return usedBytes - passingBytes;
  }

  /// Percent of the limit in use, rounded down; 0 without a limit.
  public int percent() {
    return isLimited() ? (int) (100.0 * usedBytes / Math.max(1, limitBytes)) : 0;
  }

  /// Whether at least 80 % is in use, so that operators should free space or raise the limit.
  public boolean isNearlyFull() {
    return percent() >= WARNING_PERCENT;
  }
}
