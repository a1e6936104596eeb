package dengine.api;

/// Thrown when a membership change is rejected, possibly only for now. Nothing was changed.
public final class MembershipChangeRefusedException extends RejectedException {

  private static final long serialVersionUID = 1L;
  private final Reason reason;

  /// Why a change is rejected.
  public enum Reason {
    /// Another change is in progress, or the leader was elected just now and does not know yet
    /// whether one is, or which members are responding. `GrpcClient` retries until its deadline; an
    /// embedded engine reports this at once.
    CHANGE_IN_PROGRESS,
    /// After the change the cluster could not commit anything, or would be close to that.
    WOULD_LOSE_QUORUM
  }

  /// Creates the exception with the reason for the rejection and a message.
  public MembershipChangeRefusedException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  /// Why the change was rejected.
  public Reason reason() {
    return reason;
  }

  @Override
  public ErrorCode code() {
    return switch (reason) {
      case CHANGE_IN_PROGRESS -> ErrorCode.RETRY_REQUIRED;
      case WOULD_LOSE_QUORUM -> ErrorCode.PROPOSE_FAILED;
    };
  }
}
