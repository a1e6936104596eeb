package dengine.grpc.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.grpc.call.RequestMemory;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioEventLoopGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// One event loop with more ready connections than a heartbeat can wait for.
@Timeout(90)
final class PeerPriorityTest {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final int CLIENTS = 3 * PeerPriority.READS_BETWEEN;

  @SuppressWarnings("deprecation")
  private final EventLoopGroup loop = new NioEventLoopGroup(1);

  private final InboundPacer pacer = new InboundPacer(new RequestMemory(), loop, LONG);
  private final List<Socket> sockets = new ArrayList<>();
  private final List<SocketAddress> read = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() throws Exception {
    for (Socket socket : sockets) {
      socket.close();
    }
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).await();
  }

  @Test
  void aPeerDoesNotWaitForAllClientsThatSentBeforeIt() throws Exception {
    int port = listen();
    for (int i = 0; i <= CLIENTS; i++) {
      sockets.add(new Socket(InetAddress.getLoopbackAddress(), port));
    }
    sendFromAll();
    await().until(() -> read.size() == sockets.size());
    SocketAddress peer = sockets.getLast().getLocalSocketAddress();
    pacer.exempt(peer);
    read.clear();

    // On the loop, so that it finds all of them ready at once.
    loop.submit(this::sendFromAll).get();

    await().until(() -> read.size() == sockets.size());
    assertThat(read.indexOf(peer)).isBetween(0, PeerPriority.READS_BETWEEN);
  }

  private int listen() throws InterruptedException {
    var bound =
        new ServerBootstrap()
            .group(loop)
            .channelFactory(() -> new InboundPacer.PacedServerChannel(pacer))
            .childHandler(new Recorder())
            .bind(InetAddress.getLoopbackAddress(), 0);
    return ((InetSocketAddress) bound.sync().channel().localAddress()).getPort();
  }

  private int sendFromAll() throws IOException {
    for (Socket socket : sockets) {
      socket.setTcpNoDelay(true);
      socket.getOutputStream().write(1);
    }
    return sockets.size();
  }

  @ChannelHandler.Sharable
  private final class Recorder extends SimpleChannelInboundHandler<ByteBuf> {
    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
      read.add(context.channel().remoteAddress());
    }
  }
}
