package dengine.api;

/// Thrown when no node could serve the call: there was no leader, no quorum or no connection, the
/// node was not ready, or a read's deadline passed. A write that fails with this exception was
/// never appended to the log.
///
/// Its subclass [ClusterVersionException] means that the call needs a newer cluster version.
public non-sealed class ClusterUnavailableException extends RejectedException {

  private static final long serialVersionUID = 1L;

  /// Creates the exception with a message.
  public ClusterUnavailableException(String message) {
    super(message);
  }

  /// Creates the exception with a message and its cause.
  public ClusterUnavailableException(String message, Throwable cause) {
    super(message, cause);
  }

  @Override
  public ErrorCode code() {
    return ErrorCode.CLUSTER_UNAVAILABLE;
  }
}
