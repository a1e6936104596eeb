package dengine.client.connection;

import dengine.api.ClusterUnavailableException;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.api.NotFoundException;
import dengine.api.NotLeaderException;
import dengine.api.OutcomeUnknownException;
import dengine.api.PermissionDeniedException;
import dengine.api.QuotaExceededException;
import dengine.api.RateLimitedException;
import dengine.api.RejectedException;
import dengine.api.log.SafeLogger;
import dengine.proto.v1.Reply;
import dengine.proto.v1.ServiceResponse;
import dengine.proto.v1.Welcome;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Sends calls to servers: routes them to the leader, retries rejected ones, and ends those whose
/// deadline passes.
///
/// Everything except [#submit] and [#close] runs on one event loop, which owns all state.
public final class CallDispatcher {

  private static final long CLOSE_MILLIS = 1000;

  /// The maximum time to wait for the session to end. The session expires automatically, so a
  /// longer wait is not worthwhile.
  private static final Duration FAREWELL = Duration.ofMillis(250);

  private static final Backoff RETRY = new Backoff(5, 40);

  private final ClientOptions options;
  private final ClientLoop loop;
  private final LeaderRouting routing;
  private final MemberDiscovery discovery;
  private final WriteNumbers numbers;
  private final Queue<PendingCall<?>> submitted = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final AtomicBoolean closing = new AtomicBoolean();

  // Limited separately, or callbacks that block could keep the client from renewing its locks.
  private final InFlight withCallbacks = new InFlight(new AtomicInteger(), new AtomicLong());
  private final InFlight withoutCallbacks = new InFlight(new AtomicInteger(), new AtomicLong());

  /// Calls that no server can currently take, or that wait for a retry.
  private final Deque<PendingCall<?>> waiting = new ArrayDeque<>();

  /// Writes that wait for a number, oldest first. They are queued separately from the other calls,
  /// because each response lets only a few of them proceed.
  private final Deque<PendingCall<?>> awaitingNumber = new ArrayDeque<>();

  /// The last value of [LeaderRouting#replacements] that was acted on.
  private int replacements;

  /// Why the session has not begun yet, for the writes that wait for it.
  private @Nullable RejectedException sessionRejection;

  private @Nullable Future<?> retry;
  private long retryAt;
  private @Nullable Future<?> sweep;
  private long sweepAt;
  private boolean closed;

  public CallDispatcher(List<String> addresses, ClientOptions options, ClientLoop loop) {
    this.options = options;
    this.loop = loop;
    this.routing = new LeaderRouting(options, loop, this);
    this.numbers =
        new WriteNumbers(
            loop,
            lease -> enqueue(new PendingCall<>(lease, options.deadline(), loop.nanoTime())),
            this::routeWaiting);
    this.discovery =
        new MemberDiscovery(
            routing, loop, () -> submit(ClientCommand.members(), options.deadline()));
    loop.execute(() -> addresses.forEach(routing::addConfigured));
  }

  /// Starts a call whose future completes on the loop. Any thread.
  public <T> CompletableFuture<T> submit(ClientCommand<T> command, Duration timeout) {
    return submit(command, timeout, false);
  }

  /// Starts a call. Any thread.
  ///
  /// @param hasCallbacks whether the application gets the future, so that it must not complete on
  ///     the loop
  public <T> CompletableFuture<T> submit(
      ClientCommand<T> command, Duration timeout, boolean hasCallbacks) {
    ClientCommand<T> permitted = options.deduplicated() ? command : command.doneBefore(null);
    PendingCall<T> call = new PendingCall<>(permitted, timeout, loop.nanoTime());
    call.counted = true;
    call.hasCallbacks = hasCallbacks;
    int calls = inFlight(call).calls.incrementAndGet();
    long bytes = inFlight(call).bytes.addAndGet(call.size);
    if (calls > options.maxInFlight()
        || (bytes > options.maxInFlightBytes() && bytes > call.size)) {
      fail(call, overloaded(calls, bytes));
      return call.result;
    }
    return enqueue(call);
  }

  /// Starts a call whatever the limits say: writes that fill them may wait for it.
  private <T> CompletableFuture<T> enqueue(PendingCall<T> call) {
    submitted.add(call);
    if (closing.get() || !schedule()) {
      // The loop may have ended. The side that takes the call from the queue ends it.
      failSubmitted();
    }
    return call.result;
  }

