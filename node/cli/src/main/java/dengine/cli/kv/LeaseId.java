package dengine.cli.kv;

import dengine.cli.context.CommandException;
import java.util.regex.Pattern;

/// Parses and formats lease ids in hexadecimal, as etcdctl does.
final class LeaseId {

  private static final Pattern HEXADECIMAL = Pattern.compile("0*[1-9a-fA-F][0-9a-fA-F]{0,15}");

  private LeaseId() {}

  static String text(long id) {
    return Long.toHexString(id);
  }

  /// @throws CommandException if no lease can have this number
  static long parse(String text) {
    long id = HEXADECIMAL.matcher(text).matches() ? Long.parseUnsignedLong(text, 16) : 0;
    if (id <= 0) {
      throw CommandException.usage(
          "lease "
              + text
              + ": permitted: a hexadecimal number from 1 to "
              + text(Long.MAX_VALUE)
              + ", as printed by 'dengine lease grant'");
    }
    return id;
  }
}
