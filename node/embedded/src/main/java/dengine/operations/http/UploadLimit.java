package dengine.operations.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import java.util.concurrent.Semaphore;

/// Bounds the memory of request bodies, which arrive before their sender is authenticated. Large
/// bodies share a budget, and their connections close after the response to free their part.
/// Runs on the connection's thread.
final class UploadLimit extends ChannelInboundHandlerAdapter {

  static final int MAX_BYTES = 4 * HttpPost.MAX_BODY_BYTES;
  private static final int SMALL_BODY_BYTES = 8192;

  private final Semaphore budget;

  /// @param budget has a permit for each byte; shared by all connections of a port
  UploadLimit(Semaphore budget) {
    this.budget = budget;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof HttpRequest request && mayBeLarge(request)) {
      HttpUtil.setKeepAlive(request, false);
      int bytes =
          HttpUtil.isTransferEncodingChunked(request)
              ? HttpPost.MAX_BODY_BYTES
              : Math.clamp(HttpUtil.getContentLength(request, 0L), 0, HttpPost.MAX_BODY_BYTES);
      if (request.method().equals(HttpMethod.POST) && budget.tryAcquire(bytes)) {
        var unused = context.channel().closeFuture().addListener(done -> budget.release(bytes));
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
