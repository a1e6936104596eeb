package dengine.api;

import java.time.Duration;

/// Thrown when a limit is reached, such as a full queue. Nothing was written; retry after
/// [#retryAfter].
public non-sealed class RateLimitedException extends RejectedException {

  private static final long serialVersionUID = 1L;
  private final Duration retryAfter;

  /// Creates the exception with a message, and the time to wait before a retry.
  public RateLimitedException(String message, Duration retryAfter) {
    super(message + "; try again in " + retryAfter.toMillis() + " ms");
    this.retryAfter = retryAfter;
  }

  /// @param message the complete message; no retry advice is appended
  RateLimitedException(Duration retryAfter, String message) {
    super(message);
    this.retryAfter = retryAfter;
  }

  /// How long to wait before a retry.
  public Duration retryAfter() {
    return retryAfter;
  }

  @Override
  public ErrorCode code() {
    return ErrorCode.RATE_LIMITED;
  }
}
