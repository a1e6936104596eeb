package dengine.etcd.lease;

import dengine.api.ClusterUnavailableException;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.NotLeaderException;
import dengine.api.OutcomeUnknownException;
import dengine.api.PermissionDeniedException;
import dengine.api.RateLimitedException;
import dengine.api.lock.BargingLock;
import dengine.api.lock.TaskTimer;
import dengine.engine.spi.Execution;
import dengine.grpc.call.WireError;
import dengine.kv.access.Caller;
import dengine.raft.pacing.RoundPacer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/// Batches the lease renewals that arrive while others are in flight, so that hundreds of thousands
/// of leases need only a few log entries per second. Each user's renewals form one request,
/// because the store checks that user's permissions. Batches overlap if they are slow. Thread-safe.
///
/// Renewing twice does no harm, so a renewal is retried after a lost leader or an overload.
final class LeaseRenewals {

  /// How long a renewal is retried, as in etcd.
  private static final Duration DEADLINE = Duration.ofSeconds(7);

  /// After this time another attempt starts in parallel with the last one, because a leader that is
  /// cut off sends no rejection.
  private static final long PATIENCE_MILLIS = 1000;

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /// Not the timer of `CompletableFuture`: an application that delays it would let leases end.
  private static final TaskTimer TIMER =
      new TaskTimer(
          1,
          TimeUnit.SECONDS.toNanos(1),
          Thread.ofPlatform().daemon().name("dengine-renewals").factory());

  private record Waiting(Caller caller, long id, CompletableFuture<Long> seconds) {}

  private final BargingLock lock = new BargingLock();
  private final BiFunction<Caller, LeaseRequest, CompletableFuture<List<LeaseStatus>>> engine;
  private final LongSupplier nanoTime;

  // Guarded by the lock.
  private List<Waiting> waiting = new ArrayList<>();
  private final RoundPacer pacer = new RoundPacer();
  private int open;
  private boolean isScheduled;

  LeaseRenewals(BiFunction<Caller, LeaseRequest, CompletableFuture<List<LeaseStatus>>> engine) {
    this(engine, System::nanoTime);
  }

  LeaseRenewals(
      BiFunction<Caller, LeaseRequest, CompletableFuture<List<LeaseStatus>>> engine,
      LongSupplier nanoTime) {
    this.engine = engine;
    this.nanoTime = nanoTime;
  }

  /// Renews a lease.
  ///
  /// @return the seconds that it lasts from now on; 0 if it has ended
  CompletableFuture<Long> renew(Caller caller, long id) {
    if (id < 1) {
      return CompletableFuture.completedFuture(0L);
    }
    CompletableFuture<Long> seconds = new CompletableFuture<>();
    try (var held = lock.hold()) {
      waiting.add(new Waiting(caller, id, seconds));
    }
    next();
    return seconds;
  }

  private void next() {
    List<Waiting> batch;
    long start;
    try (var held = lock.hold()) {
      start = nanoTime.getAsLong();
      if (waiting.isEmpty() || !mayStart(start)) {
        return;
      }
      open++;
      pacer.started(start);
      int size = Math.min(waiting.size(), LeaseRequest.MOST_RENEWED);
      batch = List.copyOf(waiting.subList(0, size));
      waiting = new ArrayList<>(waiting.subList(size, waiting.size()));
    }
    CompletableFuture<?>[] requests =
        batch.stream().collect(Collectors.groupingBy(Waiting::caller)).values().stream()
            .map(this::send)
            .toArray(CompletableFuture<?>[]::new);
    AtomicBoolean returned = new AtomicBoolean();
    var unused =
        CompletableFuture.allOf(requests)
            .whenComplete(
                (done, failure) -> {
                  try (var held = lock.hold()) {
                    open--;
                    pacer.ended(nanoTime.getAsLong() - start);
                    if (waiting.isEmpty()) {
                      return;
                    }
                  }
                  if (returned.get()) {
                    next();
                  } else {
                    // A single node responds at once, and steady traffic would overflow the stack.
                    Execution.THREADS.execute(this::next);
                  }
                });
    returned.set(true);
  }

