package dengine.grpc.call;

import dengine.api.OutcomeUnknownException;

/// Marks an [OutcomeUnknownException] whose write was applied, but whose response cannot be
/// delivered. A protocol must not report it with a code that invites a retry. It is the cause of
/// that exception, because the released exception types cannot gain a subtype.
public final class ResponseUnavailableException extends Exception {

  private static final long serialVersionUID = 1L;

  private ResponseUnavailableException() {
    super("the write was applied, but its response is not available", null, false, false);
  }

  /// The exception for the caller, with this marker as its cause.
  public static OutcomeUnknownException afterWrite(String message) {
    return new OutcomeUnknownException(message, new ResponseUnavailableException());
  }
}