  private RateLimitedException overloaded(int calls, long bytes) {
    return new RateLimitedException(
        "this client has "
            + calls
            + " calls with a total of "
            + bytes
            + " bytes in flight, permitted: "
            + options.maxInFlight()
            + " calls, "
            + options.maxInFlightBytes()
            + " bytes",
        Duration.ofMillis(10));
  }

  /// Whether this is the loop's thread, which receives responses and so must not wait for one.
  public boolean isOwnThread() {
    return loop.runsHere();
  }

  /// For calls that use their own connections.
  public LeaderRouting routing() {
    return routing;
  }

  /// Number of calls in progress. Any thread.
  int pending() {
    return withCallbacks.calls.get() + withoutCallbacks.calls.get();
  }

  private boolean schedule() {
    return !scheduled.compareAndSet(false, true) || Loops.submit(loop, this::takeSubmitted);
  }

  private void takeSubmitted() {
    scheduled.set(false);
    PendingCall<?> call = submitted.poll();
    while (call != null) {
      if (closed) {
        fail(call, PendingCall.closed());
      } else {
        sweepBy(call.deadline);
        route(call);
      }
      call = submitted.poll();
    }
    flushAll();
  }

  private void failSubmitted() {
    PendingCall<?> call = submitted.poll();
    while (call != null) {
      fail(call, PendingCall.closed());
      call = submitted.poll();
    }
  }

  private void route(PendingCall<?> call) {
    Endpoint endpoint = pick(call).orElse(null);
    if (endpoint == null) {
      Optional<RejectedException> denied = routing.rejection();
      if (denied.isPresent()) {
        fail(call, denied.get());
      } else {
        waiting.add(call);
      }
      return;
    }
    Optional<InvalidRequestException> sizeError = endpoint.sizeError(call);
    if (sizeError.isPresent()) {
      fail(call, sizeError.get());
    } else if (options.deduplicated() && !options.unary() && numbers.holdsBack(call)) {
      call.heldBack = true;
      waiting.add(call);
    } else if (numbers.number(call)) {
      endpoint.send(call);
    } else {
      awaitingNumber.add(call);
    }
  }

  private Optional<Endpoint> pick(PendingCall<?> call) {
    boolean spreads =
        options.spread()
            && !options.unary()
            && call.rejections == 0
            && call.command.isLinearizableRead();
    Optional<Endpoint> follower = spreads ? routing.nextFollower() : Optional.empty();
    call.spread = follower.isPresent();
    return call.spread ? follower : routing.pick(call.command.kind());
  }

  private void flushAll() {
    while (!awaitingNumber.isEmpty() && numbers.hasCapacity()) {
      PendingCall<?> call = awaitingNumber.remove();
      if (call.result.isDone()) {
        release(call);
      } else {
        route(call);
      }
    }
    for (Endpoint endpoint : routing.all()) {
      endpoint.flush();
    }
  }

  /// The sequence number up to which all writes in the given write's session have received a
  /// response.
  long acknowledged(PendingCall<?> write) {
    return numbers.acknowledged(write);
  }

  /// See [LeaderRouting#isSameCluster].
  boolean isSameCluster(Endpoint endpoint, ClusterKey its) {
    return routing.isSameCluster(endpoint.address, its);
  }

  /// See [LeaderRouting#noteServerWithLeader].
  void noteServerWithLeader(Endpoint endpoint, ClusterKey its) {
    routing.noteServerWithLeader(endpoint.address, its);
  }

  /// The server accepted the session and takes commands.
  void ready(Welcome welcome) {
    routing.welcome(welcome);
    if (replacements != routing.replacements()) {
      replacements = routing.replacements();
      leaveReplacedCluster();
    }
    numbers.applied(welcome.getAppliedIndex());
    discovery.start();
    routeWaiting();
  }

  /// The new cluster would apply a retry of a write that the old one may have applied.
  private void leaveReplacedCluster() {
    numbers.forgetAppliedIndex();
    List<PendingCall<?>> retries = waiting.stream().filter(call -> call.sentBefore).toList();
    waiting.removeIf(call -> call.sentBefore);
    retries.forEach(call -> fail(call, PendingCall.broken("the cluster has been replaced since")));
  }

  /// The caller cancelled the call before it was sent.
  void abandoned(PendingCall<?> call) {
    release(call);
    if (!awaitingNumber.isEmpty()) {
      retryBy(loop.nanoTime()); // this may have freed capacity, and there may be no response
    }
  }

