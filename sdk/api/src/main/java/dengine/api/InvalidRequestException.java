package dengine.api;

/// Thrown when a request exceeds a limit or is not valid. The same request will fail again.
public sealed class InvalidRequestException extends RejectedException
    permits PermissionDeniedException, NotFoundException {

  private static final long serialVersionUID = 1L;

  /// Creates the exception with a message.
  public InvalidRequestException(String message) {
    super(message);
  }

  /// Creates an exception whose message names the field, its value and the valid values.
  ///
  /// @param field the name of the invalid field
  /// @param value the rejected size, number or name; never the content of a stored value
  /// @param permitted a description of the valid values
  public InvalidRequestException(String field, Object value, String permitted) {
    super(field + " = " + value + ", permitted: " + permitted);
  }

  @Override
  public ErrorCode code() {
    return ErrorCode.INVALID_REQUEST;
  }
}
