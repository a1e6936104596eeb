package dengine.api.scope;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/// Provides the clock and the threads for one client's recipes. A simulation replaces them.
public interface Scheduler {

  /// Nanoseconds since an arbitrary point.
  long nanoTime();

  /// Runs a short task after a delay, unless the result is cancelled or this is closed.
  Future<?> schedule(Runnable task, long delayNanos);

  /// Runs application code on a new thread, which is never interrupted.
  void startCallback(Runnable callback);

  /// False on a thread that delivers the client's responses, which must not wait for one.
  boolean mayBlock();

  /// Rejects a blocking call on a thread that must not block.
  default void requireMayBlock() {
    if (!mayBlock()) {
      throw new IllegalStateException("a blocking call in a callback would deadlock");
    }
  }

  /// Waits until the future is done or the time has elapsed.
  void await(CompletableFuture<?> future, long nanos) throws InterruptedException;

  /// Like [#await], but preserves the interrupt status instead of throwing. Returns immediately if
  /// this thread must not block.
  default void awaitUninterruptibly(CompletableFuture<?> future, long nanos) {
    long begin = nanoTime();
    boolean interrupted = false;
    for (long left = nanos; left > 0 && !future.isDone() && mayBlock(); ) {
      try {
        await(future, left);
      } catch (InterruptedException e) {
        interrupted = true;
      }
      left = nanos - (nanoTime() - begin);
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /// Waits a limited time for the callbacks on other threads to return.
  void awaitCallbacks(long nanos);

  /// Drops the scheduled tasks, and waits a limited time for the threads that run them to end.
  void close(long nanos);
}
