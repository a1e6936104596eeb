package dengine.json;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// How the values of one declared type are written, read and hashed. The callers handle null.
interface Shape {
  void write(Object value, JsonOutput out) throws IOException;

  Object read(JsonInput in) throws IOException;

  long digest(Object value, Digest digest) throws JsonException;

  /// Whether a field with this value is left out of the digest.
  default boolean isDefault(Object value) {
    return false;
  }

  /// The value that JSON's `null` stands for.
  default @Nullable Object ofNull() throws JsonException {
    return null;
  }
}
