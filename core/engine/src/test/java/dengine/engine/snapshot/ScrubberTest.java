package dengine.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.MemorySnapshots;
import dengine.engine.SnapshotOptions;
import dengine.engine.SnapshotUpkeep;
import dengine.engine.event.RecordedEvents;
import dengine.engine.spi.DigestMismatchException;
import dengine.engine.spi.StateMachine;
import dengine.engine.testing.SteppedExecution;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// When and how fast a state machine's stored data is verified.
final class ScrubberTest {

  private static final long RATE = SnapshotOptions.DEFAULT.writeBytesPerSecond();
  private static final long STORED_BYTES = 100 * RATE;

  private final SteppedExecution clock = new SteppedExecution();
  private final MemorySnapshots store = new MemorySnapshots();
  private final SnapshotCounters counters = new SnapshotCounters();
  private final Machine machine = new Machine();
  private final List<DigestMismatchException> mismatches = new ArrayList<>();
  private final Scrubber scrubber =
      new Scrubber(
          new SnapshotContext(
              1,
              store,
              machine,
              SnapshotOptions.DEFAULT,
              clock,
              new RecordedEvents(),
              counters,
              new UnreadableSnapshots(1, store)),
          mismatches::add);

  @Test
  void theDataIsVerifiedAnHourAfterTheStartAndThenDailyAtTheWriteRate() {
    run(Scrubber.FIRST_DELAY.minusSeconds(1));
    assertThat(machine.verified).isZero();

    run(Duration.ofSeconds(51));
    assertThat(machine.verified).isBetween(49 * RATE, 51 * RATE);
    run(Duration.ofHours(23));
    assertThat(counters.upkeep(0)).isEqualTo(new SnapshotUpkeep(0, 1, 0, 0));
    run(Duration.ofHours(2));

    assertThat(counters.upkeep(0)).isEqualTo(new SnapshotUpkeep(0, 2, 0, 0));
    assertThat(machine.open).isZero();
  }

  @Test
  void aRequestRestartsARunningScrubAndIsNotThrottled() {
    run(Scrubber.FIRST_DELAY.plusSeconds(50));
    long before = machine.verified;

    CompletableFuture<Void> requested = scrubber.request();
    run(Duration.ZERO);

    assertThat(requested).isCompleted();
    assertThat(machine.verified - before).isEqualTo(STORED_BYTES);
    assertThat(machine.open).isZero();
  }

  @Test
  void aMismatchIsReportedAndFailsTheRequest() {
    machine.matches = false;

    CompletableFuture<Void> requested = scrubber.request();
    run(Duration.ZERO);

    assertThat(requested).isCompletedExceptionally();
    assertThat(mismatches).hasSize(1);
    assertThat(counters.upkeep(0)).isEqualTo(new SnapshotUpkeep(0, 0, 1, 0));
    assertThat(machine.open).isZero();
  }

  private void run(Duration time) {
    long end = clock.nanoTime() + time.toNanos();
    for (long due = clock.nanoTime(); due <= end; due = scrubber.work(clock.nanoTime())) {
      clock.pass(Duration.ofNanos(due - clock.nanoTime()));
    }
    clock.pass(Duration.ofNanos(end - clock.nanoTime()));
  }

  private static final class Machine implements StateMachine {
    long verified;
    int open;
    boolean matches = true;

    @Override
    public void apply(Batch batch) {}

    @Override
    public Optional<Scrub> scrub() {
      open++;
      long end = verified + STORED_BYTES;
      return Optional.of(
          new Scrub() {
            @Override
            public boolean advance(long bytes) throws IOException {
              verified += bytes;
              if (verified >= end && !matches) {
                throw new DigestMismatchException(1, 2);
              }
              return verified < end;
            }

            @Override
            public void close() {
              open--;
            }
          });
    }
  }
}
