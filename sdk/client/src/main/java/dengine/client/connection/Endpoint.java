package dengine.client.connection;

import dengine.api.InvalidRequestException;
import dengine.api.RejectedException;
import dengine.api.log.SafeLogger;
import dengine.proto.v1.Reply;
import dengine.proto.v1.SessionResponse;
import dengine.proto.v1.Welcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The connection to one server. It reopens a broken session and tracks the calls sent on it.
///
/// Owned by the client's event loop.
final class Endpoint {

  private static final System.Logger LOGGER = SafeLogger.of(Endpoint.class.getName());
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final Backoff RECONNECT = new Backoff(50, 500);

  private static final String REQUEST_AND_VALUE_SETTINGS =
      " (limits.max_request_size, and limits.max_value_size if it is set)";

  final String address;

  /// The server's node id; 0 before its first welcome.
  int nodeId;

  /// From when on it gets its share of linearizable reads, by [ClientLoop#nanoTime].
  long readsFrom;

  private final ClientOptions options;
  private final ClientLoop loop;
  private final CallDispatcher owner;
  private final Deque<PendingCall<?>> outgoing = new ArrayDeque<>();

  /// In the order in which they were sent. Netty's map for primitive keys would not do: with
  /// consecutive keys, each removal scans all later entries.
  private final Map<Long, PendingCall<?>> inFlight = new LinkedHashMap<>();

  private @Nullable SessionStream session;
  private volatile @Nullable SessionStream lastSession;
  private @Nullable Future<?> retry;
  private @Nullable Future<?> ticks;
  private String lastFailure = "";
  private @Nullable Supplier<RejectedException> rejection;
  private boolean ready;
  private boolean suspect;
  private boolean closed;
  private int failures;
  private int attempts;
  private int maxInFlight;
  private int maxRequestBytes;
  private int maxValueBytes;
  private long nextId;
  private long clusterId;

  Endpoint(String address, ClientOptions options, ClientLoop loop, CallDispatcher owner) {
    this.address = address;
    this.options = options;
    this.loop = loop;
    this.owner = owner;
    this.readsFrom = loop.nanoTime();
  }

  /// Starts connecting.
  void connect() {
    retry = null;
    if (closed || session != null) {
      return;
    }
    SessionStream fresh = new SessionStream(address, options, loop, this);
    session = fresh;
    lastSession = fresh;
    startTicks(fresh);
    fresh.open(attempts++);
  }

  /// Looks after the session while something is expected of it. An idle client does not wake up.
  private void startTicks(SessionStream watched) {
    watched.ticksBegin();
    ticks =
        loop.scheduleAtFixedRate(
            () -> {
              boolean owes = owesResponse();
              watched.tick(owes);
              if (!owes && inFlight.isEmpty() && watched.isIdle()) {
                stopTicks();
              }
            },
            TICK_NANOS);
  }

  /// A subscriber that waits for an event does not count, or each idle one would ping constantly.
  private boolean owesResponse() {
    long now = loop.nanoTime();
    return !outgoing.isEmpty()
        || inFlight.values().stream().anyMatch(call -> now - call.dueAt >= 0);
  }

  private void stopTicks() {
    Loops.cancel(ticks);
    ticks = null;
  }

  /// Why the last connection ended; empty if none did.
  String lastFailure() {
    return lastFailure;
  }

  /// Creates the error of a call if the server rejects this client; otherwise empty.
  Optional<RejectedException> rejection() {
    return Optional.ofNullable(rejection).map(Supplier::get);
  }

  /// Whether the server takes commands.
  boolean isReady() {
    return ready;
  }

  /// Whether the server takes commands and has no overdue response.
  boolean isHealthy() {
    return ready && !suspect;
  }

