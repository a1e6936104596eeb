package dengine.grpc.server;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.HttpConversionUtil;
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Serves the requests of an HTTP/2 connection that are not gRPC calls. A proxy sends both kinds
/// over one connection. Owned by the connection's event loop.
final class Http2Exchanges extends Http2FrameListenerDecorator {

  /// The headers and small bodies of a connection's incomplete requests. The pacer counts the rest.
  private static final int MAX_UNPACED_BYTES = 2 << 20;

  private static final AsciiString GRPC = AsciiString.of("application/grpc");

  private final GrpcHttp2ConnectionHandler grpc;
  private final PacedConnection connection;
  private final HttpService service;
  private final int maxRequestBytes;

  /// Of a stream: its [Incoming].
  private final Http2Connection.PropertyKey key;

  private long unpacedBytes;

  private Http2Exchanges(
      GrpcHttp2ConnectionHandler grpc,
      PacedConnection connection,
      HttpService service,
      int maxRequestBytes) {
    super(grpc.decoder().frameListener());
    this.grpc = grpc;
    this.connection = connection;
    this.service = service;
    this.maxRequestBytes = maxRequestBytes;
    this.key = grpc.connection().newKey();
  }

  static void install(
      GrpcHttp2ConnectionHandler grpc,
      PacedConnection connection,
      HttpService service,
      int maxRequestBytes) {
    Http2Exchanges exchanges = new Http2Exchanges(grpc, connection, service, maxRequestBytes);
    grpc.decoder().frameListener(exchanges);
    grpc.connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                if (stream.getProperty(exchanges.key) instanceof Incoming incoming) {
                  incoming.stopCollecting();
                  incoming.exchange.cancel();
                }
              }
            });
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
    Http2Stream stream = grpc.connection().stream(id);
    Incoming incoming = stream == null ? null : stream.getProperty(key);
    if (stream != null && incoming == null && isPlainRequest(headers)) {
      incoming = new Incoming(context, id, request(id, headers));
      stream.setProperty(key, incoming);
    }
    if (incoming == null) {
      super.onHeadersRead(context, id, headers, dependency, weight, exclusive, padding, last);
    } else {
      incoming.add(Unpooled.EMPTY_BUFFER, last);
    }
  }

  private boolean isPlainRequest(Http2Headers headers) {
    CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
    return (type == null || !AsciiString.regionMatchesAscii(type, true, 0, GRPC, 0, GRPC.length()))
        && headers.method() != null
        && headers.path() != null
        && service.isOffered();
  }

  private static FullHttpRequest request(int id, Http2Headers headers) throws Http2Exception {
    try {
      FullHttpRequest request =
          new DefaultFullHttpRequest(
              HttpVersion.HTTP_1_1,
              HttpMethod.valueOf(headers.method().toString()),
              headers.path().toString(),
              Unpooled.EMPTY_BUFFER);
      for (Map.Entry<CharSequence, CharSequence> header : headers) {
        if (!Http2Headers.PseudoHeaderName.hasPseudoHeaderFormat(header.getKey())) {
          request.headers().add(header.getKey(), header.getValue());
        }
      }
      return request;
    } catch (IllegalArgumentException invalid) {
      throw Http2Exception.streamError(id, Http2Error.PROTOCOL_ERROR, invalid, "invalid headers");
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
      throws Http2Exception {
    Http2Stream stream = grpc.connection().stream(id);
    if (stream == null || !(stream.getProperty(key) instanceof Incoming incoming)) {
      return super.onDataRead(context, id, data, padding, last);
    }
    int bytes = data.readableBytes() + padding;
    incoming.add(data, last);
    return bytes;
  }

  /// Collects one request, and writes its response.
  private final class Incoming {
    private final ChannelHandlerContext context;
    private final int id;
    private final HttpExchange exchange;
    private final boolean headersOnly;

    /// Null once the request has been passed on or rejected.
    private @Nullable FullHttpRequest request;

    private ByteArrayOutputStream body = new ByteArrayOutputStream(0);
    private long unpaced;

    /// The length that was reported to the pacer, and the claim that it returned.
    private long paced;

    private long claim;

    Incoming(ChannelHandlerContext context, int id, FullHttpRequest request) {
      this.context = context;
      this.id = id;
      this.request = request;
      this.exchange = new HttpExchange(context.channel(), this::write);
      this.headersOnly = request.method().equals(HttpMethod.HEAD);
      count(HttpService.headerBytes(request));
    }

    private void count(long bytes) {
      unpaced += bytes;
      unpacedBytes += bytes;
    }

    void add(ByteBuf data, boolean last) {
      FullHttpRequest head = request;
      if (head == null) {
        return;
      }
      int size = body.size() + data.readableBytes();
      if (size > maxRequestBytes) {
        reject(
            HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE,
            "the body exceeds " + maxRequestBytes + " bytes");
        return;
      }
      if (size <= PacedHttpRequests.SMALL_BYTES) {
        count(data.readableBytes());
      } else if (paced == 0) {
        long length = Math.min(HttpUtil.getContentLength(head, Long.MAX_VALUE), maxRequestBytes);
        long newClaim = connection.begin(length);
        if (newClaim == PacedConnection.REJECTED) {
          reject(HttpResponseStatus.TOO_MANY_REQUESTS, connection.rejectionReason(length));
          return;
        }
        paced = length;
        claim = newClaim;
      }
      body.writeBytes(ByteBufUtil.getBytes(data));
      if (last) {
        FullHttpRequest whole = head.replace(Unpooled.wrappedBuffer(body.toByteArray()));
        stopCollecting();
        service.serve(whole, exchange);
      } else if (unpacedBytes > MAX_UNPACED_BYTES) {
        reject(
            HttpResponseStatus.TOO_MANY_REQUESTS,
            "too many incomplete requests on this connection");
      }
    }

    private void reject(HttpResponseStatus status, String why) {
      stopCollecting();
      exchange.respond(status, HttpHeaderValues.TEXT_PLAIN, why + "\n");
    }

    void stopCollecting() {
      if (request != null) {
        request = null;
        body = new ByteArrayOutputStream(0);
        count(-unpaced);
        connection.end(paced, claim);
      }
    }

    /// Writes in a task of its own. While its request is being read a stream is still open, and a
    /// connection that is about to close would not wait for the response.
    private ChannelFuture write(HttpObject part) {
      ChannelPromise sent = context.newPromise();
      context.executor().execute(() -> writeNow(part, sent));
      return sent;
    }

    private void writeNow(HttpObject part, ChannelPromise sent) {
      if (grpc.connection().stream(id) == null) {
        ReferenceCountUtil.release(part);
        sent.trySuccess();
        return;
      }
      if (part instanceof HttpResponse head) {
        Http2Headers headers = HttpConversionUtil.toHttp2Headers(head, false);
        ChannelPromise promise = part instanceof HttpContent ? context.newPromise() : sent;
        var unused = grpc.encoder().writeHeaders(context, id, headers, 0, false, promise);
      }
      if (part instanceof HttpContent content) {
        ByteBuf data = headersOnly ? content.content().clear() : content.content();
        var unused =
            grpc.encoder().writeData(context, id, data, 0, part instanceof LastHttpContent, sent);
      }
      grpc.flush(context);
    }
  }
}