  /// Otherwise [#next] runs again when a batch may start.
  private boolean mayStart(long now) {
    try (var locked = lock.hold()) {
      long delay = pacer.delay(open, now);
      if (delay > 0 && delay != Long.MAX_VALUE && !isScheduled) {
        isScheduled = true;
        runAfter(
            delay,
            () -> {
              try (var held = lock.hold()) {
                isScheduled = false;
              }
              next();
            });
      }
      return delay == 0;
    }
  }

  /// Sends the renewals of one user, and completes when that request has ended.
  private CompletableFuture<?> send(List<Waiting> batch) {
    CompletableFuture<List<LeaseStatus>> outcome = new CompletableFuture<>();
    attempt(batch, nanoTime.getAsLong(), outcome);
    return outcome
        .thenAccept(
            leases -> {
              for (int i = 0; i < batch.size(); i++) {
                batch.get(i).seconds.complete(leases.get(i).remaining().toSeconds());
              }
            })
        .exceptionally(
            failure -> {
              splitOrFail(batch, WireError.unwrap(failure));
              return null;
            });
  }

  /// One forbidden lease fails the whole request, but the user's other leases must not expire. The
  /// next batch does not wait for the halves.
  private void splitOrFail(List<Waiting> batch, Throwable failure) {
    if (batch.size() > 1
        && failure instanceof PermissionDeniedException denied
        && !denied.isSignInNeeded()) {
      int middle = batch.size() / 2;
      var unused = send(batch.subList(0, middle));
      var unused2 = send(batch.subList(middle, batch.size()));
    } else {
      batch.forEach(renewal -> renewal.seconds.completeExceptionally(failure));
    }
  }

  /// The first attempt that succeeds provides the outcome, even if it is slow.
  private void attempt(
      List<Waiting> batch, long begun, CompletableFuture<List<LeaseStatus>> outcome) {
    if (outcome.isDone()) {
      return;
    }
    CompletableFuture<List<LeaseStatus>> attempt;
    try {
      attempt =
          engine.apply(
              batch.getFirst().caller,
              new LeaseRequest.Renew(batch.stream().map(Waiting::id).toList()));
    } catch (RuntimeException failure) {
      attempt = CompletableFuture.failedFuture(failure);
    }
    var unused = attempt.thenAccept(outcome::complete);
    var limited = attempt.copy();
    var timeout =
        TIMER.schedule(
            () -> limited.completeExceptionally(new TimeoutException()),
            TimeUnit.MILLISECONDS.toNanos(PATIENCE_MILLIS));
    var unused2 =
        limited.whenComplete(
            (result, failure) -> {
              timeout.cancel(false);
              if (failure != null) {
                failed(batch, begun, outcome, failure);
              }
            });
  }

  private static void runAfter(long nanos, Runnable task) {
    var unused = TIMER.schedule(() -> Execution.THREADS.execute(task), nanos);
  }

  private void failed(
      List<Waiting> batch,
      long begun,
      CompletableFuture<List<LeaseStatus>> outcome,
      Throwable failure) {
    Throwable cause = WireError.unwrap(failure);
    boolean silent = cause instanceof TimeoutException;
    boolean mayPass =
        silent
            || cause instanceof OutcomeUnknownException
            || cause instanceof NotLeaderException
            || cause instanceof RateLimitedException
            || cause instanceof ClusterUnavailableException;
    if (mayPass && nanoTime.getAsLong() - begun < DEADLINE.toNanos()) {
      runAfter(PAUSE_NANOS, () -> attempt(batch, begun, outcome));
    } else {
      outcome.completeExceptionally(
          silent ? new OutcomeUnknownException("no leader responded in time") : failure);
    }
  }
}
