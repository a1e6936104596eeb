package dengine.grpc.peer;

import dengine.engine.spi.Capacity;
import dengine.engine.spi.Transport.Receiver;
import dengine.raft.Message;
import dengine.tls.TlsProblem;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The outgoing side of the peer protocol towards one peer: a bounded queue, and a connection that
/// is made again whenever it breaks.
///
/// Its state belongs to one event loop. Other threads submit tasks to that loop.
final class PeerLink implements Connection.Owner {

  private static final long CHECK_MILLIS = 500;

  // The delay before a reconnection doubles from the first to the second value.
  private static final long RECONNECT_MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long RECONNECT_MAX_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final int peer;
  private final Supplier<@Nullable String> addressNow;
  private final Supplier<@Nullable String> fallback;
  private final ScheduledExecutorService loop;
  private final Connection.Factory factory;
  private final Receiver receiver;
  private final PeerLog log;
  private final PeerLog.ConnectionLog connectionLog;
  private final SendQueue sendQueue;
  private final CountDownLatch ended = new CountDownLatch(1);

  /// Address of the current or last attempt; null before the first.
  private @Nullable String address;

  /// The peer's address when this link last looked.
  private @Nullable String known;

  /// The address at which the last attempt was rejected; null if it was not.
  private @Nullable String rejectedAt;

  /// An address that the event loop is about to leave, and to which nothing more may be sent.
  private volatile @Nullable String leaving;

  private volatile @Nullable String connectedTo;
  private volatile @Nullable Connection connection;

  /// Whether the event loop may have taken messages from the queue that it has not sent yet.
  private volatile boolean draining;

  private @Nullable Future<?> retry;
  private @Nullable Future<?> checks;
  private @Nullable Connection lastConnection;
  private int failures;
  private int attempts;
  private boolean closed;

  /// @param addressNow supplies the peer's current address at each attempt to connect; null once
  ///     the peer was forgotten, and this link is about to be closed
  /// @param fallback supplies another address, used by every second attempt; null for none
  PeerLink(
      int peer,
      Supplier<@Nullable String> addressNow,
      Supplier<@Nullable String> fallback,
      TransportOptions options,
      ScheduledExecutorService loop,
      Connection.Factory factory,
      Receiver receiver,
      PeerLog log) {
    this.peer = peer;
    this.addressNow = addressNow;
    this.fallback = fallback;
    this.loop = loop;
    this.factory = factory;
    this.receiver = receiver;
    this.log = log;
    this.connectionLog = new PeerLog.ConnectionLog(peer, log, System::nanoTime);
    this.sendQueue = new SendQueue(loop, options.maxQueuedBytes(), this::drain, this::reportLoss);
  }

  void start() {
    onLoop(this::connect);
  }

  /// Queues a message, or drops it when too much waits or there is no connection. Never blocks.
  void send(Message message) {
    sendQueue.add(message);
  }

  /// The same, but on the calling thread if they are few and no earlier message waits.
  void sendAll(List<Message> messages) {
    Connection current = connection;
    // In this order: a message leaves the queue only after `draining` is set.
    if (current != null && current.maySendAtOnce() && sendQueue.isEmpty() && !draining) {
      Packet packet = SendQueue.smallPacket(messages);
      if (packet != null && current.sendAtOnce(packet)) {
        return;
      }
    }
    messages.forEach(sendQueue::add);
  }

  /// The address of the peer may have changed. A connection to the old address is replaced.
  void addressChanged() {
    onLoop(
        () -> {
          String now = addressNow.get();
          if (now != null && !now.equals(known)) {
            failures = 0;
            Connection current = connection;
            if (current != null) {
              lost(current, "its address is now " + now);
            } else {
              connectNow();
            }
          }
        });
  }

  /// Ends the connection if it leads to this former fallback address. Any thread.
  void leave(String former) {
    leaving = former;
    onLoop(
        () -> {
          Connection current = connection;
          if (current != null && former.equals(address)) {
            lost(current, "the peer has moved away from this address");
          }
          leaving = null;
        });
  }

  /// Ends a connection to the fallback address, and tries the recorded one next. Any thread.
  void leaveFallback() {
    onLoop(
        () -> {
          Connection current = connection;
          String reached = connectedTo;
          if (current != null && reached != null && !reached.equals(known)) {
            rejected(current, "the peer does not respond at this address");
          }
        });
  }

  /// The address at which the peer accepted the current connection; null without one. Any thread.
  @Nullable String connectedTo() {
    return connectedTo;
  }

  /// Makes the next attempt now if one is scheduled: the peer has just connected to this node.
  void reconnectNow() {
    onLoop(
        () -> {
          // Two nodes that reject each other would otherwise reconnect without a pause.
          if (rejectedAt == null) {
            connectNow();
          }
        });
  }

  private void connectNow() {
    Future<?> waiting = retry;
    if (waiting != null && waiting.cancel(false)) {
      failures = 0;
      connect();
    }
  }