  /// All replies of a message were handled.
  void messageHandled() {
    flushAll();
  }

  /// The server responded to a call.
  void replied(Endpoint endpoint, PendingCall<?> call, Reply reply) {
    DEngineException failure =
        reply.hasFailure()
            ? WireErrors.toException(reply.getFailure(), call.command.isWrite())
            : null;
    if (numbers.begins(call.command)) {
      sessionRejection = failure instanceof RejectedException rejection ? rejection : null;
    }
    if (failure != null) {
      failed(endpoint, call, failure);
      return;
    }
    ServiceResponse service = reply.getService();
    numbers.applied(service.getAppliedIndex());
    if (call.command.kind() != ClientCommand.Kind.ANY_READ && !call.spread) {
      if (reply.hasService() && service.getLeaderId() != endpoint.nodeId) {
        // Any node serves a service, but a follower has to forward the call.
        boolean unused = routing.followHint(endpoint, service.getLeaderId(), "");
      } else {
        routing.leads(endpoint);
      }
    }
    if (service.hasExpired()) {
      ticketExpired(call, service.getAppliedIndex());
    } else {
      succeed(call, reply);
    }
  }

  /// The cluster skipped this attempt, because it may have forgotten an earlier one. If there was
  /// one, it may have been applied, and a new `since` would apply the command a second time.
  private void ticketExpired(PendingCall<?> call, long appliedIndex) {
    var forgotten =
        new ClusterUnavailableException(
            "the cluster has evicted this command's outcome for newer ones");
    if (call.sentBefore) {
      fail(call, forgotten);
    } else {
      call.since = appliedIndex;
      call.rejected(forgotten);
      tryLater(call, Duration.ZERO);
    }
  }

  private <T> void succeed(PendingCall<T> call, Reply reply) {
    T value;
    try {
      value = call.command.reader().apply(reply);
    } catch (IllegalArgumentException e) {
      String why = "invalid response from the server: " + e.getMessage();
      fail(
          call,
          call.command.isWrite()
              ? new OutcomeUnknownException(why, e)
              : new ClusterUnavailableException(why, e));
      return;
    }
    end(call, () -> call.result.complete(value));
  }

  /// Rule A1: a call that was certainly not executed may be retried, and so may a deduplicated
  /// write, which the cluster executes once. Anything else is the caller's decision.
  private void failed(Endpoint endpoint, PendingCall<?> call, DEngineException failure) {
    if (call.spread
        && (failure instanceof NotLeaderException
            || failure instanceof ClusterUnavailableException)) {
      routing.leaveOut(endpoint);
    }
    if (failure instanceof NotLeaderException rejection) {
      boolean elsewhere =
          routing.followHint(
              endpoint, rejection.leaderId().orElse(0), rejection.leaderAddress().orElse(""));
      call.rejected(rejection);
      if (elsewhere && call.rejections == 1) {
        route(call);
      } else {
        tryLater(call, Duration.ZERO);
      }
    } else if (failure instanceof RateLimitedException rejection
        && !(failure instanceof QuotaExceededException)) {
      if (call.command.message().hasFetchEvents()) {
        routing.avoid(endpoint); // another node may have capacity for the subscriber
      }
      call.rejected(rejection);
      tryLater(call, rejection.retryAfter());
    } else if (numbers.begins(call.command) && numbers.givesUp(failure)) {
      // A cluster that rejects the session may still serve everything else.
      fail(call, failure);
    } else if (failure instanceof ClusterUnavailableException rejection) {
      routing.avoid(endpoint);
      call.rejected(rejection);
      tryLater(call, Duration.ZERO);
    } else if (failure instanceof PermissionDeniedException rejection
        && rejection.isSignInNeeded()) {
      // The server ends the session now. If the user cannot authenticate for a new one, the call
      // fails.
      call.rejected(rejection);
      tryLater(call, Duration.ZERO);
    } else if (failure instanceof NotFoundException missing && missing.isSession()) {
      sessionEnded(endpoint, call);
    } else if (!succeededBefore(call, failure)) {
      retryOrFail(endpoint, call, failure);
    }
  }

