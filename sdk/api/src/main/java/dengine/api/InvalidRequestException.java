package dengine.api;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Thrown when a request exceeds a limit or is not valid. The same request will fail again.
public non-sealed class InvalidRequestException extends RejectedException {

  private static final long serialVersionUID = 1L;

  /// Null unless the exception is about one field.
  private final @Nullable String field;

  /// Creates the exception with a message.
  public InvalidRequestException(String message) {
    super(message);
    this.field = null;
  }

  /// Creates an exception whose message names the field, its value and the valid values.
  ///
  /// @param field the name of the invalid field
  /// @param value the rejected size, number or name; never the content of a stored value
  /// @param permitted a description of the valid values
  public InvalidRequestException(String field, Object value, String permitted) {
    super(field + " = " + value + ", permitted: " + permitted);
    this.field = field;
  }

  /// The name of the invalid field. Empty if the exception is not about one field, or if a server
  /// has sent it.
  public Optional<String> field() {
    return Optional.ofNullable(field);
  }

  @Override
  public ErrorCode code() {
    return ErrorCode.INVALID_REQUEST;
  }
}
