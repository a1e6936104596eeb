package dengine.engine;

import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/// Threads for the model checker, and a clock that stands still. A worker runs only when it is
/// woken: in the checker a real one would also wake spontaneously, and so hide a missing wake.
public final class ModelledExecution implements Execution, Clock {

  private final Executor carrier;

  public ModelledExecution(Executor carrier) {
    this.carrier = carrier;
  }

  @Override
  public void execute(Runnable task) {
    carrier.execute(task);
  }

  @Override
  public Worker worker(String name, Clock clock, Round round) {
    return new OnDemand(round);
  }

  @Override
  public void runLast(String name, Clock clock, Round end) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long nanoTime() {
    return 0;
  }

  @Override
  public long wallMillis() {
    return 0;
  }

  /// Has a thread only while a wake is pending.
  private final class OnDemand implements Worker {
    private final Round round;
    private final AtomicInteger wakes = new AtomicInteger();
    private boolean closed;

    OnDemand(Round round) {
      this.round = round;
    }

    @Override
    public void start() {
      wake();
    }

    @Override
    public void wake() {
      if (wakes.getAndIncrement() == 0) {
        carrier.execute(this::handleWakes);
      }
    }

    @Override
    public void close() {
      runOnce(true);
    }

    private void handleWakes() {
      for (int handled = -1; handled != wakes.get() || !wakes.compareAndSet(handled, 0); ) {
        handled = wakes.get();
        runOnce(false);
      }
    }

    private synchronized void runOnce(boolean last) {
      if (!closed) {
        round.run();
        closed = last;
      }
    }
  }
}
