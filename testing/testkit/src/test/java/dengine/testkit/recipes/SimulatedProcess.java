package dengine.testkit.recipes;

import dengine.api.scope.Scheduler;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/// An application's process, which can be paused and partitioned from the store.
final class SimulatedProcess implements Scheduler {

  private static final long MAX_DELAY = Long.MAX_VALUE / 8;

  private final SteppedClock clock;
  private final long origin;
  private final double rate;

  long pausedUntil = -1;
  long requestsLostUntil;
  long responsesLostUntil;
  long responsesDelayedUntil;
  long requestsDeniedUntil;

  /// @param origin the first reading of this process's clock, which may overflow later
  /// @param rate the speed of that clock, relative to the store's
  SimulatedProcess(SteppedClock clock, long origin, double rate) {
    this.clock = clock;
    this.origin = origin;
    this.rate = rate;
  }

  /// Runs a task at the given time, or at the end of the pause that this falls into.
  void at(long time, Runnable task) {
    clock.at(
        time,
        () -> {
          if (clock.now() < pausedUntil) {
            at(pausedUntil, task);
          } else {
            task.run();
          }
        });
  }

  @Override
  public long nanoTime() {
    return origin + (long) (clock.now() * rate);
  }

  @Override
  public Future<?> schedule(Runnable task, long delayNanos) {
    FutureTask<?> scheduled = new FutureTask<>(task, null);
    at(clock.now() + (long) Math.ceil(Math.min(delayNanos, MAX_DELAY) / rate) + 1, scheduled);
    return scheduled;
  }

  @Override
  public void startCallback(Runnable callback) {
    at(clock.now(), callback);
  }

  @Override
  public boolean mayBlock() {
    return clock.running() != null;
  }

  @Override
  public void await(CompletableFuture<?> future, long nanos) throws InterruptedException {
    SteppedClock.Actor actor = Objects.requireNonNull(clock.running());
    long begin = nanoTime();
    if (future.isDone() || nanos <= 0) {
      return;
    }
    Future<?> timeout = schedule(actor::resume, nanos);
    var unused = future.whenComplete((result, failure) -> at(clock.now(), actor::resume));
    try {
      while (!future.isDone() && nanoTime() - begin < nanos) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        actor.suspend();
      }
    } finally {
      timeout.cancel(false);
    }
  }

  @Override
  public void awaitCallbacks(long nanos) {
    awaitUninterruptibly(new CompletableFuture<>(), 1);
  }

  @Override
  public void close(long nanos) {}
}
