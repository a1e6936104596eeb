package dengine.engine.spi;

/// How large a state is, and how large it may become.
///
/// @param usedBytes present size
/// @param limitBytes beyond this size nothing may grow; [Long#MAX_VALUE] for no limit
/// @param passingBytes part of the present size that goes away by itself, soon
public record Capacity(long usedBytes, long limitBytes, long passingBytes) {

  /// No limit, and no known size.
  public static final Capacity UNLIMITED = new Capacity(0, Long.MAX_VALUE);

  private static final int WARNING_PERCENT = 80;

  public Capacity(long usedBytes, long limitBytes) {
    this(usedBytes, limitBytes, 0);
  }

  /// Whether there is a limit.
  public boolean isLimited() {
    return limitBytes != Long.MAX_VALUE;
  }

  /// What of the present size stays.
  public long lastingBytes() {
    return usedBytes - passingBytes;
  }

  /// Percent of the limit in use, rounded down; 0 without a limit.
  public int percent() {
    return isLimited() ? (int) (100.0 * usedBytes / Math.max(1, limitBytes)) : 0;
  }

  /// Whether operators should make room or raise the limit: from 80 % on.
  public boolean isNearlyFull() {
    return percent() >= WARNING_PERCENT;
  }
}
