package dengine.kv;

import java.nio.ByteBuffer;

/// Has all nodes forget the history before a revision, as it travels through the log: version 1
/// byte (1), kind 1 byte (8), revision 8 bytes. The result is the revision of the command.
///
/// @param revision the oldest that can still be read afterwards
public record CompactCommand(long revision) {

  private static final byte VERSION = 1;
  private static final byte KIND = 8;
  private static final int BYTES = 2 + Long.BYTES;

  /// Whether these bytes are such a command.
  public static boolean is(byte[] encoded) {
    return encoded.length == BYTES && encoded[0] == VERSION && encoded[1] == KIND;
  }

  /// The encoded form.
  public byte[] encode() {
    return ByteBuffer.allocate(BYTES).put(VERSION).put(KIND).putLong(revision).array();
  }

  /// Reads a command for which [#is] is true.
  public static CompactCommand decode(byte[] encoded) {
    return new CompactCommand(ByteBuffer.wrap(encoded).getLong(2));
  }
}
