package dengine.engine.spi;

/// Identifies an immutable file that one or more snapshots contain. Two parts with the same name,
/// length and checksum are taken to have the same contents, even if different nodes wrote them.
///
/// @param name chosen by the state machine: 1 to 64 ASCII letters, digits, `.`, `_` and `-`,
///     beginning with a letter or a digit
/// @param bytes the length of the file
/// @param checksum the CRC32C of the file
public record SnapshotPart(String name, long bytes, int checksum) {

  private static final int MAX_NAME_LENGTH = 64;

  /// Throws [IllegalArgumentException] if the name is invalid or the size is negative.
  public SnapshotPart {
    if (!isValid(name)) {
      throw new IllegalArgumentException(
          "the name of a part = '" + name + "', permitted: [A-Za-z0-9][A-Za-z0-9._-]{0,63}");
    }
    if (bytes < 0) {
      throw new IllegalArgumentException("bytes = " + bytes + ", permitted: 0 or more");
    }
  }

  /// A regular expression would allocate more than the part itself, for each entry of a manifest.
  private static boolean isValid(String name) {
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      boolean alphanumeric = c < 128 && Character.isLetterOrDigit(c);
      if (!alphanumeric && (i == 0 || "._-".indexOf(c) < 0)) {
        return false;
      }
    }
    return !name.isEmpty() && name.length() <= MAX_NAME_LENGTH;
  }
}
