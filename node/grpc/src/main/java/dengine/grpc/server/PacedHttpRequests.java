package dengine.grpc.server;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;

/// Reports HTTP/1.1 request boundaries to a [PacedConnection], and rejects requests for which no
/// memory can be reserved. Owned by the connection's event loop.
final class PacedHttpRequests extends ChannelInboundHandlerAdapter {

  /// Memory is reserved once a body has grown beyond this size, because a chunked body does not
  /// declare its length.
  static final int SMALL_BYTES = 16 << 10;

  private final PacedConnection connection;
  private final int maxRequestBytes;
  private long length;
  private long received;
  private long claim;

  PacedHttpRequests(PacedConnection connection, int maxRequestBytes) {
    this.connection = connection;
    this.maxRequestBytes = maxRequestBytes;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (claim != PacedConnection.REJECTED) {
      follow(context, message);
    }
    if (claim == PacedConnection.REJECTED) {
      ReferenceCountUtil.release(message);
    } else {
      context.fireChannelRead(message);
    }
  }

  private void follow(ChannelHandlerContext context, Object message) {
    if (message instanceof HttpRequest request && request.decoderResult().isSuccess()) {
      length = Math.min(HttpUtil.getContentLength(request, Long.MAX_VALUE), maxRequestBytes);
    }
    if (message instanceof LastHttpContent) {
      if (received > SMALL_BYTES) {
        connection.end(length, claim);
      }
      received = 0;
    } else if (message instanceof HttpContent part && received <= SMALL_BYTES) {
      received += part.content().readableBytes();
      claim = received > SMALL_BYTES ? connection.begin(length) : 0;
      if (claim == PacedConnection.REJECTED) {
        reject(context);
      }
    }
  }

  private void reject(ChannelHandlerContext context) {
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.TOO_MANY_REQUESTS,
            Unpooled.copiedBuffer(connection.rejectionReason(length), StandardCharsets.UTF_8));
    HttpUtil.setContentLength(response, response.content().readableBytes());
    HttpUtil.setKeepAlive(response, false);
    var unused = context.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
  }
}
