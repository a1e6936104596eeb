package dengine.cli.kv;

import static java.nio.charset.StandardCharsets.UTF_8;

import dengine.api.Bytes;
import dengine.cli.context.CommandException;
import java.io.ByteArrayOutputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Decodes the escapes of Go's string literals, which `etcdctl txn` accepts in double quotes.
final class QuotedString {

  private static final String LETTERS = "abfnrtv\\\"'";
  private static final String MEANINGS = "\007\b\f\n\r\t\013\\\"'";
  private static final Pattern ESCAPE =
      Pattern.compile(
          "\\\\(?:x(?<hex>\\p{XDigit}{2})|(?<octal>[0-3][0-7]{2})"
              + "|(?<unicode>u\\p{XDigit}{4}|U00\\p{XDigit}{6})|.)");

  private QuotedString() {}

  /// Decodes the text between the quotes. Hexadecimal and octal escapes are single bytes, so the
  /// result need not be UTF-8.
  static Bytes decode(String text) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    Matcher escape = ESCAPE.matcher(text);
    int done = 0;
    while (escape.find()) {
      bytes.writeBytes(text.substring(done, escape.start()).getBytes(UTF_8));
      done = escape.end();
      if (escape.group("hex") != null) {
        bytes.write(Integer.parseInt(escape.group("hex"), 16));
      } else if (escape.group("octal") != null) {
        bytes.write(Integer.parseInt(escape.group("octal"), 8));
      } else {
        bytes.writeBytes(Character.toString(codePoint(escape)).getBytes(UTF_8));
      }
    }
    bytes.writeBytes(text.substring(done).getBytes(UTF_8));
    return Bytes.wrap(bytes.toByteArray());
  }

  private static int codePoint(Matcher escape) {
    int letter = LETTERS.indexOf(escape.group().charAt(1));
    if (letter >= 0) {
      return MEANINGS.charAt(letter);
    }
    if (escape.group("unicode") != null) {
      int code = Integer.parseInt(escape.group().substring(2), 16);
      if (Character.isValidCodePoint(code) && Character.getType(code) != Character.SURROGATE) {
        return code;
      }
    }
    throw CommandException.usage(
        "invalid escape " + escape.group() + ": write \\\\ for a backslash, or use single quotes");
  }
}
