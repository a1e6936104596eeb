package dengine.grpc.peer;

import dengine.grpc.call.EventLoopTask;
import dengine.raft.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The bounded queue of messages to one peer. Any thread adds messages, the link's event loop takes
/// them out in packets.
///
/// Chunks of a snapshot (`Transfer.Piece`) wait in a queue of their own. A packet carries at most
/// one, next to other messages or when it is its turn, so that a heartbeat sent now leaves with the
/// next packet however much of the snapshot waits. Ahead of it is only what the stream has
/// buffered: about a megabyte ([PacketStream]), 10 ms of a gigabit. In return at least every
/// second packet carries a chunk, so that a busy log does not starve a transfer. All other messages
/// keep their order.
final class SendQueue {

  /// A packet takes no further message beyond this size, so that little waits outside this queue.
  private static final int PACKET_BYTES = 256 << 10;

  /// The bytes between two requests for an echo. On a narrow link, the regular check waits behind
  /// the data for longer than its timeout. These echoes show meanwhile that the peer is alive.
  private static final int ECHO_BYTES = 128 << 10;

  private final Queue<Message> queue = new ConcurrentLinkedQueue<>();
  private final Queue<Message> chunks = new ConcurrentLinkedQueue<>();
  private final AtomicLong queuedBytes = new AtomicLong();
  private final long maxQueuedBytes;
  private final EventLoopTask fetching;
  private final EventLoopTask reportingLoss;

  /// Whether messages are accepted: the peer is connected, or this is the first attempt since the
  /// connection broke.
  private volatile boolean accepting = true;

  /// Whether the last packet had no space for a waiting chunk: the next one begins with it. Owned
  /// by the event loop.
  private boolean chunkIsDue;

  /// Owned by the event loop.
  private long bytesSinceEcho;

  /// @param loop runs the two callbacks
  /// @param fetch takes the waiting messages
  /// @param lost reports that messages were dropped. Not called from [#add], whose caller may hold
  ///     state of its own; losses in quick succession are reported once
  SendQueue(Executor loop, long maxQueuedBytes, Runnable fetch, Runnable lost) {
    this.maxQueuedBytes = maxQueuedBytes;
    this.fetching = new EventLoopTask(loop, fetch);
    this.reportingLoss = new EventLoopTask(loop, lost);
  }

  /// Queues a message, or drops it when too much waits or there is no connection. Never blocks.
  void add(Message message) {
    int size = PeerCodec.size(message);
    // A message larger than the bound is accepted when nothing else waits.
    long before = queuedBytes.getAndAdd(size);
    if (!accepting || (before > 0 && before + size > maxQueuedBytes)) {
      queuedBytes.addAndGet(-size);
      reportingLoss.request();
      return;
    }
    (message instanceof Message.Transfer.Piece ? chunks : queue).add(message);
    fetching.request();
  }

  /// Sets whether messages are accepted. A sender that read the old value may still add one; it
  /// requests a fetch afterwards, which finds the message.
  void setAccepting(boolean nowAccepting) {
    accepting = nowAccepting;
  }

  boolean isEmpty() {
    return queuedBytes.get() == 0;
  }

  /// One small packet with all these messages; null if they do not fit.
  static @Nullable Packet smallPacket(List<Message> messages) {
    int bytes = 0;
    for (Message message : messages) {
      bytes += PeerCodec.size(message);
      if (bytes > Connection.SMALL_PACKET_BYTES - PeerCodec.HEADER_BYTES
          || PeerCodec.carriesMembers(message)) {
        return null;
      }
    }
    return PeerCodec.packet(messages, bytes, false);
  }

  /// The next packet, as full as the waiting messages allow; null if none waits.
  @Nullable Packet nextPacket() {
    List<Message> messages = new ArrayList<>();
    int bytes = chunkIsDue ? 0 : take(queue, PeerCodec.MAX_MESSAGES - 1, messages, 0);
    int withChunk = take(chunks, 1, messages, bytes);
    chunkIsDue = withChunk == bytes && !chunks.isEmpty();
    if (messages.isEmpty()) {
      return null;
    }
    queuedBytes.addAndGet(-withChunk);
    bytesSinceEcho += withChunk;
    boolean echo = bytesSinceEcho >= ECHO_BYTES;
    if (echo) {
      bytesSinceEcho = 0;
    }
    return PeerCodec.packet(messages, withChunk, echo);
  }

  /// Moves messages into a packet until it is full. A single message always fits.
  ///
  /// @param maxMessages number of messages to move at most
  /// @param bytes size of the packet so far
  /// @return size of the packet afterwards
  private static int take(Queue<Message> from, int maxMessages, List<Message> packet, int bytes) {
    int sum = bytes;
    int withMembers = 0;
    for (int taken = 0; taken < maxMessages; taken++) {
      Message next = from.peek();
      int size = next == null ? 0 : PeerCodec.size(next);
      if (next == null || (!packet.isEmpty() && sum + size > PACKET_BYTES)) {
        break;
      }
      if (PeerCodec.carriesMembers(next)) {
        withMembers++;
        if (withMembers > PeerCodec.MAX_WITH_MEMBERS) {
          break;
        }
      }
      packet.add(from.remove());
      sum += size;
    }
    return sum;
  }

  /// Drops all waiting messages.
  ///
  /// @return whether there were any
  boolean clear() {
    chunkIsDue = false;
    boolean anyMessage = clear(queue);
    return clear(chunks) || anyMessage;
  }

  private boolean clear(Queue<Message> dropping) {
    boolean any = false;
    Message dropped = dropping.poll();
    while (dropped != null) {
      any = true;
      queuedBytes.addAndGet(-PeerCodec.size(dropped));
      dropped = dropping.poll();
    }
    return any;
  }
}
