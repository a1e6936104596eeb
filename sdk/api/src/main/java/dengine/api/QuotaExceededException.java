package dengine.api;

import java.time.Duration;

/// Thrown when a write would grow the data while a voter has reached its storage quota. Nothing was
/// written. Reads, deletes and writes that need no more space than the data they replace still
/// succeed. Other writes succeed again as soon as space is freed.
///
/// The message gives the limit, the current usage and what to do. `GrpcClient` does not retry such
/// a write, because space is rarely freed within a deadline.
public final class QuotaExceededException extends RateLimitedException {

  private static final long serialVersionUID = 1L;

  /// Space is freed when keys are deleted or expire.
  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  /// Creates the exception with a message.
  public QuotaExceededException(String message) {
    super(RETRY_AFTER, message);
  }

  @Override
  public ErrorCode code() {
    return ErrorCode.DISK_FULL;
  }
}
