package dengine.api;

import java.time.Duration;

/// The stored data has reached its limit on one of the cluster's voters, and this write would make
/// it larger. Nothing was written. Reads, deletes, and writes that need no more room than what they
/// replace go on; as soon as there is room again, so do all others.
///
/// The message names the limit, what is in use, and what to do. `GrpcClient` does not retry such a
/// write by itself: room seldom returns within a deadline.
public final class QuotaExceededException extends RateLimitedException {

  private static final long serialVersionUID = 1L;

  /// Room returns when keys are deleted or expire.
  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  public QuotaExceededException(String message) {
    super(RETRY_AFTER, message);
  }

  @Override
  public ErrorCode code() {
    return ErrorCode.DISK_FULL;
  }
}