  /// The error for a call that is larger than the server's largest request; empty if it can be
  /// sent. The server checks everything else, because it knows all of its limits. If a value alone
  /// is too large, the error gives the limit of values, which is the one that the caller has to
  /// keep. It names both settings, because raising that limit alone would not help.
  Optional<InvalidRequestException> sizeError(PendingCall<?> call) {
    if (call.size <= maxRequestBytes) {
      return Optional.empty();
    }
    return Optional.of(
        call.command.values().stream()
            .filter(value -> maxValueBytes > 0 && value.bytes() > maxValueBytes)
            .findFirst()
            .map(
                value ->
                    new InvalidRequestException(
                        value.field(),
                        value.bytes(),
                        "0 to " + maxValueBytes + REQUEST_AND_VALUE_SETTINGS))
            .orElseGet(
                () ->
                    new InvalidRequestException(
                        "request bytes",
                        call.size,
                        "1 to " + maxRequestBytes + " (more with limits.max_request_size)")));
  }

  /// Queues a call for the next [#flush].
  void send(PendingCall<?> call) {
    if (ticks == null && session != null) {
      startTicks(session);
    }
    outgoing.add(call);
  }

  /// Sends the queued calls, as many as the connection and the server's limit allow. All that were
  /// queued since the last flush go in one message.
  void flush() {
    SessionStream current = session;
    if (current == null || !ready) {
      return;
    }
    while (!outgoing.isEmpty() && inFlight.size() < maxInFlight && current.canSend()) {
      long now = loop.nanoTime();
      int bytes = 0;
      while (fits(bytes)) {
        PendingCall<?> call = outgoing.remove();
        if (call.result.isDone()) {
          owner.abandoned(call);
        } else {
          bytes += call.size;
          call.dueAt = now + call.command.waitNanos();
          current.add(number(call), now);
        }
      }
      current.send();
    }
  }

  /// Whether the next call fits into a message that has this many bytes. A single call always fits:
  /// the server's limit was checked when it was routed.
  private boolean fits(int bytes) {
    PendingCall<?> next = outgoing.peek();
    return next != null
        && inFlight.size() < maxInFlight
        && bytes < SessionStream.BATCH_BYTES
        && (bytes == 0 || bytes + next.size <= maxRequestBytes);
  }

  private PendingCall<?> number(PendingCall<?> call) {
    call.id = ++nextId;
    call.sent = true;
    inFlight.put(call.id, call);
    return call;
  }

  /// Removes the calls whose deadline has passed.
  ///
  /// @return nanoseconds until the next deadline, [Long#MAX_VALUE] if nothing waits
  long sweep(long now, Consumer<PendingCall<?>> expired) {
    return Math.min(
        PendingCall.sweep(outgoing, now, expired),
        PendingCall.sweep(inFlight.values(), now, expired));
  }

  /// Waits until the threads and sockets of a closed connection have ended.
  void awaitClosed(long millis) throws InterruptedException {
    SessionStream last = lastSession;
    if (last != null && !last.awaitClosed(millis)) {
      LOGGER.log(System.Logger.Level.DEBUG, "still closing address={0}", address);
    }
  }

  /// Closes the connection permanently.
  ///
  /// @return the calls that received no response
  List<PendingCall<?>> close() {
    closed = true;
    List<PendingCall<?>> left = takeSent(call -> true);
    left.addAll(takeOutgoing());
    disconnect();
    return left;
  }

  private void disconnect() {
    ready = false;
    suspect = false;
    Loops.cancel(retry);
    retry = null;
    stopTicks();
    SessionStream current = session;
    if (current != null) {
      session = null;
      current.close();
    }
  }

  /// The sequence number up to which all writes in the given write's session have received a
  /// response.
  long acknowledged(PendingCall<?> write) {
    return owner.acknowledged(write);
  }

