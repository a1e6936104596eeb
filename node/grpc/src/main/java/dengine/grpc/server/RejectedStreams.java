package dengine.grpc.server;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import java.util.function.Predicate;

/// Rejects calls with `GOAWAY` and `REFUSED_STREAM` instead of a status. That tells gRPC clients
/// that the call was not processed, so they retry it at another node, even if it is a write.
///
/// Owned by the connection's event loop.
final class RejectedStreams extends Http2FrameListenerDecorator {

  private final GrpcHttp2ConnectionHandler grpc;
  private final Predicate<CharSequence> rejectedPaths;

  private RejectedStreams(GrpcHttp2ConnectionHandler grpc, Predicate<CharSequence> rejectedPaths) {
    super(grpc.decoder().frameListener());
    this.grpc = grpc;
    this.rejectedPaths = rejectedPaths;
  }

  /// @param rejectedPaths tests the path of each call
  static void install(GrpcHttp2ConnectionHandler grpc, Predicate<CharSequence> rejectedPaths) {
    grpc.decoder().frameListener(new RejectedStreams(grpc, rejectedPaths));
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int id,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean last)
      throws Http2Exception {
    CharSequence path = headers.path();
    if (path == null || !rejectedPaths.test(path)) {
      super.onHeadersRead(context, id, headers, dependency, weight, exclusive, padding, last);
      return;
    }
    if (!grpc.connection().goAwaySent()) {
      // Without it, a client's load balancer may pick this connection for the retry too.
      var unused =
          grpc.goAway(
              context, id, Http2Error.NO_ERROR.code(), Unpooled.EMPTY_BUFFER, context.newPromise());
    }
    var unused =
        grpc.resetStream(context, id, Http2Error.REFUSED_STREAM.code(), context.newPromise());
  }
}
