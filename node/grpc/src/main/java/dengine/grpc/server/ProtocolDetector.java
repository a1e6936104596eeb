package dengine.grpc.server;

import dengine.grpc.call.Calls;
import io.grpc.Attributes;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.BooleanSupplier;

/// Detects the protocol of a plaintext or decrypted connection from its first bytes: gRPC, the
/// framed peer protocol, or HTTP/1.1 if the port offers it.
final class ProtocolDetector {

  /// How every connection of HTTP/2 begins (RFC 9113, 3.4).
  private static final byte[] PREFACE = "PRI ".getBytes(StandardCharsets.US_ASCII);

  /// A client that wrongly uses TLS learns it from gRPC's first frame. As an HTTP request, its
  /// handshake would get no response while the node is starting.
  private static final byte[] TLS_HANDSHAKE = {0x16, 0x03};

  private static final int MAX_LINE_BYTES = 64 << 10;
  private static final int MAX_HEADER_BYTES = 128 << 10;

  private final GrpcServer.PeerProtocol peers;
  private final byte[] peerPreface;
  private final int maxMessageBytes;
  private final int maxCalls;
  private final BooleanSupplier isClosing;
  private final HttpService http;

  /// @param isClosing whether the transport ends its connections
  ProtocolDetector(
      GrpcServer.PeerProtocol peers,
      GrpcServer.Options options,
      HttpService http,
      BooleanSupplier isClosing) {
    this.http = http;
    this.peers = peers;
    this.peerPreface = peers.preface().getBytes(StandardCharsets.US_ASCII);
    this.isClosing = isClosing;
    this.maxMessageBytes = options.maxMessageBytes();
    this.maxCalls = options.maxCallsPerConnection();
  }

  /// The first handler of a new connection.
  ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    return new Detector(grpc);
  }

  /// gRPC's own handlers, which stay behind this one, wait for a connection of HTTP/2 for some
  /// seconds, and then close it.
  private final class CloseGuard extends ChannelOutboundHandlerAdapter {
    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) throws Exception {
      if (isClosing.getAsBoolean()) {
        super.close(context, promise);
      }
    }
  }

  private final class Detector extends ByteToMessageDecoder {

    private final GrpcHttp2ConnectionHandler grpc;

    Detector(GrpcHttp2ConnectionHandler grpc) {
      this.grpc = grpc;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      boolean framed = agrees(in, peerPreface);
      if (in.readableBytes() < (framed ? peerPreface : PREFACE).length) {
        return;
      }
      int maxRequestBytes = 2 * maxMessageBytes; // JSON is longer
      PacedConnection paced = context.pipeline().get(PacedConnection.class);
      if (framed) {
        in.skipBytes(peerPreface.length);
        Attributes origin = Calls.attributes(context.channel());
        context.pipeline().addAfter(context.name(), null, new CloseGuard());
        context.pipeline().addAfter(context.name(), null, peers.framed().apply(origin));
      } else if (!http.isOffered() || agrees(in, PREFACE) || agrees(in, TLS_HANDSHAKE)) {
        PacedFrames.install(context, grpc, maxMessageBytes);
        Http2Exchanges.install(grpc, paced, http, maxRequestBytes);
        CancellationLimit.install(grpc, maxCalls);
        ChannelHandler next = InternalProtocolNegotiators.serverPlaintext().newHandler(grpc);
        context.pipeline().addAfter(context.name(), null, next);
        // gRPC sends this through the pipeline when a connection is made, and its handlers wait for
        // it; these were not there yet.
        context.fireUserEventTriggered(
            InternalProtocolNegotiationEvent.withAttributes(
                InternalProtocolNegotiationEvent.getDefault(),
                Calls.attributes(context.channel())));
      } else {

        // Each goes right behind this one, so the last comes first.
        context.pipeline().addAfter(context.name(), null, new CloseGuard());
        context.pipeline().addAfter(context.name(), null, new Http1Exchanges(http));
        context
            .pipeline()
            .addAfter(context.name(), null, new HttpObjectAggregator(maxRequestBytes));
        context
            .pipeline()
            .addAfter(context.name(), null, new PacedHttpRequests(paced, maxRequestBytes));
        HttpDecoderConfig limits =
            new HttpDecoderConfig()
                .setMaxInitialLineLength(MAX_LINE_BYTES)
                .setMaxHeaderSize(MAX_HEADER_BYTES);
        context.pipeline().addAfter(context.name(), null, new HttpServerCodec(limits));
      }
      context.pipeline().remove(this);
    }

    /// Whether the bytes that have come so far agree with a preface.
    private static boolean agrees(ByteBuf in, byte[] preface) {
      for (int i = 0; i < Math.min(preface.length, in.readableBytes()); i++) {
        if (in.getByte(in.readerIndex() + i) != preface[i]) {
          return false;
        }
      }
      return true;
    }
  }
}
