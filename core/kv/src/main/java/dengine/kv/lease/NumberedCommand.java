package dengine.kv.lease;

import dengine.kv.TransactionCommand;
import dengine.kv.encoding.BigEndian;
import dengine.kv.encoding.ByteHash;
import dengine.kv.encoding.EncodedCommand;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// A deduplicated write. A client that gets no response retries with the same sequence number, and
/// the state machine applies the write only once (Raft thesis, 6.3). Integers are big-endian:
///
/// ```
/// version   1 byte   1
/// kind      1 byte   9; 10 with an owner
/// session   8 bytes  the client's lease
/// number    8 bytes  1 for the first write of the session
/// answered  8 bytes  the client has the answers of all numbers up to this one
/// owner     8 bytes  of kind 10 only
/// command   the rest, see dengine.kv.Command and dengine.kv.TransactionCommand
/// ```
///
/// @param owner identifies the user who writes, see [#ownerOf]; 0 for none
/// @param command the encoded write
public record NumberedCommand(
    long session, long number, long answered, long owner, byte[] command) {

  private static final byte VERSION = 1;
  private static final byte KIND = 9;
  private static final byte KIND_WITH_OWNER = 10;
  private static final int HEAD_BYTES = 2 + 3 * Long.BYTES;

  /// Creates a write without an owner.
  public NumberedCommand(long session, long number, long answered, byte[] command) {
    this(session, number, answered, 0, command);
  }

  /// The number that stands for a user; 0 for the empty name.
  public static long ownerOf(String user) {
    if (user.isEmpty()) {
      return 0;
    }
    byte[] name = user.getBytes(StandardCharsets.UTF_8);
    return ByteHash.of(0, name, 0, name.length) | 1;
  }

  private static int headBytes(byte kind) {
    return kind == KIND ? HEAD_BYTES : HEAD_BYTES + Long.BYTES;
  }

  /// Whether the command writes keys. Lease and access commands are not deduplicated.
  boolean isWrite() {
    return TransactionCommand.is(command)
        || (command.length > 3
            && EncodedCommand.isOfOneKey(command[1])
            && (command[2] != 0 || command[3] != 0));
  }

  /// The encoded form.
  public byte[] encode() {
    byte kind = owner == 0 ? KIND : KIND_WITH_OWNER;
    ByteBuffer encoded = ByteBuffer.allocate(headBytes(kind) + command.length);
    encoded.put(VERSION).put(kind).putLong(session).putLong(number).putLong(answered);
    if (owner != 0) {
      encoded.putLong(owner);
    }
    return encoded.put(command).array();
  }

  /// Whether these bytes are a deduplicated write.
  public static boolean is(byte[] encoded) {
    return skip(encoded, 0) != 0;
  }

  /// The offset of the write itself in a command that begins at `at`; `at` if it has no number.
  static int skip(byte[] encoded, int at) {
    int length = encoded.length - at;
    boolean numbered =
        length > HEAD_BYTES
            && encoded[at] == VERSION
            && (encoded[at + 1] == KIND || encoded[at + 1] == KIND_WITH_OWNER)
            && length > headBytes(encoded[at + 1]);
    return numbered ? at + headBytes(encoded[at + 1]) : at;
  }

  /// The session of the deduplicated write that begins at `at`.
  static long sessionAt(byte[] encoded, int at) {
    return (long) BigEndian.LONG.get(encoded, at + 2);
  }

  /// Its `number` less its `answered`.
  static long unansweredAt(byte[] encoded, int at) {
    return (long) BigEndian.LONG.get(encoded, at + 2 + Long.BYTES)
        - (long) BigEndian.LONG.get(encoded, at + 2 + 2 * Long.BYTES);
  }

  /// Reads a command for which [#is] is true.
  public static NumberedCommand decode(byte[] encoded) {
    return new NumberedCommand(
        sessionAt(encoded, 0),
        (long) BigEndian.LONG.get(encoded, 2 + Long.BYTES),
        (long) BigEndian.LONG.get(encoded, 2 + 2 * Long.BYTES),
        encoded[1] == KIND ? 0 : (long) BigEndian.LONG.get(encoded, HEAD_BYTES),
        plain(encoded));
  }

  /// The write itself, with or without a number.
  public static byte[] plain(byte[] encoded) {
    return is(encoded)
        ? Arrays.copyOfRange(encoded, headBytes(encoded[1]), encoded.length)
        : encoded;
  }
}
