package dengine.api;

/// The request exceeds a limit or is not valid. The same request will fail again.
public sealed class InvalidRequestException extends RejectedException
    permits PermissionDeniedException, NotFoundException {

  private static final long serialVersionUID = 1L;

  public InvalidRequestException(String message) {
    super(message);
  }

  /// @param field what is wrong
  /// @param value what was given (a size, a number, a name; never a value's content)
  /// @param permitted what may be given
  public InvalidRequestException(String field, Object value, String permitted) {
    super(field + " = " + value + ", permitted: " + permitted);
  }

  @Override
  public ErrorCode code() {
    return ErrorCode.INVALID_REQUEST;
  }
}
