package dengine.engine.spi;

import java.util.regex.Pattern;

/// Identifies an immutable file that one or more snapshots contain. Two parts with the same name,
/// length and checksum are taken to have the same contents, even if different nodes wrote them.
///
/// @param name chosen by the state machine: 1 to 64 ASCII letters, digits, `.`, `_` and `-`,
///     beginning with a letter or a digit
/// @param bytes the length of the file
/// @param checksum the CRC32C of the file
public record SnapshotPart(String name, long bytes, int checksum) {

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

  public SnapshotPart {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the name of a part = '" + name + "', permitted: " + NAME.pattern());
    }
    if (bytes < 0) {
      throw new IllegalArgumentException("bytes = " + bytes + ", permitted: 0 or more");
    }
  }
}
