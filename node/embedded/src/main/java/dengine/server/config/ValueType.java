package dengine.server.config;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/// The type of a setting's value: reads it, checks it and writes it.
///
/// @param permitted describes the permitted values to the user
record ValueType<T>(String permitted, Parser<T> parser, Function<T, String> writer) {

  /// See [ValueType#parse].
  interface Parser<T> {
    T parse(Object raw) throws InvalidValue;
  }

  /// Reads a value from what the TOML parser returns (text, `Long`, `Double`, `Boolean`, array), or
  /// from the text of an environment variable or option.
  ///
  /// @throws InvalidValue if the value is not permitted
  T parse(Object raw) throws InvalidValue {
    return parser.parse(raw);
  }

  /// Writes the value in TOML, so that [#parse] can read it.
  String toml(T value) {
    return writer.apply(value);
  }

  /// The setting does not take this value.
  static final class InvalidValue extends Exception {
    private static final long serialVersionUID = 1L;

    /// @param reason what is wrong, or empty if the permitted values explain it
    InvalidValue(String reason) {
      super(reason, null, false, false);
    }

    String reason() {
      String message = getMessage();
      return message == null ? "" : message;
    }
  }

  /// Writes a value's text as a TOML string.
  static String quoted(Object value) {
    StringBuilder text = new StringBuilder("\"");
    String plain = value.toString();
    for (int i = 0; i < plain.length(); i++) {
      char c = plain.charAt(i);
      switch (c) {
        case '\\', '"' -> text.append('\\').append(c);
        case '\n' -> text.append("\\n");
        default -> text.append(Character.isISOControl(c) ? "\\u%04x".formatted((int) c) : c);
      }
    }
    return text.append('"').toString();
  }

  /// The raw value as text without surrounding blanks.
  static String text(Object raw) throws InvalidValue {
    if (raw instanceof String text) {
      return text.strip();
    }
    throw new InvalidValue("not a string");
  }

  /// The parts of a list in one text, as people separate them: by commas, semicolons, blanks or
  /// line ends.
  static List<String> parts(Object raw) throws InvalidValue {
    // The lookbehind keeps a long run of blanks from being scanned once for each of them.
    String text = text(raw).replaceAll("(?:(?<!\\s)\\s++)?=\\s*", "=");
    return Stream.of(text.split("[,;\\s]+")).filter(part -> !part.isEmpty()).toList();
  }

  /// Returns the value if it is between the bounds, which are inclusive.
  static <T extends Comparable<T>> T within(T value, T min, T max) throws InvalidValue {
    if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
      throw new InvalidValue("out of range");
    }
    return value;
  }
}
