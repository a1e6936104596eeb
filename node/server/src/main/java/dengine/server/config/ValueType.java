package dengine.server.config;

import java.util.List;
import java.util.stream.Stream;

/// The type of a setting's value: reads it, checks it and writes it.
interface ValueType<T> {

  /// Reads a value from what the TOML parser returns (text, `Long`, `Double`, `Boolean`, array), or
  /// from the text of an environment variable or option.
  ///
  /// @throws InvalidValue if the value is not permitted
  T parse(Object raw) throws InvalidValue;

  /// Describes the permitted values to the user.
  String permitted();

  /// Writes the value in TOML, so that [#parse] can read it.
  String toml(T value);

  /// The setting does not take this value.
  final class InvalidValue extends Exception {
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

  /// Writes a text as a TOML string.
  static String quoted(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }

  /// The raw value as text without surrounding blanks.
  static String text(Object raw) throws InvalidValue {
    if (raw instanceof String text) {
      return text.strip();
    }
    throw new InvalidValue("not a text");
  }

  /// The parts of a list in one text, as people separate them: by commas, semicolons, blanks or
  /// line ends.
  static List<String> parts(Object raw) throws InvalidValue {
    String text = text(raw).replaceAll("\\s*=\\s*", "=");
    return Stream.of(text.split("[,;\\s]+")).filter(part -> !part.isEmpty()).toList();
  }

  /// The raw value as a whole number, given as a number or as text.
  static long wholeNumber(Object raw) throws InvalidValue {
    if (raw instanceof Long number) {
      return number;
    }
    try {
      return Long.parseLong(text(raw));
    } catch (NumberFormatException e) {
      throw new InvalidValue("not a whole number");
    }
  }
}
