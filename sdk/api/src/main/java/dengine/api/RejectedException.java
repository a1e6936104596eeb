package dengine.api;

/// Thrown when a request is rejected. A rejected write is not in the log and never will be, so it
/// is safe to retry.
public abstract sealed class RejectedException extends DEngineException
    permits NotLeaderException,
        InvalidRequestException,
        RateLimitedException,
        ClusterUnavailableException,
        CompactedException,
        MembershipChangeRefusedException,
        SnapshotFailedException {

  private static final long serialVersionUID = 1L;

  RejectedException(String message) {
    super(message);
  }

  RejectedException(String message, Throwable cause) {
    super(message, cause);
  }
}
