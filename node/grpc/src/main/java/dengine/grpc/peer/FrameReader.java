package dengine.grpc.peer;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Splits the bytes of a [FramedStream] into frames, each prefixed with a u32 length. A frame that
/// arrives whole is not copied, and no network buffer is kept. Owned by the connection's event
/// loop.
final class FrameReader {

  /// The array for frames that come in parts is used again up to this size.
  private static final int MAX_KEPT_BYTES = 512 << 10;

  private int lengthBytes;
  private int length;
  private byte[] kept = {};

  /// The frame whose end is still to come.
  private @Nullable ByteBuffer partial;

  /// Takes bytes up to the end of the next frame.
  ///
  /// @param maxBytes the longest permitted frame
  /// @return its content from 0 to the limit, valid until the next call or until `in` is released;
  ///     null if more must come first
  @Nullable ByteBuffer next(ByteBuf in, int maxBytes) throws MalformedPacketException {
    ByteBuffer content = partial;
    if (content == null) {
      if (!readLength(in, maxBytes)) {
        return null;
      }
      if (in.readableBytes() >= length) {
        return in.readSlice(length).nioBuffer().slice();
      }
      content = ByteBuffer.wrap(arrayFor(length), 0, length);
    }
    int part = Math.min(content.remaining(), in.readableBytes());
    in.readBytes(content.array(), content.position(), part);
    content.position(content.position() + part);
    partial = content.hasRemaining() ? content : null;
    return partial == null ? content.flip() : null;
  }

  /// The same as a copy.
  byte @Nullable [] nextCopy(ByteBuf in, int maxBytes) throws MalformedPacketException {
    ByteBuffer content = next(in, maxBytes);
    if (content == null) {
      return null;
    }
    byte[] copy = new byte[content.remaining()];
    content.get(copy);
    return copy;
  }

  private boolean readLength(ByteBuf in, int maxBytes) throws MalformedPacketException {
    for (; lengthBytes < Integer.BYTES; lengthBytes++) {
      if (!in.isReadable()) {
        return false;
      }
      length = length << Byte.SIZE | in.readUnsignedByte();
    }
    if (length < 0 || length > maxBytes) {
      throw new MalformedPacketException(
          "a frame of %s bytes exceeds the limit of %d"
              .formatted(Integer.toUnsignedString(length), maxBytes));
    }
    lengthBytes = 0;
    return true;
  }

  private byte[] arrayFor(int bytes) {
    if (bytes > MAX_KEPT_BYTES) {
      return new byte[bytes];
    }
    if (bytes > kept.length) {
      kept = new byte[Math.clamp(2L * kept.length, bytes, MAX_KEPT_BYTES)];
    }
    return kept;
  }
}
