package dengine.api;

/// Thrown when the application has closed the client, the watch or the engine. With an embedded
/// engine, a write that fails with this exception is not in any log; a write that might be fails
/// with [OutcomeUnknownException] instead. With a remote client, a write that was in flight may or
/// may not have taken effect.
public final class ClosedException extends DEngineException {

  private static final long serialVersionUID = 1L;

  /// Creates the exception; `what` names the object that is closed.
  public ClosedException(String what) {
    super(what + " is closed");
  }

  @Override
  public ErrorCode code() {
    return ErrorCode.GENERAL;
  }
}
