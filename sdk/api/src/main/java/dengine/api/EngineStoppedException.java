package dengine.api;

/// Thrown when the engine has stopped because it could no longer keep its guarantees, for example
/// after a disk failure, log corruption or an invariant violation. The cause says which.
///
/// A write or a command that fails with this exception is never applied. One that may already be in
/// the log when the engine stops fails with an [OutcomeUnknownException] instead.
public final class EngineStoppedException extends DEngineException {

  private static final long serialVersionUID = 1L;

  /// Creates the exception with a message.
  public EngineStoppedException(String message) {
    super(message);
  }

  /// Creates the exception with a message and its cause.
  public EngineStoppedException(String message, Throwable cause) {
    super(message, cause);
  }

  @Override
  public ErrorCode code() {
    return ErrorCode.STORAGE_IO_ERROR;
  }
}
