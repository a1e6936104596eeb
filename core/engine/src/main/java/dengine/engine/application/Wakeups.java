package dengine.engine.application;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/// Lets a network thread wake a worker only after it has read all sockets that are ready. A worker
/// that is woken for each request would handle just that one, and sleep again. Thread-safe.
public final class Wakeups {
  private static final ThreadLocal<@Nullable Executor> LOOP = new ThreadLocal<>();

  private Wakeups() {}

  /// Defers all later requests of the current thread, which must never wait for a worker.
  ///
  /// @param loop runs its tasks on this thread, between the passes over its sockets
  public static void deferOnThisThread(Executor loop) {
    LOOP.set(loop);
  }

  /// Runs `wake` after the current pass of a network thread, and at once on any other thread.
  public static void request(Runnable wake) {
    Executor loop = LOOP.get();
    if (loop == null) {
      wake.run();
      return;
    }
    try {
      loop.execute(wake);
    } catch (RejectedExecutionException | OutOfMemoryError notQueued) {
      wake.run(); // the worker might otherwise sleep permanently
    }
  }
}
