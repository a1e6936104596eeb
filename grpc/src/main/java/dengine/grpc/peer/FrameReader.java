package dengine.grpc.peer;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/// Cuts the bytes of a [FramedStream] into frames: a length (u32), then so many bytes. Each
/// byte is copied once, and no network buffer is kept. Owned by the connection's event loop.
final class FrameReader {

  private int lengthBytes;
  private int length;
  private byte @Nullable [] frame;
  private int filled;

  /// Takes bytes up to the end of the next frame.
  ///
  /// @param most the longest permitted frame
  /// @return its content; null if more must come first
  byte @Nullable [] next(ByteBuf in, int most) throws MalformedPacketException {
    byte[] content = frame;
    if (content == null) {
      for (; lengthBytes < Integer.BYTES; lengthBytes++) {
        if (!in.isReadable()) {
          return null;
        }
        length = length << Byte.SIZE | in.readUnsignedByte();
      }
      if (length < 0 || length > most) {
        throw new MalformedPacketException(
            "a frame of %s bytes exceeds the limit of %d"
                .formatted(Integer.toUnsignedString(length), most));
      }
      content = new byte[length];
      lengthBytes = 0;
      filled = 0;
    }
    int part = Math.min(content.length - filled, in.readableBytes());
    in.readBytes(content, filled, part);
    filled += part;
    frame = filled < content.length ? content : null;
    return frame == null ? content : null;
  }
}
