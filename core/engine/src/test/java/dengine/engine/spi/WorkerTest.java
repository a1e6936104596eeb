package dengine.engine.spi;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Parking and waking with real threads. In the model checker every parked thread wakes spuriously,
/// so only this test hangs when a wake is lost.
@Tag("slow")
final class WorkerTest {

  private static final int ROUNDS = 500_000;

  /// Keeps the delays from being optimized away.
  private int sink;

  @Test
  @SuppressWarnings("ThreadPriorityCheck") // the result does not depend on the yield
  void aWakeThatArrivesWhileTheWorkerParksIsNotLost() {
    AtomicInteger asked = new AtomicInteger();
    AtomicInteger done = new AtomicInteger();
    Execution.Worker worker =
        Execution.THREADS.worker(
            "worker",
            Clock.SYSTEM,
            () -> {
              int round = asked.get();
              done.set(round);
              delay(round % 300); // so that the next wake meets every step of the way to sleep
              return Long.MAX_VALUE;
            });
    worker.start();

    for (int round = 1; round <= ROUNDS; round++) {
      asked.set(round);
      worker.wake();
      for (int spins = 0; done.get() != round; spins++) {
        assertThat(Thread.interrupted()).as("hangs in round %s", round).isFalse();
        if (spins < 1000) {
          Thread.onSpinWait();
        } else {
          Thread.yield(); // on a busy machine the worker needs this core
        }
      }
    }

    worker.close();
  }

  /// About a nanosecond per step.
  private void delay(int steps) {
    int value = sink;
    for (int step = 0; step < steps; step++) {
      value = value * 31 + step;
    }
    sink = value;
  }
}
