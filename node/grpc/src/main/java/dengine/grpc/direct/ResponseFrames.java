package dengine.grpc.direct;

import dengine.grpc.call.Calls;
import io.grpc.Attributes;
import io.grpc.Drainable;
import io.grpc.InternalMetadata;
import io.grpc.InternalStatus;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;
import java.io.IOException;
import java.io.InputStream;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/// Writes one connection's responses as HTTP/2 frames, on its event loop. Any thread may respond.
///
/// An ordinary response is one buffer with three frames: headers, message and trailers. Its header
/// bytes are constant and do not refer to earlier headers. Responses that are ready at the same
/// time are flushed together.
final class ResponseFrames {

  private static final int FRAME_HEADER_BYTES = 9;

  /// What every receiver takes in one frame.
  private static final int MAX_FRAME_BYTES = 16 << 10;

  private static final int END_STREAM = 1;
  private static final int END_HEADERS = 4;

  private static final AsciiString CONTENT_TYPE = AsciiString.of("content-type");
  private static final AsciiString GRPC = AsciiString.of("application/grpc");

  /// `:status: 200` by its place in HPACK's static table, and `content-type` by its place with a
  /// value that the receiver is not to remember.
  private static final byte[] HEADERS = block(new byte[] {(byte) 0x88, 0x0f, 0x10}, GRPC);

  /// `grpc-status: 0`, by name.
  private static final byte[] TRAILERS =
      block(block(new byte[] {0}, AsciiString.of("grpc-status")), AsciiString.of("0"));

  private static final Http2Headers SUCCESS =
      ReadOnlyHttp2Headers.trailers(false, AsciiString.of("grpc-status"), AsciiString.of("0"));

  private final GrpcHttp2ConnectionHandler handler;
  private @Nullable ChannelHandlerContext context;
  private Attributes attributes = Attributes.EMPTY;
  private boolean flushing;
  private final Runnable flush = this::flush;

  /// Whether HPACK's encoder has yet to tell the receiver that the size of its table changed, which
  /// must be at the beginning of the next headers.
  private boolean tableChanged;

  ResponseFrames(GrpcHttp2ConnectionHandler handler) {
    this.handler = handler;
  }

  private static byte[] block(byte[] before, AsciiString text) {
    byte[] block = new byte[before.length + 1 + text.length()];
    System.arraycopy(before, 0, block, 0, before.length);
    block[before.length] = (byte) text.length();
    System.arraycopy(text.toByteArray(), 0, block, before.length + 1, text.length());
    return block;
  }

  /// These, once the connection can be written to.
  ResponseFrames of(ChannelHandlerContext opened) {
    if (context == null) {
      context = opened;
      attributes = Calls.attributes(opened.channel());
    }
    return this;
  }

  Attributes attributes() {
    return attributes;
  }

  void settingsRead(Http2Settings settings) {
    tableChanged |= settings.headerTableSize() != null;
  }

  private ChannelHandlerContext context() {
    ChannelHandlerContext opened = context;
    if (opened == null) {
      throw new IllegalStateException("nothing was read yet");
    }
    return opened;
  }

  void write(
      Http2Stream stream,
      @Nullable Metadata headers,
      @Nullable InputStream message,
      Status status,
      Metadata trailers) {
    // A stream is open while its request is being read. If it ended then, a connection that is
    // about to close would not wait for the response.
    if (context().executor().inEventLoop() && stream.state() != Http2Stream.State.OPEN) {
      writeNow(stream, headers, message, status, trailers);
    } else {
      context().executor().execute(() -> writeNow(stream, headers, message, status, trailers));
    }
  }

  private void writeNow(
      Http2Stream stream,
      @Nullable Metadata headers,
      @Nullable InputStream message,
      Status status,
      Metadata trailers) {
    if (handler.connection().stream(stream.id()) == null) {
      return; // the caller has gone away
    }
    try {
      if (message != null
          && isEmpty(headers)
          && status.isOk()
          && isEmpty(trailers)
          && fits(stream, RequestFrames.PREFIX_BYTES + message.available())) {
        writeTogether(stream, message);
      } else {
        writeApart(stream, headers, message, status, trailers);
      }
    } catch (IOException | Http2Exception e) {
      throw new IllegalStateException(e);
    }
    if (!flushing) {
      flushing = true;
      // Runs after the responses that are already queued.
      context().executor().execute(flush);
    }
  }

  private static boolean isEmpty(@Nullable Metadata metadata) {
    return metadata == null || InternalMetadata.headerCount(metadata) == 0;
  }

