package dengine.operations.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import java.util.concurrent.Semaphore;

/// Bounds the memory of request bodies, which arrive before their sender is authenticated. A large
/// body needs one of a few slots, and its connection closes after the response to free the slot.
/// Runs on the connection's thread.
final class UploadLimit extends ChannelInboundHandlerAdapter {

  static final int SLOTS = 4;
  private static final int SMALL_BODY_BYTES = 8192;

  private final Semaphore slots;

  /// @param slots shared by all connections of a port
  UploadLimit(Semaphore slots) {
    this.slots = slots;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof HttpRequest request && mayBeLarge(request)) {
      HttpUtil.setKeepAlive(request, false);
      if (request.method().equals(HttpMethod.POST) && slots.tryAcquire()) {
        var unused = context.channel().closeFuture().addListener(done -> slots.release());
      } else {
        // Makes the aggregator respond with 413 and discard the body.
        HttpUtil.setContentLength(request, Long.MAX_VALUE);
      }
    }
    context.fireChannelRead(message);
  }

  private static boolean mayBeLarge(HttpRequest request) {
    return request.decoderResult().isSuccess()
        && (HttpUtil.isTransferEncodingChunked(request)
            || HttpUtil.getContentLength(request, 0L) > SMALL_BODY_BYTES);
  }
}