  /// Completes a call successfully if this rejection shows that an earlier attempt took effect.
  private <T> boolean succeededBefore(PendingCall<T> call, DEngineException rejection) {
    var doneBefore = call.command.doneBefore();
    Optional<T> result =
        call.sentBefore && doneBefore != null ? doneBefore.apply(rejection) : Optional.empty();
    if (result.isPresent()) {
      end(call, () -> call.result.complete(result.get()));
    }
    return result.isPresent();
  }

  private void sessionEnded(Endpoint endpoint, PendingCall<?> call) {
    DEngineException unknown = numbers.sessionEnded(call);
    if (unknown == null) {
      call.sent = false;
      tryLater(call, Duration.ZERO);
    } else {
      fail(call, unknown);
    }
    endpoint.takeOutgoing().forEach(this::route); // writes among them wait for the next session
  }

  /// Fails the call, because another attempt would not help. The exception is a retryable write
  /// whose outcome is unknown.
  private void retryOrFail(Endpoint endpoint, PendingCall<?> call, DEngineException failure) {
    if (!(failure instanceof RejectedException)) {
      routing.avoid(endpoint);
      if (call.command.isWrite() && call.isRetryable() && !call.mayHaveLostReads()) {
        call.sentBefore = true;
        call.rejections++;
        call.unknownOutcome(failure);
        tryLater(call, Duration.ZERO);
        return;
      }
    }
    fail(call, failure);
  }

  private void tryLater(PendingCall<?> call, Duration atLeast) {
    long pause = RETRY.nanos(call.rejections, loop);
    call.notBefore = loop.nanoTime() + Math.max(pause, atLeast.toNanos());
    waiting.add(call);
    retryBy(call.notBefore);
  }

  private void retryBy(long at) {
    if (retry == null || at - retryAt < 0) {
      Loops.cancel(retry);
      retryAt = at;
      retry = loop.schedule(this::retry, at - loop.nanoTime());
    }
  }

  /// Schedules itself again for calls that wait for longer.
  private void retry() {
    retry = null;
    routeWaiting();
  }

  private void routeWaiting() {
    long now = loop.nanoTime();
    for (int number = waiting.size(); number > 0; number--) {
      PendingCall<?> call = waiting.remove();
      if (call.result.isDone()) {
        abandoned(call);
      } else if (call.notBefore - now > 0) {
        waiting.add(call);
        retryBy(call.notBefore);
      } else {
        route(call);
      }
    }
    flushAll();
  }

  /// The server has been silent for too long; these calls are safe to send to another one.
  void suspected(Endpoint endpoint, List<PendingCall<?>> movable) {
    routing.avoid(endpoint);
    List<PendingCall<?>> moving = new ArrayList<>();
    for (PendingCall<?> call : movable) {
      if (call.sent && numbers.begins(call.command)) {
        fail(call, PendingCall.broken("the server is not responding")); // another session is begun
      } else {
        call.sentBefore |= call.sent && call.command.isWrite();
        moving.add(call);
      }
    }
    reroute(moving);
  }

  /// The connection broke.
  ///
  /// @param unsent calls that were not sent
  /// @param sent calls the server may have received
  void broken(
      Endpoint endpoint, List<PendingCall<?>> unsent, List<PendingCall<?>> sent, String why) {
    routing.avoid(endpoint);
    List<PendingCall<?>> movable = new ArrayList<>(unsent);
    for (PendingCall<?> call : sent) {
      if (call.isRetryable()) {
        call.sentBefore |= call.command.isWrite();
        movable.add(call);
      } else {
        fail(call, PendingCall.broken(why));
      }
    }
    reroute(movable);
    if (routing.rejection().isPresent()) {
      routeWaiting();
    }
  }

  private void reroute(List<PendingCall<?>> calls) {
    for (PendingCall<?> call : calls) {
      call.sent = false;
      route(call);
    }
    flushAll();
  }

  private void sweepBy(long at) {
    if (sweep == null || at - sweepAt < 0) {
      Loops.cancel(sweep);
      sweepAt = at;
      sweep = loop.schedule(this::sweep, at - loop.nanoTime());
    }
  }

  /// Ends calls whose deadline has passed, and schedules itself for the next one. One timer for all
  /// is enough: deadlines are mostly alike, so the earliest is nearly always far away.
  private void sweep() {
    sweep = null;
    long now = loop.nanoTime();
    long next =
        PendingCall.sweep(awaitingNumber, now, call -> fail(call, call.expiredWithoutNumber()));
    for (Endpoint endpoint : routing.all()) {
      next = Math.min(next, endpoint.sweep(now, this::expire));
    }
    next = Math.min(next, PendingCall.sweep(waiting, now, this::expireWaiting));
    if (next != Long.MAX_VALUE) {
      sweepBy(now + next);
    }
    flushAll();
  }

