package dengine.spring;

import dengine.api.DEngineException;
import dengine.api.lock.TaskTimer;
import dengine.api.log.SafeLogger;
import java.time.Duration;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/// A single-threaded executor for work that must not delay or fail the application's startup while
/// the cluster is unavailable. It is never interrupted, because tasks may run application code.
final class BackgroundTasks {

  private static final System.Logger LOG = SafeLogger.of(BackgroundTasks.class.getName());
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private final TaskTimer executor;

  BackgroundTasks(String threadName) {
    CustomizableThreadFactory threads = new CustomizableThreadFactory(threadName + "-");
    threads.setDaemon(true);
    executor = new TaskTimer(1, Long.MAX_VALUE, threads);
  }

  /// Runs a task once. If it fails, logs `event`.
  void schedule(String event, Duration delay, Runnable task) {
    Runnable logged =
        () -> {
          try {
            task.run();
          } catch (RuntimeException | Error failure) {
            LOG.log(System.Logger.Level.ERROR, "event=" + event, failure);
          }
        };
    var unused = executor.schedule(logged, delay.toNanos());
  }

  /// Runs a task until the cluster lets it succeed. Logs `event` at the first failure.
  void retry(String event, Runnable task) {
    schedule(event, Duration.ZERO, () -> attempt(event, task, System.Logger.Level.WARNING));
  }

  private void attempt(String event, Runnable task, System.Logger.Level level) {
    try {
      if (!executor.isShutdown()) {
        task.run();
      }
    } catch (DEngineException failure) {
      if (!executor.isShutdown()) {
        LOG.log(level, "event={0} retrying=true cause={1}", event, failure);
        schedule(event, RETRY_DELAY, () -> attempt(event, task, System.Logger.Level.DEBUG));
      }
    }
  }

  /// Drops tasks that are not due yet, and does not wait for the others.
  void shutdown() {
    executor.shutdown();
  }

  /// Drops tasks that are not due yet, runs `cleanup`, and waits for the remaining tasks.
  void close(Runnable cleanup) {
    executor.shutdown();
    cleanup.run();
    try {
      var unused = executor.awaitTermination(CLOSE_TIMEOUT.toNanos());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
