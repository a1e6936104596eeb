package dengine.engine.file;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.zip.CRC32C;

/// Frames the records that a meta store keeps for the engine: `version:1 incarnation:8 body crc:4`.
public final class MetaRecords {

  private static final byte VERSION = 1;

  private MetaRecords() {}

  /// Frames a body of the given length.
  public static byte[] encode(long incarnation, int bodyBytes, Consumer<ByteBuffer> body) {
    ByteBuffer out = ByteBuffer.allocate(13 + bodyBytes).put(VERSION).putLong(incarnation);
    body.accept(out);
    return out.putInt(checksum(out)).array();
  }

  /// Empty if the record is corrupt or belongs to another disk. Ignores trailing bytes.
  public static <T> Optional<T> decode(
      long incarnation, byte[] bytes, Function<ByteBuffer, T> body) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    try {
      if (in.get() != VERSION || in.getLong() != incarnation) {
        return Optional.empty();
      }
      T value = body.apply(in);
      return checksum(in) == in.getInt() ? Optional.of(value) : Optional.empty();
    } catch (BufferUnderflowException truncated) {
      return Optional.empty();
    }
  }

  private static int checksum(ByteBuffer upToPosition) {
    CRC32C crc = new CRC32C();
    crc.update(upToPosition.duplicate().flip());
    return (int) crc.getValue();
  }
}
