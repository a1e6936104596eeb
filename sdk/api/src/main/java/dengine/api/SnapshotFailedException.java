package dengine.api;

/// Thrown when there is no snapshot, or one could not be taken or read. Possible causes are a full
/// disk, a corrupt file, or a state machine that does not support snapshots. The node keeps running
/// with its data unchanged.
public final class SnapshotFailedException extends RejectedException {

  private static final long serialVersionUID = 1L;

  /// Creates the exception with a message.
  public SnapshotFailedException(String message) {
    super(message);
  }

  /// Creates the exception with a message and its cause.
  public SnapshotFailedException(String message, Throwable cause) {
    super(message, cause);
  }

  @Override
  public ErrorCode code() {
    return ErrorCode.STORAGE_IO_ERROR;
  }
}
