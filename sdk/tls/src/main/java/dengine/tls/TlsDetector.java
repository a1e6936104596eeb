package dengine.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;

/// Decides by the first byte of a connection what it speaks, so that one port can take both. TLS
/// begins with a record of the type *handshake* (RFC 8446, 5.1), and neither version of HTTP with
/// that byte.
///
/// The subclass puts the handlers that go on behind this one, which then leaves.
public abstract class TlsDetector extends ByteToMessageDecoder {

  private static final int HANDSHAKE = 22;

  /// For subclasses.
  protected TlsDetector() {}

  /// The connection speaks TLS.
  protected abstract void tls(ChannelHandlerContext context);

  /// The connection is in the clear.
  protected abstract void plain(ChannelHandlerContext context);

  @Override
  protected final void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (!in.isReadable()) {
      return;
    }
    if (in.getUnsignedByte(in.readerIndex()) == HANDSHAKE) {
      tls(context);
    } else {
      plain(context);
    }
    if (!context.isRemoved()) {
      context.pipeline().remove(this);
    }
  }
}
