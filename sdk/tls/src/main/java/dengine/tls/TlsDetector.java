package dengine.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import org.jetbrains.annotations.ApiStatus;

/// Detects TLS or plaintext from a connection's first byte, so that one port can accept both. TLS
/// starts with a *handshake* record (RFC 8446, 5.1), and neither HTTP version starts with that
/// byte.
///
/// The subclass adds its handlers after this one, which then removes itself.
///
/// @hidden
@ApiStatus.Internal
@SuppressWarnings("InvalidBlockTag")
public abstract class TlsDetector extends ByteToMessageDecoder {

  private static final int HANDSHAKE = 22;

  /// For subclasses.
  protected TlsDetector() {}

  /// Called if the connection uses TLS.
  protected abstract void tls(ChannelHandlerContext context);

  /// Called if the connection uses plaintext.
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
