package dengine.api;

/// Thrown when a write was applied, but its result cannot be delivered, for example because the
/// result is no longer cached or the node received the write as part of a snapshot. Do not retry
/// the write. Read the state to learn the result.
public final class ResultUnavailableException extends OutcomeUnknownException {

  private static final long serialVersionUID = 1L;

  /// Creates the exception with a message.
  public ResultUnavailableException(String message) {
    super(message);
  }

  /// Creates the exception with a message and its cause.
  public ResultUnavailableException(String message, Throwable cause) {
    super(message, cause);
  }
}
