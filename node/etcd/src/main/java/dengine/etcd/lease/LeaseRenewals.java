package dengine.etcd.lease;

import dengine.api.ClusterUnavailableException;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.NotLeaderException;
import dengine.api.OutcomeUnknownException;
import dengine.api.RateLimitedException;
import dengine.engine.spi.Execution;
import dengine.grpc.call.WireError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// Batches the lease renewals that arrive while others are in flight, so that hundreds of thousands
/// of leases need only a few log entries per second. Thread-safe.
///
/// Renewing twice does no harm, so a renewal is retried after a lost leader or an overload.
final class LeaseRenewals {

  /// How long attempts go on, as in etcd.
  private static final Duration DEADLINE = Duration.ofSeconds(7);

  /// Then another attempt begins beside the last one: a leader that is cut off sends no refusal.
  private static final long PATIENCE_MILLIS = 1000;

  /// Not the common pool or virtual threads: an application that keeps them busy would let leases
  /// end.
  private static final Executor AFTER_A_PAUSE =
      CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS, Execution.THREADS::execute);

  private record Waiting(long id, CompletableFuture<Long> seconds) {}

  private final Function<LeaseRequest, CompletableFuture<List<LeaseStatus>>> engine;
  private final LongSupplier nanoTime;

  // Guarded by `this`.
  private List<Waiting> waiting = new ArrayList<>();
  private boolean busy;

  LeaseRenewals(Function<LeaseRequest, CompletableFuture<List<LeaseStatus>>> engine) {
    this(engine, System::nanoTime);
  }

  LeaseRenewals(
      Function<LeaseRequest, CompletableFuture<List<LeaseStatus>>> engine, LongSupplier nanoTime) {
    this.engine = engine;
    this.nanoTime = nanoTime;
  }

  /// Renews a lease.
  ///
  /// @return the seconds that it lasts from now on; 0 if it has ended
  CompletableFuture<Long> renew(long id) {
    if (id < 1) {
      return CompletableFuture.completedFuture(0L);
    }
    CompletableFuture<Long> seconds = new CompletableFuture<>();
    synchronized (this) {
      waiting.add(new Waiting(id, seconds));
    }
    next();
    return seconds;
  }

  private void next() {
    List<Waiting> batch;
    synchronized (this) {
      if (busy || waiting.isEmpty()) {
        return;
      }
      busy = true;
      int size = Math.min(waiting.size(), LeaseRequest.MOST_RENEWED);
      batch = List.copyOf(waiting.subList(0, size));
      waiting = new ArrayList<>(waiting.subList(size, waiting.size()));
    }
    CompletableFuture<List<LeaseStatus>> answer = new CompletableFuture<>();
    attempt(batch.stream().map(Waiting::id).toList(), nanoTime.getAsLong(), answer);
    AtomicBoolean returned = new AtomicBoolean();
    var unused =
        answer.whenComplete(
            (leases, failure) -> {
              for (int i = 0; i < batch.size(); i++) {
                if (failure == null) {
                  batch.get(i).seconds.complete(leases.get(i).remaining().toSeconds());
                } else {
                  batch.get(i).seconds.completeExceptionally(failure);
                }
              }
              synchronized (this) {
                busy = false;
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

  /// The first attempt that succeeds gives the answer, even if it is slow.
  private void attempt(List<Long> ids, long begun, CompletableFuture<List<LeaseStatus>> answer) {
    if (answer.isDone()) {
      return;
    }
    CompletableFuture<List<LeaseStatus>> attempt;
    try {
      attempt = engine.apply(new LeaseRequest.Renew(ids));
    } catch (RuntimeException failure) {
      attempt = CompletableFuture.failedFuture(failure);
    }
    var unused = attempt.thenAccept(answer::complete);
    var unused2 =
        attempt
            .copy()
            .orTimeout(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
            .whenComplete(
                (result, failure) -> {
                  if (failure != null) {
                    failed(ids, begun, answer, failure);
                  }
                });
  }

  private void failed(
      List<Long> ids, long begun, CompletableFuture<List<LeaseStatus>> answer, Throwable failure) {
    Throwable cause = WireError.unwrap(failure);
    boolean silent = cause instanceof TimeoutException;
    boolean mayPass =
        silent
            || cause instanceof OutcomeUnknownException
            || cause instanceof NotLeaderException
            || cause instanceof RateLimitedException
            || cause instanceof ClusterUnavailableException;
    if (mayPass && nanoTime.getAsLong() - begun < DEADLINE.toNanos()) {
      AFTER_A_PAUSE.execute(() -> attempt(ids, begun, answer));
    } else {
      answer.completeExceptionally(
          silent ? new OutcomeUnknownException("no leader responded in time") : failure);
    }
  }
}
