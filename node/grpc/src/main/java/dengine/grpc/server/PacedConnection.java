package dengine.grpc.server;

import dengine.grpc.server.InboundPacer.Verdict;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import java.net.SocketAddress;

/// A connection that reports large requests to the [InboundPacer], and is paused while it waits for
/// memory. Peer connections and connections that send little are never paused.
///
/// Owned by the connection's event loop, except for the methods that the pacer calls.
final class PacedConnection extends ChannelDuplexHandler {

  /// What [#begin] returns if there is not enough memory.
  static final long REJECTED = -1;

  /// A connection that has sent no more than this lately sends little.
  private static final int LITTLE_BYTES = 64 << 10;

  /// Requests up to this size are never rejected: that would end a stream of watches or renewals.
  /// The number of calls on a connection bounds their memory.
  private static final int SMALL_REQUEST_BYTES = 256;

  /// What was sent this long ago counts half.
  private static final long HALF_LIFE_NANOS = 1_000_000_000;

  /// Bytes of the unfinished requests that the pacer knows of. Guarded by the pacer.
  long claimed;

  /// When it got its turn, or last finished a request. Guarded by the pacer.
  long progressAt;

  private final InboundPacer pacer;
  private final PeerPriority priority;
  private final Channel channel;
  private final SocketAddress address;
  private volatile boolean exempt;
  private boolean held;
  private long unfinished;
  private long recent;
  private long halvedAt = System.nanoTime();

  PacedConnection(InboundPacer pacer, PeerPriority priority, Channel channel) {
    this.pacer = pacer;
    this.priority = priority;
    this.channel = channel;
    this.address = channel.remoteAddress();
  }

  SocketAddress address() {
    return address;
  }

  ByteBufAllocator allocator() {
    return channel.alloc();
  }

  void exempt() {
    exempt = true;
    priority.add(channel);
  }

  boolean isExempt() {
    return exempt;
  }

  /// A request has arrived all at once.
  void arrived(long bytes) {
    if (countRecent(bytes) > LITTLE_BYTES && pacer.isFull() && pacer.ask(this, 0) == Verdict.WAIT) {
      hold();
    }
  }

  /// A request of this length begins.
  ///
  /// @return its claim, for [#end]; or [#REJECTED]
  long begin(long bytes) {
    long claim = bytes > SMALL_REQUEST_BYTES && unfinished + bytes > LITTLE_BYTES ? bytes : 0;
    if (claim == 0) {
      arrived(bytes);
    } else {
      Verdict verdict = pacer.ask(this, claim);
      if (verdict == Verdict.REJECT) {
        return REJECTED;
      }
      if (verdict == Verdict.WAIT) {
        hold();
      }
    }
    unfinished += bytes;
    return claim;
  }

  /// A request that had begun has arrived, or never will.
  void end(long bytes, long claim) {
    unfinished -= bytes;
    if (claim > 0) {
      pacer.release(this, claim);
    }
  }

  String rejectionReason(long bytes) {
    return pacer.rejectionReason(bytes);
  }

  private long countRecent(long bytes) {
    long now = System.nanoTime();
    long halvings = (now - halvedAt) / HALF_LIFE_NANOS;
    if (halvings > 0) {
      halvedAt = now;
      recent >>= Math.min(halvings, Long.SIZE - 1);
    }
    recent += bytes;
    return recent;
  }

  private void hold() {
    held = true;
    channel.config().setAutoRead(false);
  }

  void resume() {
    channel
        .eventLoop()
        .execute(
            () -> {
              held = false;
              channel.config().setAutoRead(true);
            });
  }

  /// Closes the socket. Closing the channel would ask gRPC, which waits for all calls to end.
  void disconnect() {
    channel
        .eventLoop()
        .execute(
            () -> {
              ChannelHandlerContext first = channel.pipeline().context(this);
              if (first != null) {
                var unused = first.close();
              }
            });
  }

  /// Decoders request the next bytes themselves when they are not read automatically.
  @Override
  public void read(ChannelHandlerContext context) throws Exception {
    if (!held) {
      super.read(context);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) throws Exception {
    super.channelReadComplete(context);
    if (!exempt) {
      priority.clientWasRead();
    }
  }

  @Override
  public void channelActive(ChannelHandlerContext context) throws Exception {
    pacer.opened(this);
    super.channelActive(context);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    super.channelInactive(context); // decoders may still find a request in what they have
    pacer.closed(this);
  }
}