  private void expire(PendingCall<?> call) {
    fail(call, call.expired(routing.connectionErrors()));
  }

  private void expireWaiting(PendingCall<?> call) {
    if (sessionRejection != null && call.heldBack && call.rejections == 0) {
      call.rejected(sessionRejection);
    }
    expire(call);
  }

  private void fail(PendingCall<?> call, DEngineException failure) {
    // The rejection of this attempt says nothing about an earlier one.
    DEngineException reported =
        call.sentBefore && failure instanceof RejectedException
            ? new OutcomeUnknownException(
                "an earlier attempt of the write may have taken effect, and the retry was"
                    + " rejected: "
                    + failure.getMessage(),
                failure)
            : failure;
    end(call, () -> call.result.completeExceptionally(reported));
  }

  /// A call counts toward the limits until its callbacks start, which bounds their queue.
  private void end(PendingCall<?> call, Runnable completion) {
    if (call.hasCallbacks && loop.runsHere()) {
      call.ended = true;
      loop.executeCallback(
          () -> {
            uncount(call);
            completion.run();
          });
    } else {
      release(call);
      completion.run();
    }
  }

  private void release(PendingCall<?> call) {
    call.ended = true;
    uncount(call);
  }

  private void uncount(PendingCall<?> call) {
    if (call.counted) {
      inFlight(call).calls.decrementAndGet();
      inFlight(call).bytes.addAndGet(-call.size);
    }
  }

  private record InFlight(AtomicInteger calls, AtomicLong bytes) {}

  private InFlight inFlight(PendingCall<?> call) {
    return call.hasCallbacks ? withCallbacks : withoutCallbacks;
  }

  /// Fails the calls in progress, closes the connections and ends the loop. Any thread; a second
  /// call does nothing.
  public void close() {
    if (!closing.compareAndSet(false, true)) {
      return;
    }
    if (!loop.runsHere()) {
      awaitEndOfSession();
    }
    FutureTask<List<Endpoint>> done = new FutureTask<>(this::closeAll);
    loop.execute(done);
    if (loop.runsHere()) {
      loop.close();
      return;
    }
    try {
      for (Endpoint endpoint : done.get(CLOSE_MILLIS, TimeUnit.MILLISECONDS)) {
        endpoint.awaitClosed(CLOSE_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      SafeLogger.of(CallDispatcher.class.getName())
          .log(System.Logger.Level.WARNING, "the client did not close cleanly", e);
    } catch (TimeoutException e) {
      // On a busy machine. The thread is a daemon and ends later.
      SafeLogger.of(CallDispatcher.class.getName())
          .log(System.Logger.Level.DEBUG, "timed out while closing the client", e);
    }
    loop.close();
  }

  private void awaitEndOfSession() {
    CountDownLatch over = new CountDownLatch(1);
    loop.execute(() -> endSession(over::countDown));
    try {
      boolean unused = over.await(FAREWELL.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Spares the cluster a lease that would stay for minutes, if a server can be asked at once.
  private void endSession(Runnable whenOver) {
    closed = true;
    ClientCommand<?> ending = numbers.ending().orElse(null);
    if (ending == null || routing.pick(ending.kind()).filter(Endpoint::isHealthy).isEmpty()) {
      whenOver.run();
      return;
    }
    PendingCall<?> call = new PendingCall<>(ending, FAREWELL, loop.nanoTime());
    var unused = call.result.whenComplete((result, failure) -> whenOver.run());
    route(call);
    flushAll();
  }

  /// @return the servers whose connections are closing, for another thread to wait for
  private List<Endpoint> closeAll() {
    closed = true;
    List<Endpoint> all = List.copyOf(routing.all());
    for (Endpoint endpoint : all) {
      endpoint.close().forEach(call -> fail(call, PendingCall.closed()));
    }
    waiting.addAll(awaitingNumber);
    awaitingNumber.clear();
    waiting.forEach(call -> fail(call, PendingCall.closed()));
    waiting.clear();
    failSubmitted();
    return all;
  }
}
