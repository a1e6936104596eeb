package dengine.grpc.service;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/// Runs a task on an executor, one run at a time. Requests made during a run are merged into one
/// more run.
///
/// A thread with news puts it where the task finds it, and then requests a run: nothing is left
/// behind.
public final class CoalescingTask {

  private final AtomicInteger requests = new AtomicInteger();
  private final Executor executor;
  private final Runnable task;
  private final Runnable run = this::run;

  /// @param executor runs the task when it is requested from other threads
  public CoalescingTask(Executor executor, Runnable task) {
    this.executor = executor;
    this.task = task;
  }

  /// Requests a run on the executor.
  ///
  /// @throws java.util.concurrent.RejectedExecutionException if the executor was shut down; the
  ///     task never runs again
  public void request() {
    if (requests.getAndIncrement() == 0) {
      executor.execute(run);
    }
  }

  /// Runs the task on this thread, or leaves it to the run in progress.
  public void runNow() {
    if (requests.getAndIncrement() == 0) {
      run();
    }
  }

  private void run() {
    int seen = requests.get();
    while (seen != 0) {
      task.run();
      seen = requests.addAndGet(-seen);
    }
  }
}
