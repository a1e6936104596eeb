package dengine.cli.output;

import dengine.api.Bytes;
import dengine.cli.context.CommandException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The text form of keys and values in arguments and output.
public enum Encoding {
  UTF8,
  HEX,
  BASE64;

  /// Reads an argument.
  public Bytes decode(String text) {
    try {
      return switch (this) {
        case UTF8 -> Bytes.of(withoutReplacements(text));
        case HEX -> Bytes.wrap(HexFormat.of().parseHex(text));
        case BASE64 -> Bytes.wrap(Base64.getDecoder().decode(text));
      };
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(
          "\"" + text + "\" is not " + name().toLowerCase(Locale.ROOT) + ": " + e.getMessage());
    }
  }

  /// Writes bytes as text. Empty if they are not valid in this encoding, which only happens with
  /// [#UTF8].
  Optional<String> encode(Bytes bytes) {
    return switch (this) {
      case UTF8 -> text(bytes);
      case HEX -> Optional.of(HexFormat.of().formatHex(bytes.unsafeArray()));
      case BASE64 -> Optional.of(Base64.getEncoder().encodeToString(bytes.unsafeArray()));
    };
  }

  /// Adds bytes to a JSON object, with the suffix `_base64` if they are invalid in this encoding.
  public void put(Map<String, @Nullable Object> object, String name, Bytes bytes) {
    encode(bytes)
        .ifPresentOrElse(
            text -> object.put(name, text),
            () -> object.put(name + "_base64", BASE64.encode(bytes).orElseThrow()));
  }

  /// Writes bytes for the cell of a table: in hexadecimal unless they are printable text.
  public String cell(Bytes bytes) {
    return encode(bytes)
        .filter(text -> text.chars().noneMatch(Character::isISOControl))
        .orElseGet(() -> "0x" + HexFormat.of().formatHex(bytes.unsafeArray()));
  }

  // Java decodes arguments in the encoding of the locale, and replaces what it cannot decode.
  private static String withoutReplacements(String text) {
    if (text.indexOf('\uFFFD') >= 0) {
      throw new IllegalArgumentException(
          "the locale cannot represent it: set LC_ALL=C.UTF-8, or use --encoding hex");
    }
    return text;
  }

  private static Optional<String> text(Bytes bytes) {
    try {
      return Optional.of(
          StandardCharsets.UTF_8
              .newDecoder()
              .decode(ByteBuffer.wrap(bytes.unsafeArray()))
              .toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
  }
}
