package dengine.grpc.direct;

import io.grpc.Deadline;
import io.grpc.KnownLength;
import io.grpc.ServerMethodDefinition;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Recognizes requests of [DirectMethods] among the frames of one connection: plain headers, and
/// one frame with one whole message. Everything else is passed to gRPC, as if it had just arrived.
/// The connection's event loop calls it.
final class RequestFrames extends Http2FrameListenerDecorator {

  private static final short DEFAULT_WEIGHT = 16;

  /// The bytes before each message: whether it is compressed, and its length.
  static final int PREFIX_BYTES = 5;

  /// Headers that wait for their messages take no more than this: their caller is not known yet.
  /// Further ones go to gRPC, which rejects an unauthenticated caller immediately.
  private static final int MAX_WAITING_BYTES = 128 << 10;

  /// Deadlines are checked at most this often.
  private static final long MIN_CHECK_NANOS = 5_000_000;

  private int waitingBytes;

  /// One timer serves all calls of the connection, because one for each call would slow them down.
  private @Nullable Future<?> timer;

  private @Nullable Deadline timerDue;
  private boolean timerEndsWithConnection;

  private final DirectMethods methods;
  private final GrpcHttp2ConnectionHandler handler;
  private final Http2Connection connection;
  private final ResponseFrames responses;

  /// Of a stream: a [Waiting] or a [DirectCall].
  private final Http2Connection.PropertyKey call;

  RequestFrames(DirectMethods methods, GrpcHttp2ConnectionHandler handler) {
    super(handler.decoder().frameListener());
    this.methods = methods;
    this.handler = handler;
    this.connection = handler.connection();
    this.responses = new ResponseFrames(handler);
    this.call = connection.newKey();
    connection.addListener(
        new Http2ConnectionAdapter() {
          @Override
          public void onStreamClosed(Http2Stream stream) {
            if (stream.getProperty(call) instanceof DirectCall<?, ?> ended) {
              ended.streamClosed();
            } else if (stream.getProperty(call) instanceof Waiting request) {
              waitingBytes -= request.plain.bytes();
            }
          }
        });
  }

  /// A request whose headers are here.
  private record Waiting(
      Http2Headers headers, PlainHeaders plain, ServerMethodDefinition<?, ?> method) {}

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
    ServerMethodDefinition<?, ?> method = last ? null : methods.find(headers.path());
    PlainHeaders plain = method == null ? null : PlainHeaders.of(headers);
    Http2Stream stream = connection.stream(id);
    if (method != null && plain != null && stream != null && waitingBytes < MAX_WAITING_BYTES) {
      waitingBytes += plain.bytes();
      stream.setProperty(call, new Waiting(headers, plain, method));
      checkAt(context, plain.deadline());
    } else {
      super.onHeadersRead(context, id, headers, dependency, weight, exclusive, padding, last);
    }
  }

  /// Makes sure that [#expireCalls] runs when this deadline has passed.
  private void checkAt(ChannelHandlerContext context, @Nullable Deadline deadline) {
    if (deadline == null || (timerDue != null && !deadline.isBefore(timerDue))) {
      return;
    }
    cancelTimer();
    if (!timerEndsWithConnection) {
      timerEndsWithConnection = true;
      var unused = context.channel().closeFuture().addListener(closed -> cancelTimer());
    }
    long nanos = Math.max(MIN_CHECK_NANOS, deadline.timeRemaining(TimeUnit.NANOSECONDS));
    timerDue = deadline;
    timer = context.executor().schedule(() -> expireCalls(context), nanos, TimeUnit.NANOSECONDS);
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
    }
  }

  private void expireCalls(ChannelHandlerContext context) {
    timer = null;
    timerDue = null;
    try {
      connection.forEachActiveStream(
          stream -> {
            expireIfDue(context, stream);
            return true;
          });
    } catch (Http2Exception impossible) {
      throw new IllegalStateException(impossible); // the visitor throws none
    }
  }

  private void expireIfDue(ChannelHandlerContext context, Http2Stream stream) {
    Object state = stream.getProperty(call);
    Deadline deadline =
        state instanceof Waiting request
            ? request.plain.deadline()
            : state instanceof DirectCall<?, ?> running ? running.deadline() : null;
    if (deadline == null || !deadline.isExpired()) {
      checkAt(context, deadline);
    } else if (state instanceof DirectCall<?, ?> running) {
      running.expire();
    } else {
      var unused =
          handler.resetStream(context, stream.id(), Http2Error.CANCEL.code(), context.newPromise());
      handler.flush(context);
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
      throws Http2Exception {
    Http2Stream stream = connection.stream(id);
    if (stream != null && stream.getProperty(call) instanceof Waiting request) {
      stream.removeProperty(call);
      waitingBytes -= request.plain.bytes();
      if (last && isOneMessage(data)) {
        // gRPC knows no such stream. It only takes note that the connection is alive.
        super.onDataRead(context, id, data, padding, true);
        int bytes = data.readableBytes() + padding;
        serve(context, stream, request, request.method, data);
        return bytes;
      }
      super.onHeadersRead(context, id, request.headers, 0, DEFAULT_WEIGHT, false, 0, false);
    }
    return super.onDataRead(context, id, data, padding, last);
  }

  private static boolean isOneMessage(ByteBuf data) {
    int start = data.readerIndex();
    return data.readableBytes() >= PREFIX_BYTES
        && data.getByte(start) == 0
        && data.getInt(start + 1) == data.readableBytes() - PREFIX_BYTES;
  }

  private <Q, R> void serve(
      ChannelHandlerContext context,
      Http2Stream stream,
      Waiting request,
      ServerMethodDefinition<Q, R> method,
      ByteBuf data) {
    DirectCall<Q, R> started =
        new DirectCall<>(responses.of(context), stream, method.getMethodDescriptor());
    stream.setProperty(call, started);
    data.skipBytes(PREFIX_BYTES);
    started.serve(method.getServerCallHandler(), request.plain, new Message(data));
  }

  @Override
  public void onSettingsRead(ChannelHandlerContext context, Http2Settings settings)
      throws Http2Exception {
    responses.settingsRead(settings);
    super.onSettingsRead(context, settings);
  }

  /// A message whose length is known, so that protobuf parses it without a stream.
  private static final class Message extends ByteBufInputStream implements KnownLength {
    Message(ByteBuf content) {
      super(content);
    }
  }
}
