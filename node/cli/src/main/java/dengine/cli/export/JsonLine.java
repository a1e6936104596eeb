package dengine.cli.export;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dengine.api.Bytes;
import dengine.api.TimeToLive;
import dengine.cli.output.FormatOptions;
import dengine.cli.output.Json;
import java.io.IOException;
import java.io.StringReader;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Converts between a key and one line of an export. `docs/backup-and-recovery.md` describes the
/// format.
final class JsonLine {
  private static final List<String> STRINGS =
      List.of("key", "key_base64", "value", "value_base64", "lease");

  /// The last two are ignored. They are accepted because `dengine scan -o json` prints them.
  private static final List<String> NUMBERS =
      List.of("ttl_ms", "create_revision", "mod_revision", "version");

  private JsonLine() {}

  static String format(KeyRecord record) {
    FormatOptions format = new FormatOptions();
    Map<String, @Nullable Object> fields = format.json(record.key());
    format.putBytes(fields, "value", record.value());
    if (!record.ttl().isZero()) {
      fields.put("ttl_ms", record.ttl().toMillis());
    }
    if (record.lease() != 0) {
      fields.put("lease", Long.toHexString(record.lease()));
      fields.put("create_revision", record.createRevision());
    }
    return Json.of(fields);
  }

  /// Parses a line.
  ///
  /// @throws IllegalArgumentException with a message for the user, which never quotes a value
  static KeyRecord parse(String line) {
    Map<String, String> fields = fields(line);
    Bytes key = bytes(fields, "key");
    require(key.length() > 0, "the key is empty");
    long lease = number(fields, "lease", 16, Long.MAX_VALUE);
    long ttl = number(fields, "ttl_ms", 10, TimeToLive.LONGEST.toMillis());
    require(lease == 0 || ttl > 0, "lease requires ttl_ms");
    long created = number(fields, "create_revision", 10, Long.MAX_VALUE);
    return new KeyRecord(key, bytes(fields, "value"), Duration.ofMillis(ttl), lease, created);
  }

  private static Map<String, String> fields(String line) {
    Map<String, String> fields = new HashMap<>();
    try (JsonReader json = new JsonReader(new StringReader(line))) {
      json.setStrictness(Strictness.STRICT);
      json.beginObject();
      while (json.hasNext()) {
        String name = json.nextName();
        if (STRINGS.contains(name)) {
          require(json.peek() == JsonToken.STRING, name + " must be a string");
        } else if (NUMBERS.contains(name)) {
          require(json.peek() == JsonToken.NUMBER, name + " must be a number");
        } else {
          throw new IllegalArgumentException(
              "unknown field %s; expected %s, %s"
                  .formatted(
                      Json.of(name), String.join(", ", STRINGS), String.join(", ", NUMBERS)));
        }
        require(fields.put(name, json.nextString()) == null, name + " appears twice");
      }
      json.endObject();
      require(json.peek() == JsonToken.END_DOCUMENT, "text follows the object");
      return fields;
    } catch (IOException | IllegalStateException e) {
      throw new IllegalArgumentException("expected one valid JSON object per line", e);
    }
  }

  private static Bytes bytes(Map<String, String> fields, String name) {
    String text = fields.get(name);
    String base64 = fields.get(name + "_base64");
    if (text != null && base64 == null) {
      return Bytes.of(text);
    }
    if (text != null || base64 == null) {
      throw new IllegalArgumentException("expected either " + name + " or " + name + "_base64");
    }
    try {
      return Bytes.wrap(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(name + "_base64 is not valid Base64", e);
    }
  }

  /// Returns 0 if the field is absent.
  private static long number(Map<String, String> fields, String name, int radix, long max) {
    String text = fields.get(name);
    if (text == null) {
      return 0;
    }
    String expected = name + " must be an integer from 1 to " + Long.toString(max, radix);
    try {
      long number = Long.parseLong(text, radix);
      require(number >= 1 && number <= max, expected);
      return number;
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(expected, e);
    }
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(problem);
    }
  }
}
