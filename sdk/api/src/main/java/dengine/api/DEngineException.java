package dengine.api;

/// The base class of d-engine's exceptions. Each subclass says what the caller may conclude.
public abstract sealed class DEngineException extends RuntimeException
    permits RejectedException, OutcomeUnknownException, ClosedException, EngineStoppedException {

  private static final long serialVersionUID = 1L;

  DEngineException(String message) {
    super(message);
  }

  DEngineException(String message, Throwable cause) {
    super(message, cause);
  }

  /// The error's code on the wire.
  public abstract ErrorCode code();
}
