package dengine.machine.session;

import static dengine.stress.Actors.race;
import static dengine.stress.Actors.require;

import dengine.engine.Completion;
import dengine.engine.spi.Clock;
import dengine.stress.Actors.Actor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.NullMarked;

/// Fray's scenario for the task that sends a pack.
@NullMarked
public final class PackerScenarios implements Clock {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final byte[] COMMAND = {};

  private final Packer packer =
      new Packer(this::send, flush -> new Thread(flush).start(), this, () -> true);

  // Only written before the race.
  private final List<Completion> pending = new ArrayList<>();
  private long now;

  private PackerScenarios() {}

  /// Commands arrive while a flush is starting or ending. Each of them must be sent.
  public static void packer() throws InterruptedException {
    var scenario = new PackerScenarios();
    scenario.startPacking();
    Actor caller =
        () -> {
          var done = new Semaphore(0);
          for (int i = 0; i < 2; i++) {
            scenario.packer.submit(COMMAND, 1, TIMEOUT, (result, failure) -> done.release());
            done.acquire();
          }
          require(done.availablePermits() == 0, "a command has ended twice");
        };
    race(caller, caller);
  }

  /// Leaves one command in flight, so that no later one is sent alone.
  private void startPacking() {
    for (int i = 0; i < Packer.MIN_IN_FLIGHT; i++) {
      packer.submit(COMMAND, 1, TIMEOUT, (result, failure) -> {});
    }
    pending.stream().skip(1).forEach(done -> done.ended(null, null));
    now = Packer.WINDOW_NANOS;
  }

  private void send(byte[] payload, boolean isPack, int version, Duration time, Completion done) {
    if (now == 0) {
      pending.add(done);
    } else {
      done.ended(Collections.nCopies(Packer.MAX_COMMANDS, "applied"), null);
    }
  }

  @Override
  public long nanoTime() {
    return now;
  }

  @Override
  public long wallMillis() {
    return 0;
  }
}
