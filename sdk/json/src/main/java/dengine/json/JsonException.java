package dengine.json;

import java.io.IOException;

/// A value that cannot be written, or bytes that cannot be read. It collects the names of the
/// enclosing fields as it propagates, so that tracking the location costs nothing otherwise.
final class JsonException extends IOException {
  private static final long serialVersionUID = 1;
  private static final int MAX_FIELDS = 5;
  private static final int MAX_QUOTED_CHARS = 60;

  private String location = "";
  private int fields;
  private boolean isMissingField;

  JsonException(String message) {
    super(message);
  }

  JsonException(String message, Throwable cause) {
    super(message, cause);
  }

  static JsonException missingField(String name) {
    JsonException missing = new JsonException("the field is missing");
    missing.isMissingField = true;
    return missing.in(name);
  }

  boolean isMissingField() {
    return isMissingField;
  }

  static JsonException tooDeep(int limit) {
    return new JsonException(
        "the value is nested more than %d levels deep; use a list instead of a chain of objects"
            .formatted(limit));
  }

  /// Quotes the start of a text from the input, without line breaks.
  static String quote(String text) {
    String start =
        text.length() > MAX_QUOTED_CHARS ? text.substring(0, MAX_QUOTED_CHARS) + "..." : text;
    return '"' + start.replaceAll("\\p{Cntrl}", "?") + '"';
  }

  JsonException in(String field) {
    if (fields++ < MAX_FIELDS) {
      location = field + (location.isEmpty() ? ": " : " > ") + location;
    }
    return this;
  }

  @Override
  public String getMessage() {
    return location + super.getMessage();
  }
}
