package dengine.kv.encoding;

/// The header that names the caller of a command, read in place. `CallerCommand` describes the
/// format.
public final class CallerHeader {

  public static final byte VERSION = 1;
  public static final byte KIND = 5;
  public static final int USER_AT = 4;

  private CallerHeader() {}

  /// Whether a command begins with this header.
  public static boolean isIn(byte[] encoded) {
    return encoded.length >= USER_AT + Long.BYTES && encoded[0] == VERSION && encoded[1] == KIND;
  }

  /// The offset of the command itself: 0 without a header, and the end if the header is malformed.
  public static int skip(byte[] encoded) {
    if (!isIn(encoded)) {
      return 0;
    }
    int userBytes = (short) BigEndian.SHORT.get(encoded, 2) & 0xffff;
    return Math.min(USER_AT + userBytes + Long.BYTES, encoded.length);
  }
}
