package dengine.kv.access;

import static dengine.kv.encoding.CallerHeader.USER_AT;

import dengine.kv.encoding.BigEndian;
import dengine.kv.encoding.CallerHeader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// A command in the log together with its caller. Every node checks the caller's permissions when
/// it applies the command, at the same revision, so all nodes reach the same decision.
///
/// ```
/// version    1 byte   1
/// kind       1 byte   5
/// user       2 bytes  length, then the name in UTF-8; empty without a sign-in
/// generation 8 bytes  of the user's account
/// command    the rest, see dengine.kv.Command
/// ```
///
/// @param command the encoded command
public record CallerCommand(Caller caller, byte[] command) {

  private static final int BEGINNING_BYTES = 32;

  /// The command with its caller.
  public byte[] encode() {
    byte[] user = caller.user().getBytes(StandardCharsets.UTF_8);
    byte[] encoded = new byte[USER_AT + user.length + Long.BYTES + command.length];
    encoded[0] = CallerHeader.VERSION;
    encoded[1] = CallerHeader.KIND;
    BigEndian.SHORT.set(encoded, 2, (short) user.length);
    System.arraycopy(user, 0, encoded, USER_AT, user.length);
    BigEndian.LONG.set(encoded, USER_AT + user.length, caller.generation());
    System.arraycopy(command, 0, encoded, USER_AT + user.length + Long.BYTES, command.length);
    return encoded;
  }

  /// Whether these bytes are a command with a caller.
  static boolean is(byte[] encoded) {
    return CallerHeader.isIn(encoded);
  }

  /// Reads a command for which [#is] is true. If its lengths are wrong, the wrapped command is
  /// reported as malformed.
  static CallerCommand decode(byte[] encoded) {
    int length = (short) BigEndian.SHORT.get(encoded, 2) & 0xffff;
    int at = USER_AT + length;
    if (at + Long.BYTES > encoded.length) {
      return new CallerCommand(Caller.NOBODY, new byte[0]);
    }
    return new CallerCommand(
        new Caller(
            new String(encoded, USER_AT, length, StandardCharsets.UTF_8),
            (long) BigEndian.LONG.get(encoded, at)),
        Arrays.copyOfRange(encoded, at + Long.BYTES, encoded.length));
  }

  /// The command itself, with or without a caller.
  static byte[] plain(byte[] encoded) {
    return is(encoded) ? decode(encoded).command : encoded;
  }

  /// The first bytes of the command itself: enough to tell its kind, without a copy of its values.
  static byte[] beginning(byte[] encoded) {
    int from = CallerHeader.skip(encoded);
    return Arrays.copyOfRange(encoded, from, Math.min(from + BEGINNING_BYTES, encoded.length));
  }
}