  /// The server accepted the session.
  void welcomed(SessionStream from, Welcome welcome) {
    if (from != session) {
      return;
    }
    clusterId = welcome.getClusterId();
    if (welcome.getLeaderId() != 0) {
      owner.noteServerWithLeader(this, new ClusterKey(clusterId, welcome.getClusterIdentity()));
    }
    if (!requireSameCluster(from, welcome.getClusterIdentity())) {
      return;
    }
    failures = 0;
    rejection = null;
    ready = true;
    nodeId = welcome.getNodeId();
    maxInFlight = Math.max(1, welcome.getMaxInFlight());
    maxRequestBytes = welcome.getMaxRequestBytes();
    maxValueBytes = welcome.getMaxValueBytes();
    LOGGER.log(
        System.Logger.Level.DEBUG, "connected address={0} node={1}", address, welcome.getNodeId());
    owner.ready(welcome);
  }

  /// Returns false if it has closed the session.
  private boolean requireSameCluster(SessionStream from, long identity) {
    boolean same = owner.isSameCluster(this, new ClusterKey(clusterId, identity));
    if (!same) {
      lost(from, "it belongs to another cluster" + (identity == 0 ? ", or to none yet" : ""));
    }
    return same;
  }

  /// The server sent a message, with or without replies.
  void received(SessionStream from, SessionResponse response) {
    long identity = response.getClusterIdentity();
    if (from != session || (identity != 0 && !requireSameCluster(from, identity))) {
      return;
    }
    suspect = false;
    for (Reply reply : response.getRepliesList()) {
      PendingCall<?> call = inFlight.remove(reply.getId());
      // Null if its deadline has passed or it was sent to another server.
      if (call != null) {
        owner.replied(this, call, reply);
      }
    }
    flush();
    owner.messageHandled();
  }

  /// The connection has capacity for more messages.
  void writable(SessionStream from) {
    if (from == session) {
      flush();
    }
  }

  /// The server has not responded to a ping for too long.
  void silent(SessionStream from) {
    if (from == session && !suspect) {
      suspect = true;
      List<PendingCall<?>> movable = takeSent(call -> call.movesOnSuspicion(loop.nanoTime()));
      movable.addAll(takeOutgoing());
      owner.suspected(this, movable);
    }
  }

  /// The server has rejected this client, and a retry with the same settings would fail too.
  ///
  /// @param error creates the exception for each call that fails because of it
  void rejected(SessionStream from, String why, Supplier<RejectedException> error) {
    broken(from, why, error);
  }

  /// The connection broke, or could not be made.
  void lost(SessionStream from, String why) {
    broken(from, why, null);
  }

  private void broken(SessionStream from, String why, @Nullable Supplier<RejectedException> error) {
    if (from == session && !closed) {
      rejection = error;
      reconnectLater(why);
      owner.broken(this, takeOutgoing(), takeSent(call -> true), why);
    }
  }

  /// The server ended the session gracefully: it never started the commands that it has not
  /// responded to.
  void ended(SessionStream from, String why) {
    if (from == session && !closed) {
      reconnectLater(why);
      List<PendingCall<?>> notBegun = takeSent(call -> true);
      notBegun.addAll(takeOutgoing());
      owner.broken(this, notBegun, List.of(), why);
    }
  }

  private void reconnectLater(String why) {
    disconnect();
    lastFailure = why;
    LOGGER.log(System.Logger.Level.DEBUG, "no connection address={0} reason=\"{1}\"", address, why);
    retry = loop.schedule(this::connect, RECONNECT.nanos(failures, loop));
    failures++;
  }

  List<PendingCall<?>> takeOutgoing() {
    List<PendingCall<?>> taken = new ArrayList<>(outgoing);
    outgoing.clear();
    return taken;
  }

  private List<PendingCall<?>> takeSent(Predicate<PendingCall<?>> which) {
    List<PendingCall<?>> taken = new ArrayList<>();
    for (Iterator<PendingCall<?>> all = inFlight.values().iterator(); all.hasNext(); ) {
      PendingCall<?> call = all.next();
      if (which.test(call)) {
        all.remove();
        taken.add(call);
      }
    }
    return taken;
  }

  @Override
  public String toString() {
    return address;
  }
}