  /// Writes a message behind the bytes that gRPC puts before each.
  private static void add(ByteBuf to, InputStream message) throws IOException {
    to.writeByte(0).writeInt(message.available());
    try (message;
        ByteBufOutputStream out = new ByteBufOutputStream(to)) {
      if (message instanceof Drainable known) {
        known.drainTo(out);
      } else {
        message.transferTo(out);
      }
    }
  }

  /// Whether the receiver has capacity for a message, and nothing else waits for that.
  private boolean fits(Http2Stream stream, int bytes) {
    Http2RemoteFlowController flow = handler.encoder().flowController();
    return !tableChanged
        && bytes <= MAX_FRAME_BYTES
        && flow.isWritable(stream)
        && bytes <= flow.windowSize(stream)
        && bytes <= flow.windowSize(handler.connection().connectionStream());
  }

  private void writeTogether(Http2Stream stream, InputStream message)
      throws IOException, Http2Exception {
    int bytes = RequestFrames.PREFIX_BYTES + message.available();
    ByteBuf frames =
        context()
            .alloc()
            .directBuffer(3 * FRAME_HEADER_BYTES + HEADERS.length + bytes + TRAILERS.length);
    begin(frames, HEADERS.length, Http2FrameTypes.HEADERS, END_HEADERS, stream);
    frames.writeBytes(HEADERS);
    begin(frames, bytes, Http2FrameTypes.DATA, 0, stream);
    add(frames, message);
    Http2Stream connection = handler.connection().connectionStream();
    handler.encoder().flowController().incrementWindowSize(connection, -bytes);
    ChannelPromise written = context().newPromise();
    if (flushing) {
      begin(frames, TRAILERS.length, Http2FrameTypes.HEADERS, END_HEADERS | END_STREAM, stream);
      frames.writeBytes(TRAILERS);
      var unused = context().write(frames, written);
    } else {
      // gRPC counts pings since it last wrote, and ends the connection when there are too many. So
      // it writes a part of each batch.
      var unused = context().write(frames);
      var unused2 =
          handler
              .encoder()
              .frameWriter()
              .writeHeaders(context(), stream.id(), SUCCESS, 0, true, written);
    }
    stream.headersSent(false);
    handler.closeStreamLocal(stream, written);
  }

  private static void begin(ByteBuf frames, int length, byte type, int flags, Http2Stream stream) {
    frames.writeMedium(length).writeByte(type).writeByte(flags).writeInt(stream.id());
  }

  private void writeApart(
      Http2Stream stream,
      @Nullable Metadata headers,
      @Nullable InputStream message,
      Status status,
      Metadata trailers)
      throws IOException {
    trailers.discardAll(InternalStatus.CODE_KEY);
    trailers.discardAll(InternalStatus.MESSAGE_KEY);
    trailers.put(InternalStatus.CODE_KEY, status);
    if (status.getDescription() != null) {
      trailers.put(InternalStatus.MESSAGE_KEY, status.getDescription());
    }
    var encoder = handler.encoder();
    int id = stream.id();
    tableChanged = false;
    if (message == null) {
      Http2Headers only = add(add(first(), headers), trailers);
      var unused = encoder.writeHeaders(context(), id, only, 0, true, context().newPromise());
      return;
    }
    ByteBuf content =
        context().alloc().directBuffer(RequestFrames.PREFIX_BYTES + message.available());
    add(content, message);
    Http2Headers last = add(new DefaultHttp2Headers(), trailers);
    var unused =
        encoder.writeHeaders(
            context(), id, add(first(), headers), 0, false, context().newPromise());
    var unused2 = encoder.writeData(context(), id, content, 0, false, context().newPromise());
    var unused3 = encoder.writeHeaders(context(), id, last, 0, true, context().newPromise());
  }

  private static Http2Headers first() {
    return new DefaultHttp2Headers().status("200").add(CONTENT_TYPE, GRPC);
  }

  private static Http2Headers add(Http2Headers to, @Nullable Metadata metadata) {
    byte[][] all = metadata == null ? new byte[0][] : InternalMetadata.serialize(metadata);
    for (int i = 0; i < all.length; i += 2) {
      AsciiString name = new AsciiString(all[i], false);
      byte[] value =
          name.endsWith(Metadata.BINARY_HEADER_SUFFIX)
              ? Base64.getEncoder().withoutPadding().encode(all[i + 1])
              : all[i + 1];
      to.add(name, new AsciiString(value, false));
    }
    return to;
  }

  private void flush() {
    flushing = false;
    handler.flush(context());
  }
}
