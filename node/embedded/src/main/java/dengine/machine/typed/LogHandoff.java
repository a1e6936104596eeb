package dengine.machine.typed;

import dengine.engine.latency.Traces;
import dengine.engine.spi.Execution;
import org.jspecify.annotations.Nullable;

/// Keeps the log lines about a call off its virtual thread. Logging frameworks use plain locks, so
/// a caller that lost its carrier there would stop every other thread that logs.
public final class LogHandoff {
  private LogHandoff() {}

  /// Logs at once on a platform thread. For a virtual one, a task thread logs in the same trace.
  public static void run(@Nullable Traces traces, Runnable logging) {
    if (!Thread.currentThread().isVirtual()) {
      logging.run();
      return;
    }
    String trace = traces == null ? "" : traces.current();
    Execution.THREADS.execute(
        () -> {
          try (var unused = traces == null ? Traces.Scope.UNCHANGED : traces.enter(trace)) {
            logging.run();
          }
        });
  }
}
