package dengine.cli.kv;

import dengine.cli.context.CommandException;
import java.util.regex.Pattern;

/// The number of a lease as people read and write it: in hexadecimal, as etcd's command does.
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
              + ", such as 'dengine lease grant' prints");
    }
    return id;
  }
}
