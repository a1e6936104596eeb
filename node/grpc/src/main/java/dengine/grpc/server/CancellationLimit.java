package dengine.grpc.server;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;

/// Closes a connection that keeps starting calls and canceling them before the response. That
/// pattern bypasses the limit on concurrent calls ("rapid reset", CVE-2023-44487).
///
/// gRPC's own limit also counts calls canceled after their response, which is how etcd clients end
/// every one-off lease renewal. Owned by the connection's event loop.
final class CancellationLimit extends Http2FrameListenerDecorator {

  /// gRPC's limit per second, which is above the rate of responses that any client gets. Only
  /// gRPC's limit sees the streams that are rejected for exceeding the number of concurrent calls.
  /// These cost less than a call, and start no work.
  static final int MAX_RESETS = 200_000;

  private static final long SECOND = 1_000_000_000L;

  private final long maxCancellations;
  private long secondBegan = System.nanoTime();
  private long cancellations;

  private CancellationLimit(GrpcHttp2ConnectionHandler grpc, int maxCalls) {
    super(grpc.decoder().frameListener());
    // All calls of a client may time out together.
    this.maxCancellations = 2L * maxCalls;
  }

  /// @param maxCalls the maximum number of concurrent calls of the connection
  static void install(GrpcHttp2ConnectionHandler grpc, int maxCalls) {
    CancellationLimit limit = new CancellationLimit(grpc, maxCalls);
    grpc.decoder().frameListener(limit);
    grpc.connection()
        .addListener(
            new Http2ConnectionAdapter() {
              // Whoever reset it: a client can make the server do that, by a faulty frame.
              @Override
              public void onStreamClosed(Http2Stream stream) {
                if (!stream.isHeadersSent()) {
                  limit.count();
                }
              }
            });
  }

  private void count() {
    long now = System.nanoTime();
    if (now - secondBegan >= SECOND && cancellations <= maxCancellations) {
      secondBegan = now;
      cancellations = 0;
    }
    cancellations++;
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
    if (cancellations > maxCancellations) {
      throw Http2Exception.connectionError(
          Http2Error.ENHANCE_YOUR_CALM,
          "more than %d calls in a second were canceled before their response",
          maxCancellations);
    }
    super.onHeadersRead(context, id, headers, dependency, weight, exclusive, padding, last);
  }
}
