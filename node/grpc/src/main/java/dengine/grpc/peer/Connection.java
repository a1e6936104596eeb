package dengine.grpc.peer;

import dengine.engine.spi.Capacity;

/// One attempt to connect to a peer, and the connection if it succeeds. Unless they say otherwise,
/// methods are called on the event loop of its [PeerLink].
interface Connection {

  /// The largest packet for [#sendAtOnce]. Copying more would hold its sender up.
  int SMALL_PACKET_BYTES = 32 << 10;

  interface Factory {
    /// Creates a connection that is not open yet.
    ///
    /// @param failures attempts that failed since the last success
    Connection create(String address, int failures, Owner owner);
  }

  /// Callbacks of a connection, always on the event loop.
  interface Owner {

    /// The peer accepted the connection, or its window has free space again.
    void ready(Connection from);

    /// The peer reported how full its state is.
    default void reported(Connection from, Capacity capacity) {}

    /// The attempt failed, or the connection broke.
    void lost(Connection from, String why);

    /// The peer has rejected this node's credentials.
    default void rejected(Connection from, String why) {
      lost(from, why);
    }
  }

  /// Starts the attempt. Its outcome is reported to the owner.
  ///
  /// @param attempt number of the attempt, which selects one of several addresses of a name
  void open(int attempt);

  /// Whether the peer accepted the connection and its window has free space.
  boolean canSend();

  void send(Packet packet);

  /// Whether it pays to encode a packet for [#sendAtOnce]. Any thread.
  default boolean maySendAtOnce() {
    return false;
  }

  /// Sends a small packet on the calling thread, if that needs no waiting. Any thread.
  ///
  /// @return false if nothing of it was sent
  default boolean sendAtOnce(Packet packet) {
    return false;
  }

  /// Checks whether the peer still responds. Called twice a second.
  void checkAlive();

  /// Closes the connection at once, without a callback.
  void close();

  /// Waits until the threads and sockets of a closed connection are gone. Any thread.
  boolean awaitClosed(long millis) throws InterruptedException;
}