  /// Closes the link. [#awaitClosed] waits until the connection is closed. Closing it again does no
  /// harm.
  void close() {
    onLoop(
        () -> {
          closed = true;
          sendQueue.setAccepting(false);
          cancelTimers();
          Connection current = connection;
          if (current != null) {
            connection = null;
            current.close();
          }
          sendQueue.clear();
          ended.countDown();
        });
  }

  /// Waits until the closed connection has released its threads and sockets; after that the event
  /// loop may be stopped.
  void awaitClosed(long millis) throws InterruptedException {
    boolean gone = ended.await(millis, TimeUnit.MILLISECONDS);
    Connection last = gone ? lastConnection : null;
    if (!gone || (last != null && !last.awaitClosed(millis))) {
      log.warn("closing " + peer, "cannot close a connection peer=" + peer);
    }
  }

  private void onLoop(Runnable step) {
    try {
      loop.execute(step);
    } catch (RejectedExecutionException e) {
      // The transport was closed, and this link with it: nothing is left to do.
    }
  }

  private void connect() {
    retry = null;
    String current = addressNow.get();
    if (closed || connection != null || current == null) {
      return;
    }
    known = current;
    String other = fallback.get();
    boolean triesOther = rejectedAt == null ? failures % 2 == 1 : rejectedAt.equals(current);
    String target = other != null && triesOther ? other : current;
    rejectedAt = null;
    sendQueue.setAccepting(true);
    address = target;
    Connection attempt = factory.create(target, failures, this);
    connection = attempt;
    checks =
        loop.scheduleAtFixedRate(
            attempt::checkAlive, CHECK_MILLIS, CHECK_MILLIS, TimeUnit.MILLISECONDS);
    lastConnection = attempt;
    attempt.open(attempts++);
  }

  @Override
  public void ready(Connection from) {
    if (from.equals(connection)) {
      failures = 0;
      connectedTo = address;
      connectionLog.connected(String.valueOf(address));
      drain();
    }
  }

  @Override
  public void reported(Connection from, Capacity capacity) {
    if (from.equals(connection)) {
      receiver.capacity(peer, capacity);
    }
  }

  @Override
  public void rejected(Connection from, String why) {
    if (from.equals(connection)) {
      rejectedAt = address;
      lost(from, why);
    }
  }

  @Override
  public void lost(Connection from, String why) {
    if (!from.equals(connection) || closed) {
      return;
    }
    connection = null;
    connectedTo = null;
    sendQueue.setAccepting(false);
    cancelTimers();
    from.close();
    sendQueue.clear();
    connectionLog.lost(String.valueOf(address), why);
    receiver.unreachable(peer);
    retry = loop.schedule(this::connect, backoffNanos(), TimeUnit.NANOSECONDS);
    failures++;
  }

  private long backoffNanos() {
    int doublings = rejectedAt == null ? Math.min(failures, 20) : 20;
    long maxDelay = Math.min(RECONNECT_MIN_NANOS << doublings, RECONNECT_MAX_NANOS);
    return maxDelay / 2 + ThreadLocalRandom.current().nextLong(maxDelay / 2 + 1);
  }

  private void cancelTimers() {
    Future<?> waiting = retry;
    if (waiting != null) {
      waiting.cancel(false);
      retry = null;
    }
    Future<?> scheduled = checks;
    if (scheduled != null) {
      scheduled.cancel(false);
      checks = null;
    }
  }

  private void drain() {
    Connection current = connection;
    if (current == null) {
      // A sender saw `accepting` before the connection broke, and queued its message afterwards.
      if (sendQueue.clear()) {
        reportLoss();
      }
      return;
    }
    draining = true;
    while (current.canSend()) {
      Packet packet = sendQueue.nextPacket();
      if (packet == null || (leaving != null && leaving.equals(address))) {
        break;
      }
      current.send(packet);
    }
    draining = false;
  }

  private void reportLoss() {
    if (!closed) {
      receiver.unreachable(peer);
    }
  }

  /// A gRPC status as text, for the log and for the last frame of a call. The peer protocol
  /// requires that it begins with the code, a space and the description.
  static String reason(Status status) {
    String description = status.getDescription();
    Throwable cause = status.getCause();
    // Netty describes these two with a hex dump, and with its channel pipeline.
    TlsProblem problem = TlsProblem.of(description, cause).orElse(null);
    if (problem == TlsProblem.NO_TLS) {
      return status.getCode()
          + " the peer does not use TLS; compare security.tls.mode on both nodes";
    }
    if (problem == TlsProblem.UNTRUSTED) {
      return status.getCode()
          + " this node does not trust the peer's CA; compare security.tls.authority on both nodes";
    }
    return status.getCode()
        + (description == null ? "" : " " + description)
        + (cause == null ? "" : " (" + cause.getMessage() + ")");
  }
}
