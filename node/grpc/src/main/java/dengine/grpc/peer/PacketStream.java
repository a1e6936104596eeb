package dengine.grpc.peer;

import java.net.InetSocketAddress;

/// Carries the packets of a [PeerConnection] to the peer, and its echoes back. Threads and methods
/// are as those of [Connection].
interface PacketStream {

  /// Bytes that a stream buffers before the send queue waits.
  int WINDOW_BYTES = 1 << 20;

  /// What happens to a stream. Any thread.
  interface Listener {

    void accepted();

    void capacityAvailable();

    void echoed(byte[] echo);

    void ended(String why);
  }

  void open(InetSocketAddress target, Handshake handshake);

  boolean hasCapacity();

  void send(Packet packet);

  default boolean maySendAtOnce() {
    return false;
  }

  default boolean sendAtOnce(Packet packet) {
    return false;
  }

  void close();

  boolean awaitClosed(long millis) throws InterruptedException;
}
