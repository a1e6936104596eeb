package dengine.engine.event;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Waiting for a call with real threads. In the model checker every parked thread wakes spuriously,
/// so only this test hangs when a caller misses its outcome.
@Tag("slow")
final class PendingCallTest {

  private static final int ROUNDS = 500_000;

  /// Keeps the delays from being optimized away.
  private int sink;

  @Test
  void anOutcomeThatArrivesWhileTheCallerParksIsNotMissed() throws Exception {
    AtomicReference<PendingCall.Read> next = new AtomicReference<>();
    Thread ender = Thread.ofPlatform().daemon().start(() -> end(next));

    for (int round = 1; round <= ROUNDS; round++) {
      PendingCall.Read call = new PendingCall.Read(0, null);
      next.set(call);
      delay(round % 300); // so that the end meets every step of the way to sleep
      assertThat(call.await()).isEqualTo("done");
    }

    ender.join();
  }

  private static void end(AtomicReference<PendingCall.Read> next) {
    for (int round = 1; round <= ROUNDS; round++) {
      PendingCall.Read call = next.getAndSet(null);
      while (call == null) {
        Thread.onSpinWait();
        call = next.getAndSet(null);
      }
      call.succeed("done");
    }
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
