package dengine.engine.loop;

import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import java.util.function.Consumer;

/// Wakes the event loop at its next deadline, from a dedicated thread.
public final class Ticker {

  private static final long RETRY_NANOS = 20_000_000;

  private final Clock clock;
  private final Runnable tick;
  private final Consumer<Throwable> onFailure;
  private final Execution.Worker worker;
  private volatile long deadline = Long.MAX_VALUE;
  private volatile long sleepsUntil = Long.MIN_VALUE;
  private volatile boolean closed;

  /// @param tick runs at each deadline
  /// @param onFailure called with the exception of `tick`, for example when memory is exhausted. A
  ///     leader without ticks would never notice that no node follows it any more, so the node has
  ///     to stop
  public Ticker(
      String name, Clock clock, Execution execution, Runnable tick, Consumer<Throwable> onFailure) {
    this.clock = clock;
    this.tick = tick;
    this.onFailure = onFailure;
    this.worker = execution.worker(name, clock, this::round);
  }

  public void start() {
    worker.start();
  }

  /// Sets the next deadline, by the node's clock. Called by the event loop only.
  void wakeAt(long time) {
    if (time != deadline) {
      deadline = time;
      if (time < sleepsUntil) {
        worker.wake();
      }
    }
  }

  public void close() {
    closed = true;
    worker.close();
  }

  private void tick() {
    try {
      tick.run();
    } catch (Throwable failure) {
      report(failure);
    }
  }

  private void report(Throwable failure) {
    try {
      onFailure.accept(failure);
    } catch (Throwable again) {
      // The next tick either fails and reports again, or works.
    }
  }

  private long round() {
    while (!closed) {
      long due = deadline;
      if (due != Long.MAX_VALUE && due - clock.nanoTime() <= 0) {
        sleepsUntil = Long.MIN_VALUE;
        // The turn that follows sets the next deadline. If no turn runs, this one ticks again.
        deadline = clock.nanoTime() + RETRY_NANOS;
        tick();
      } else {
        sleepsUntil = due;
        if (due == deadline) { // otherwise it changed while this worker was about to sleep
          return due;
        }
      }
    }
    return Long.MAX_VALUE;
  }
}
