package dengine.grpc.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/// Sends packets as length-prefixed frames on a socket, at less than half the cost of gRPC and
/// HTTP/2. The other end is a [FramedCall].
final class FramedStream implements PacketStream {

  /// The first bytes of the connection. To any HTTP server this is a complete but invalid request,
  /// so it responds or closes the connection immediately.
  static final String PREFACE = "DENGINE-PEER-FRAMES / 1\r\n\r\n";

  private final EventLoop loop;
  private final @Nullable SslContext tls;
  private final Listener listener;
  private final Runnable notUnderstood;
  private final FrameReader responses = new FrameReader();
  private volatile @Nullable Channel channel;
  private volatile @Nullable FrameWriter writer;
  private boolean ended;

  /// @param tls null for a plaintext connection
  /// @param notUnderstood called in place of the listener if somebody is at the address, but does
  ///     not respond in frames
  FramedStream(
      EventLoop loop, @Nullable SslContext tls, Listener listener, Runnable notUnderstood) {
    this.loop = loop;
    this.tls = tls;
    this.listener = listener;
    this.notUnderstood = notUnderstood;
  }

  @Override
  public void open(InetSocketAddress target, Handshake handshake) {
    SocketChannel socket;
    try {
      socket = SocketChannel.open();
    } catch (IOException e) {
      end(reason(e));
      return;
    }
    Channel opened = new NioSocketChannel(socket);
    channel = opened;
    if (tls != null) {
      SslHandler handler = tls.newHandler(opened.alloc(), target.getHostString(), target.getPort());
      // As gRPC does: the certificates' trust manager gets the same question from both.
      SSLParameters parameters = handler.engine().getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      handler.engine().setSSLParameters(parameters);
      opened.pipeline().addLast(handler);
    }
    var unused =
        new Bootstrap()
            .group(loop)
            .channelFactory((ChannelFactory<Channel>) () -> opened)
            .option(
                ChannelOption.WRITE_BUFFER_WATER_MARK,
                new WriteBufferWaterMark(WINDOW_BYTES / 2, WINDOW_BYTES))
            .handler(new ResponseReader(socket, handshake))
            .connect(target)
            .addListener(
                connected -> {
                  if (!connected.isSuccess()) {
                    end(reason(connected.cause()));
                  }
                });
  }

  @Override
  public boolean hasCapacity() {
    Channel current = channel;
    return current != null && current.isWritable();
  }

  @Override
  public void send(Packet packet) {
    FrameWriter current = writer;
    if (current != null) {
      current.write(packet);
    }
  }

  @Override
  public boolean maySendAtOnce() {
    return tls == null && writer != null;
  }

  @Override
  public boolean sendAtOnce(Packet packet) {
    FrameWriter current = writer;
    return current != null && current.tryWrite(packet);
  }

  @Override
  public void close() {
    ended = true;
    writer = null;
    Channel current = channel;
    ChannelHandlerContext first = current == null ? null : current.pipeline().firstContext();
    if (first != null) {
      var unused = first.close(); // bypasses TLS, which would wait until all is written
    }
  }

  @Override
  public boolean awaitClosed(long millis) throws InterruptedException {
    Channel current = channel;
    return current == null || current.closeFuture().await(millis, TimeUnit.MILLISECONDS);
  }

  private void end(String why) {
    if (!ended) {
      close();
      listener.ended(why);
    }
  }

  private void broke(String why) {
    if (writer != null) {
      end(why);
    } else if (!ended) {
      close();
      notUnderstood.run();
    }
  }

  private static String reason(Throwable cause) {
    return "UNAVAILABLE io exception (" + cause.getMessage() + ")";
  }

  private final class ResponseReader extends ChannelInboundHandlerAdapter {

    private final SocketChannel socket;
    private final Handshake handshake;

    ResponseReader(SocketChannel socket, Handshake handshake) {
      this.socket = socket;
      this.handshake = handshake;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      var unused = context.write(Unpooled.copiedBuffer(PREFACE, UTF_8));
      var unused2 = context.writeAndFlush(FrameWriter.frame(context.channel(), handshake.encode()));
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      ByteBuf in = (ByteBuf) bytes;
      try {
        while (in.isReadable() && !ended) {
          byte[] response = responses.nextCopy(in, FramedCall.MAX_RESPONSE_BYTES);
          if (response != null) {
            take(context.channel(), response);
          }
        }
      } catch (MalformedPacketException e) {
        broke(reason(e));
      } finally {
        in.release();
      }
    }

    private void take(Channel from, byte[] response) {
      byte kind = response.length == 0 ? 0 : response[0];
      if (kind == FramedCall.ACCEPTED && writer == null) {
        writer = new FrameWriter(from, tls == null ? socket : null);
        listener.accepted();
      } else if (kind == FramedCall.ECHO && writer != null) {
        listener.echoed(Arrays.copyOfRange(response, 1, response.length));
      } else if (kind == FramedCall.ENDED) {
        end(new String(response, 1, response.length - 1, UTF_8));
      } else {
        broke("a response of unknown type " + kind);
      }
    }

    /// Netty says so in the middle of a write, which has to end before the next begins.
    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
      if (context.channel().isWritable()) {
        loop.execute(listener::capacityAvailable);
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      broke("UNAVAILABLE the connection was closed");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      broke(reason(cause));
    }
  }
}
