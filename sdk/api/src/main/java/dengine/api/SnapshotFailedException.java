package dengine.api;

/// There is no snapshot, or it could not be taken or read: a full disk, a state machine without
/// snapshots, a damaged file. The node goes on, with its data unchanged.
public final class SnapshotFailedException extends RejectedException {

  private static final long serialVersionUID = 1L;

  public SnapshotFailedException(String message) {
    super(message);
  }

  public SnapshotFailedException(String message, Throwable cause) {
    super(message, cause);
  }

  @Override
  public ErrorCode code() {
    return ErrorCode.STORAGE_IO_ERROR;
  }
}
