package dengine.grpc.call;

import dengine.api.OutcomeUnknownException;
import dengine.api.ResultUnavailableException;

/// Marks a [ResultUnavailableException] whose response would not be available for a retry either.
/// A protocol must not report it with a code that invites one. It is the cause of that exception.
public final class ResponseUnavailableException extends Exception {

  private static final long serialVersionUID = 1L;

  private ResponseUnavailableException() {
    super("the write was applied, but its response is not available", null, false, false);
  }

  /// The exception for the caller, with this marker as its cause.
  public static OutcomeUnknownException afterWrite(String message) {
    return new ResultUnavailableException(message, new ResponseUnavailableException());
  }
}
