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
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Detects the protocol of a plaintext or decrypted connection from its first bytes: gRPC, the
/// framed peer protocol, or HTTP/1.1 if a handler is registered for it.
final class ProtocolDetector {

  /// How every connection of HTTP/2 begins (RFC 9113, 3.4).
  private static final byte[] PREFACE = "PRI ".getBytes(StandardCharsets.US_ASCII);

  private final GrpcServer.PeerProtocol peers;
  private final byte[] peerPreface;
  private final int maxMessageBytes;
  private final int maxCalls;
  private final BooleanSupplier isClosing;
  private volatile @Nullable Supplier<ChannelHandler> http;

  /// @param isClosing whether the transport ends its connections
  ProtocolDetector(
      GrpcServer.PeerProtocol peers, GrpcServer.Options options, BooleanSupplier isClosing) {
    this.peers = peers;
    this.peerPreface = peers.preface().getBytes(StandardCharsets.US_ASCII);
    this.isClosing = isClosing;
    this.maxMessageBytes = options.maxMessageBytes();
    this.maxCalls = options.maxCallsPerConnection();
  }

  /// Has connections with HTTP/1.1 served: the handler gets whole requests.
  void serveHttp(Supplier<ChannelHandler> handler) {
    http = handler;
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
      Supplier<ChannelHandler> served = http;
      if (framed) {
        in.skipBytes(peerPreface.length);
        Attributes origin = Calls.attributes(context.channel());
        context.pipeline().addAfter(context.name(), null, new CloseGuard());
        context.pipeline().addAfter(context.name(), null, peers.framed().apply(origin));
      } else if (served == null || agrees(in, PREFACE)) {
        PacedFrames.install(context, grpc, maxMessageBytes);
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
        int maxRequestBytes = 2 * maxMessageBytes; // JSON is longer
        PacedConnection paced = context.pipeline().get(PacedConnection.class);
        // Each goes right behind this one, so the last comes first.
        context.pipeline().addAfter(context.name(), null, new CloseGuard());
        context.pipeline().addAfter(context.name(), null, served.get());
        context
            .pipeline()
            .addAfter(context.name(), null, new HttpObjectAggregator(maxRequestBytes));
        context
            .pipeline()
            .addAfter(context.name(), null, new PacedHttpRequests(paced, maxRequestBytes));
        context.pipeline().addAfter(context.name(), null, new HttpServerCodec());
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
