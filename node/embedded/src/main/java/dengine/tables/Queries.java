package dengine.tables;

import dengine.api.ClosedException;
import dengine.api.ClusterUnavailableException;
import dengine.api.RateLimitedException;
import dengine.api.ReadPolicy;
import dengine.machine.service.Outcome;
import dengine.tables.guard.Overrun;
import dengine.tables.guard.ReplaceableWorker;
import dengine.tables.runner.RunnerParts;
import dengine.tables.state.CallRows;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Runs the queries of one service on this node, each at one revision of its store. They have a few
/// threads of their own, so that they delay neither commands nor callbacks. Thread-safe.
final class Queries {

  private static final int MAX_PENDING = 10_000;
  private static final int THREADS = 4;

  private final RunnerParts<?, ?> parts;
  private final Reads reads;
  private final List<Lane> lanes = new ArrayList<>();
  private final Queue<QueryCall> ready = new ConcurrentLinkedQueue<>();
  private final Semaphore slots = new Semaphore(MAX_PENDING);
  private volatile boolean closed;

  Queries(String threadName, RunnerParts<?, ?> parts, Reads reads) {
    this.parts = parts;
    this.reads = reads;
    for (int i = 0; i < THREADS; i++) {
      lanes.add(new Lane(threadName));
    }
  }

  void start() {
    lanes.forEach(lane -> lane.worker.start());
  }

  /// Starts a query. It may run until its deadline, or for the service's time limit if that is
  /// longer. The future completes on a thread that must not be blocked.
  CompletableFuture<Outcome> run(
      String name, Function<CallRows, Outcome> function, ReadPolicy policy, Duration deadline) {
    if (!slots.tryAcquire()) {
      return CompletableFuture.failedFuture(
          overloaded("this node has reached its limit of " + MAX_PENDING + " pending queries"));
    }
    long limit = Math.max(deadline.toNanos(), parts.service().timeLimit().toNanos());
    long due = parts.clock().nanoTime() + deadline.toNanos();
    QueryCall call = new QueryCall(parts.service().name(), name, function, due, limit);
    var unusedSlot = call.outcome.whenComplete((outcome, failure) -> slots.release());
    var unusedRead =
        reads
            .read(policy, deadline, () -> call.readFrom(parts.host().rows()))
            .whenComplete(
                (view, failure) -> {
                  if (failure == null) {
                    enqueue(call);
                  } else {
                    call.fail(failure);
                  }
                });
    return call.outcome;
  }

  private static RateLimitedException overloaded(String why) {
    return new RateLimitedException(why, Duration.ofMillis(200));
  }

  private void enqueue(QueryCall call) {
    ready.add(call);
    if (closed) {
      failReady();
      return;
    }
    for (Lane lane : lanes) {
      if (lane.isIdle.compareAndSet(true, false)) {
        lane.worker.wake();
        return;
      }
    }
  }

  /// Ends the queries whose deadline has passed while all threads were busy.
  void endOverdue(long now) {
    for (QueryCall call : ready.stream().filter(it -> now - it.deadline >= 0).toList()) {
      if (ready.remove(call)) {
        call.fail(late());
      }
    }
  }

  private static ClusterUnavailableException late() {
    return new ClusterUnavailableException(
        "the query's deadline passed while it waited for other queries");
  }

  /// The watchdog must be closed first.
  void close() {
    closed = true;
    lanes.forEach(lane -> lane.worker.close());
    failReady();
  }

  private void failReady() {
    for (QueryCall call = ready.poll(); call != null; call = ready.poll()) {
      call.fail(new ClosedException("the engine"));
    }
  }

  /// One thread for queries.
  private final class Lane {
    final ReplaceableWorker worker;

    /// Set before the lane last looks at the queue, so that no query is left waiting.
    final AtomicBoolean isIdle = new AtomicBoolean(true);

    Lane(String name) {
      worker = new ReplaceableWorker(name, parts.execution(), parts.clock(), this::round);
    }

    private long round() {
      isIdle.set(true);
      QueryCall call = ready.poll();
      if (call == null) {
        return Long.MAX_VALUE;
      }
      if (!isIdle.compareAndSet(true, false)) {
        lanes.forEach(lane -> lane.worker.wake()); // this one was chosen for another query
      }
      String suspended = parts.watchdog().rejection(call::name);
      long now = parts.clock().nanoTime();
      if (suspended != null || now - call.deadline >= 0) {
        call.fail(suspended == null ? late() : overloaded(suspended));
      } else {
        execute(call);
      }
      return now;
    }

    private void execute(QueryCall call) {
      call.onAbandoned = overrun -> abandoned(call, overrun);
      Outcome[] returned = new Outcome[1];
      Throwable thrown =
          parts.watchdog().run(call, () -> returned[0] = call.function.apply(call.rows()));
      Throwable failure = call.rows().failure();
      if (failure instanceof RuntimeException ofStore) {
        parts.stopIfStoreFailed(ofStore);
        call.fail(new ClusterUnavailableException("this node cannot read its store", ofStore));
      } else if (thrown != null && parts.watchdog().isClosed()) {
        call.fail(new ClosedException("the engine"));
      } else {
        Throwable problem = failure == null ? thrown : failure;
        call.outcome.complete(problem == null ? returned[0] : failed(call, problem));
      }
    }

    private void abandoned(QueryCall call, @Nullable Overrun overrun) {
      if (overrun == null) {
        worker.discard();
        call.fail(new ClosedException("the engine"));
      } else {
        worker.replace();
        call.outcome.complete(failed(call, overrun));
      }
    }

    private Outcome failed(QueryCall call, Throwable problem) {
      return parts.outcomeOf("query-failed", call.name(), problem);
    }
  }
}
