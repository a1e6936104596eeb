package dengine.grpc.call;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/// A task that any thread may request on an event loop. One run serves all requests made before it
/// began.
///
/// Requests made during a run lead to another one behind the loop's waiting tasks. It must not
/// follow at once: busy senders would keep the loop from its sockets.
public final class EventLoopTask {

  private final Executor loop;
  private final Runnable task;
  private final AtomicBoolean queued = new AtomicBoolean();
  private final Runnable run = this::run;

  public EventLoopTask(Executor loop, Runnable task) {
    this.loop = loop;
    this.task = task;
  }

  /// Schedules a run unless one is already queued.
  public void request() {
    if (queued.compareAndSet(false, true)) {
      try {
        loop.execute(run);
      } catch (RejectedExecutionException e) {
        // The transport was closed, and the task is not needed any more.
      }
    }
  }

  private void run() {
    // Cleared before the task runs: this run may miss what a later request is about.
    queued.set(false);
    task.run();
  }
}
