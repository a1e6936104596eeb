package dengine.kv;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jetbrains.annotations.ApiStatus;

/// The log entry that compacts the history: `version:1 kind:1 revision:8`, with version 1 and kind
/// 8. Its result is the revision of the entry. A trailing byte 1 marks the leader's automatic
/// compaction, which also removes the changes of the revision itself.
///
/// @param revision the oldest revision that can still be read afterwards
/// @hidden
@ApiStatus.Internal
@SuppressWarnings({"exports", "InvalidBlockTag"})
public record CompactCommand(long revision) {

  private static final byte VERSION = 1;
  private static final byte KIND = 8;
  private static final byte AUTOMATIC = 1;
  private static final int BYTES = 2 + Long.BYTES;

  /// Whether these bytes encode a history compaction.
  public static boolean is(byte[] encoded) {
    return (encoded.length == BYTES || (encoded.length == BYTES + 1 && encoded[BYTES] == AUTOMATIC))
        && encoded[0] == VERSION
        && encoded[1] == KIND;
  }

  /// Whether these bytes are an automatic compaction.
  public static boolean isAutomatic(byte[] encoded) {
    return encoded.length > BYTES && is(encoded);
  }

  /// Encodes an automatic compaction.
  public static byte[] automatic(long revision) {
    byte[] encoded = Arrays.copyOf(new CompactCommand(revision).encode(), BYTES + 1);
    encoded[BYTES] = AUTOMATIC;
    return encoded;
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
