package dengine.api.scope;

import dengine.api.lock.GuardedSet;
import dengine.api.lock.TaskTimer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/// A scheduler that uses the system clock and platform threads, which exist only while there is
/// work. Virtual threads and the common pool are shared with the application, which can occupy them
/// all.
final class PlatformScheduler implements Scheduler {

  /// A renewal may run an embedded engine's event loop. The second thread reports losses meanwhile.
  private static final int TIMER_THREADS = 2;

  private final GuardedSet<Thread> timerThreads = new GuardedSet<>();
  private final GuardedSet<Thread> callbackThreads = new GuardedSet<>();
  private final BooleanSupplier isClientThread;
  private final TaskTimer timer =
      new TaskTimer(
          TIMER_THREADS,
          TimeUnit.SECONDS.toNanos(10),
          task -> newThread(task, "dengine-recipes", timerThreads));

  PlatformScheduler(BooleanSupplier isClientThread) {
    this.isClientThread = isClientThread;
  }

  private static Thread newThread(Runnable task, String name, GuardedSet<Thread> group) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    for (Thread earlier : group) {
      if (earlier.getState() == Thread.State.TERMINATED) {
        group.remove(earlier);
      }
    }
    group.add(thread);
    return thread;
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public Future<?> schedule(Runnable task, long delayNanos) {
    return timer.schedule(task, delayNanos);
  }

  @Override
  public void startCallback(Runnable callback) {
    newThread(callback, "dengine-recipes-lost", callbackThreads).start();
  }

  @Override
  public boolean mayBlock() {
    return !isClientThread.getAsBoolean();
  }

  @Override
  public void await(CompletableFuture<?> future, long nanos) throws InterruptedException {
    try {
      future.get(nanos, TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException e) {
      // The caller inspects the future.
    }
  }

  @Override
  public void awaitCallbacks(long nanos) {
    RecipeScope.join(callbackThreads.snapshot(), nanos);
  }

  @Override
  public void close(long nanos) {
    timer.shutdown();
    RecipeScope.join(timerThreads.snapshot(), nanos);
  }
}
