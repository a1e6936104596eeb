package dengine.grpc.server;

import io.netty.channel.Channel;
import io.netty.channel.nio.AbstractNioChannel;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;

/// Prioritizes peer connections by reading them in between client connections. An event loop takes
/// ready sockets in turn, and with ten thousand of them a heartbeat or its response would wait for
/// longer than an election timeout.
///
/// Any thread.
final class PeerPriority {

  /// Reads of clients on one event loop after which its peers have their turn: a few milliseconds
  /// of work, for one system call per peer.
  static final int READS_BETWEEN = 128;

  private static final FastThreadLocal<int[]> READS =
      new FastThreadLocal<>() {
        @Override
        protected int[] initialValue() {
          return new int[1];
        }
      };

  private final Set<Channel> peers = new CopyOnWriteArraySet<>();

  /// Prefers a connection for as long as it is open.
  void add(Channel peer) {
    if (peers.add(peer)) {
      var unused = peer.closeFuture().addListener(ignored -> peers.remove(peer));
    }
  }

  /// Called by an event loop that has finished a read of a client's connection.
  void clientWasRead() {
    int[] count = READS.get();
    if (++count[0] < READS_BETWEEN) {
      return;
    }
    count[0] = 0;
    for (Channel peer : peers) {
      // Channel.read() would only ask the selector, which is what takes too long.
      if (peer.eventLoop().inEventLoop()
          && peer.isActive()
          && peer.unsafe() instanceof AbstractNioChannel.NioUnsafe socket) {
        socket.read();
      }
    }
  }
}
