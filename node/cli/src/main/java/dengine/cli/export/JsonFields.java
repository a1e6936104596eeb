package dengine.cli.export;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dengine.api.Bytes;
import dengine.cli.context.CommandException;
import dengine.cli.output.Encoding;
import dengine.cli.output.Json;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// The fields of one JSON object, without nested content. Invalid input causes an
/// [IllegalArgumentException] with a message for the user, which never quotes a value.
final class JsonFields {
  private record Field(JsonToken type, String text) {}

  private static final Field ABSENT = new Field(JsonToken.NULL, "");

  private final Map<String, Field> fields = new LinkedHashMap<>();

  /// Reads the value of the field whose name was just read.
  void read(String name, JsonReader json) throws IOException {
    JsonToken type = json.peek();
    String text = "";
    switch (type) {
      case STRING, NUMBER -> text = json.nextString();
      case BOOLEAN -> text = String.valueOf(json.nextBoolean());
      default -> json.skipValue();
    }
    require(fields.put(name, new Field(type, text)) == null, name + " appears twice");
  }

  /// In the order of the input.
  List<String> names() {
    return List.copyOf(fields.keySet());
  }

  /// A null counts as absent, because `jq` writes one for a field that does not exist.
  boolean has(String name) {
    return fields.getOrDefault(name, ABSENT).type != JsonToken.NULL;
  }

  boolean hasBytes(String name) {
    return has(name) || has(name + "_base64");
  }

  /// Empty if the field is absent.
  String text(String name) {
    return fields.getOrDefault(name, ABSENT).text;
  }

  void requireOnly(List<String> known) {
    for (String name : fields.keySet()) {
      if (!known.contains(name)) {
        throw new IllegalArgumentException(
            "unknown field " + Json.of(name) + "; expected " + String.join(", ", known));
      }
    }
  }

  void requireString(String name) {
    require(
        !has(name) || fields.getOrDefault(name, ABSENT).type == JsonToken.STRING,
        name + " must be a string");
  }

  /// Decodes either the field `name` or the field `name_base64`.
  Bytes bytes(String name, Encoding encoding) {
    String binary = name + "_base64";
    require(has(name) != has(binary), "expected either " + name + " or " + binary);
    return has(name) ? decode(name, encoding) : decode(binary, Encoding.BASE64);
  }

  private Bytes decode(String name, Encoding encoding) {
    requireString(name);
    if (encoding == Encoding.UTF8) {
      return Bytes.of(text(name)); // unlike an argument, it may contain U+FFFD
    }
    try {
      return encoding.decode(text(name));
    } catch (CommandException e) {
      throw new IllegalArgumentException(
          name + " is not valid " + (encoding == Encoding.HEX ? "hexadecimal" : "Base64"));
    }
  }

  /// The encoding that the object declares for its key and value, or else `fallback`.
  Encoding encodingOr(Encoding fallback) {
    if (!has("encoding")) {
      return fallback;
    }
    require(text("encoding").matches("utf8|hex|base64"), "encoding must be utf8, hex or base64");
    return Encoding.valueOf(text("encoding").toUpperCase(Locale.ROOT));
  }

  /// Returns 0 if the field is absent. Accepts a string too, as etcd's JSON gateway writes it.
  long number(String name, int radix, long min, long max) {
    if (!has(name)) {
      return 0;
    }
    String expected = name + " must be an integer from " + min + " to " + Long.toString(max, radix);
    try {
      long number = Long.parseLong(text(name), radix);
      require(number >= min && number <= max, expected);
      return number;
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(expected, e);
    }
  }

  static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(problem);
    }
  }
}
