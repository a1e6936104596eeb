package dengine.operations.http;

import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.Semaphore;

/// Bounds the memory of request bodies, which arrive before their sender is authenticated. Large
/// bodies share a budget, and their connections close after the response to free their part.
/// Runs on the connection's thread.
final class UploadLimit extends ChannelInboundHandlerAdapter {

  static final int MAX_BYTES = 4 * HttpPost.MAX_BODY_BYTES;
  private static final int SMALL_BODY_BYTES = 8192;
  private static final int REJECTED = -2;

  private final Semaphore budget;

  /// What has arrived of a chunked body; negative for any other.
  private long chunked = -1;

  private int held;

  /// @param budget has a permit for each byte; shared by all connections of a port
  UploadLimit(Semaphore budget) {
    this.budget = budget;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof HttpRequest request && request.decoderResult().isSuccess()) {
      begin(request);
    } else if (message instanceof HttpContent part && chunked >= 0 && !add(part)) {
      part.release();
      var response =
          new DefaultFullHttpResponse(
              HttpVersion.HTTP_1_1, HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE);
      HttpUtil.setContentLength(response, 0);
      var unused = context.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
      return;
    }
    if (chunked == REJECTED) {
      ReferenceCountUtil.release(message);
    } else {
      context.fireChannelRead(message);
    }
  }

  private void begin(HttpRequest request) {
    if (chunked == REJECTED) {
      return;
    }
    boolean isPost = request.method().equals(HttpMethod.POST);
    boolean isChunked = HttpUtil.isTransferEncodingChunked(request);
    long length = HttpUtil.getContentLength(request, 0L);
    chunked = isChunked && isPost ? 0 : -1;
    if (isChunked || length > SMALL_BODY_BYTES) {
      HttpUtil.setKeepAlive(request, false);
      if (!isPost || !claim((int) Math.min(length, HttpPost.MAX_BODY_BYTES))) {
        // Makes the aggregator respond with 413 and discard the body.
        HttpUtil.setContentLength(request, Long.MAX_VALUE);
      }
    }
  }

  /// Returns false if there is no room for the part.
  private boolean add(HttpContent part) {
    int bytes = part.content().readableBytes();
    chunked += bytes;
    if (chunked > SMALL_BODY_BYTES && !claim(bytes)) {
      chunked = REJECTED;
    }
    return chunked != REJECTED;
  }

  private boolean claim(int bytes) {
    boolean fits = budget.tryAcquire(bytes);
    held += fits ? bytes : 0;
    return fits;
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    budget.release(held);
    held = 0;
  }
}
