package dengine.json;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Finds the name of the record in a command, a timer or a query, without decoding the rest.
public final class RequestName {

  private static final int MAX_BYTES = 1024;
  private static final int MAX_CHARS = 100;

  private RequestName() {}

  /// The start of the first field's name, without control characters; empty if there is none.
  public static String of(byte[] json) {
    return of(json, 0);
  }

  /// Like [#of(byte[])], for JSON that begins at an offset.
  public static String of(byte[] bytes, int from) {
    int length = Math.min(bytes.length - from, MAX_BYTES);
    String plain = plainName(bytes, from);
    if (plain != null) {
      return plain;
    }
    String start = new String(bytes, from, length, StandardCharsets.UTF_8);
    try {
      JsonInput in = JsonInput.of(Dialect.MESSAGE, start.getBytes(StandardCharsets.UTF_8));
      String name = in.open('{', '}') ? in.string() : "";
      return name.chars().anyMatch(Character::isISOControl)
          ? ""
          : name.substring(0, Math.min(name.length(), MAX_CHARS));
    } catch (IOException malformed) {
      return "";
    }
  }

  /// Null unless the JSON starts as ours does: without whitespace, and with a short ASCII name.
  private static @Nullable String plainName(byte[] bytes, int from) {
    int start = from + 2;
    if (start >= bytes.length || bytes[from] != '{' || bytes[from + 1] != '"') {
      return null;
    }
    int end = start;
    int limit = Math.min(bytes.length - 1, start + MAX_CHARS);
    while (end < limit && bytes[end] > '"' && bytes[end] <= 'z' && bytes[end] != '\\') {
      end++;
    }
    return bytes[end] == '"'
        ? new String(bytes, start, end - start, StandardCharsets.US_ASCII)
        : null;
  }
}
