package dengine.grpc.server;

import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;

/// Finds gRPC message boundaries in the frames of a [PacedConnection], and rejects calls for which
/// no memory can be reserved. Owned by the connection's event loop.
final class PacedFrames extends Http2FrameListenerDecorator {

  /// The bytes before each message: whether it is compressed, and its length.
  private static final int PREFIX_BYTES = 5;

  private final GrpcHttp2ConnectionHandler grpc;
  private final PacedConnection connection;
  private final int maxMessageBytes;

  /// Of a stream: its [Position].
  private final Http2Connection.PropertyKey key;

  private PacedFrames(
      GrpcHttp2ConnectionHandler grpc, PacedConnection connection, int maxMessageBytes) {
    super(grpc.decoder().frameListener());
    this.grpc = grpc;
    this.connection = connection;
    this.maxMessageBytes = maxMessageBytes;
    this.key = grpc.connection().newKey();
  }

  static void install(
      ChannelHandlerContext context, GrpcHttp2ConnectionHandler grpc, int maxMessageBytes) {
    PacedConnection connection = context.pipeline().get(PacedConnection.class);
    PacedFrames frames = new PacedFrames(grpc, connection, maxMessageBytes);
    grpc.decoder().frameListener(frames);
    grpc.connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                if (stream.getProperty(frames.key) instanceof Position position) {
                  position.endMessage();
                }
              }
            });
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
      throws Http2Exception {
    Http2Stream stream = connection.isExempt() ? null : grpc.connection().stream(id);
    if (stream != null) {
      Position position = stream.getProperty(key);
      if (position == null && isOneMessage(data)) {
        connection.arrived(data.readableBytes());
      } else {
        if (position == null) {
          position = new Position();
          stream.setProperty(key, position);
        }
        if (!position.advance(data)) {
          reject(context, stream, connection.rejectionReason(position.length));
          return data.readableBytes() + padding;
        }
      }
    }
    return super.onDataRead(context, id, data, padding, last);
  }

  private static boolean isOneMessage(ByteBuf data) {
    return data.readableBytes() >= PREFIX_BYTES
        && data.getInt(data.readerIndex() + 1) == data.readableBytes() - PREFIX_BYTES;
  }

  private void reject(ChannelHandlerContext context, Http2Stream stream, String why)
      throws Http2Exception {
    if (stream.state().localSideOpen()) {
      Http2Headers trailers = new DefaultHttp2Headers();
      if (!stream.isHeadersSent()) {
        trailers.status("200").add("content-type", "application/grpc");
      }
      trailers
          .addInt("grpc-status", Status.Code.RESOURCE_EXHAUSTED.value())
          .add("grpc-message", why);
      var unused =
          grpc.encoder()
              .writeHeaders(context, stream.id(), trailers, 0, true, context.newPromise());
    }
    // For gRPC, and whoever serves the call, it is as if the caller had given up.
    super.onRstStreamRead(context, stream.id(), Http2Error.CANCEL.code());
    var unused =
        grpc.resetStream(context, stream.id(), Http2Error.CANCEL.code(), context.newPromise());
  }

  /// Where a stream is within its messages. Frames may end anywhere, also within a prefix.
  private final class Position {

    private int prefixBytes;
    private long length;
    private long missing;

    /// The length that was reported to the connection, and the claim that it returned.
    private long told;

    private long claim;

    /// Passes over a frame, and returns whether all messages that begin in it fit in memory.
    boolean advance(ByteBuf data) {
      int at = data.readerIndex();
      while (at < data.writerIndex()) {
        if (missing > 0) {
          int part = (int) Math.min(missing, data.writerIndex() - at);
          at += part;
          missing -= part;
          if (missing == 0) {
            endMessage();
          }
        } else {
          length = (length << Byte.SIZE | data.getUnsignedByte(at++)) & 0xFFFF_FFFFL;
          if (++prefixBytes == PREFIX_BYTES && !beginMessage(data.writerIndex() - at)) {
            return false;
          }
        }
      }
      return true;
    }

    private boolean beginMessage(int available) {
      prefixBytes = 0;
      missing = length;
      if (length <= available) {
        connection.arrived(length);
      } else if (length <= maxMessageBytes) { // gRPC rejects a longer one, and names that limit
        long newClaim = connection.begin(length);
        if (newClaim == PacedConnection.REJECTED) {
          return false;
        }
        told = length;
        claim = newClaim;
      }
      return true;
    }

    void endMessage() {
      connection.end(told, claim);
      told = 0;
      claim = 0;
    }
  }
}
