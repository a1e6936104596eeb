package dengine.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.spi.Clock;
import dengine.raft.RoleChange;
import org.junit.jupiter.api.Test;

class SuspensionDetectorTest {

  private static final long MILLI = 1_000_000;

  private final MachineClock clock = new MachineClock();

  /// Both clocks of a machine. While it is suspended, only the wall clock advances.
  private static final class MachineClock implements Clock {
    private long nanos = 5;
    private long wall = 1_700_000_000_000L;

    void run(long millis) {
      nanos += millis * MILLI;
      wall += millis;
    }

    @Override
    public long nanoTime() {
      return nanos;
    }

    @Override
    public long wallMillis() {
      return wall;
    }
  }

  @Test
  void aLeaseEndsWhileTheMachineIsSuspended() {
    LeadershipView leadership =
        new LeadershipView(new RoleChange(3, RoleChange.Kind.LEADER, 1), clock);
    leadership.publish(clock.nanos + 300 * MILLI, SuspensionDetector.offset(clock), true, 0);

    clock.run(200);
    assertThat(leadership.holdsLease(3)).isTrue();
    assertThat(leadership.holdsLease(2)).isFalse();
    clock.wall += 2000;

    assertThat(leadership.holdsLease(3)).isFalse();
  }

  @Test
  void noLeaseRestsOnWhatWasSentBeforeASuspension() {
    SuspensionDetector detector = new SuspensionDetector(clock);
    clock.run(100);
    long sent = clock.nanos;
    long unused = detector.look();
    assertThat(detector.ranSince(sent)).isTrue();

    clock.wall += 2000;
    clock.run(1);
    long unused2 = detector.look();

    assertThat(detector.ranSince(sent)).isFalse();
    clock.run(1);
    assertThat(detector.ranSince(clock.nanos)).isTrue();
  }

  @Test
  void aWallClockThatIsSetBackOrDriftsIsNotASuspension() {
    SuspensionDetector detector = new SuspensionDetector(clock);
    long sent = clock.nanos;

    for (int i = 0; i < 100; i++) {
      clock.run(10);
      clock.wall += i % 10 == 0 ? 1 : 0;
      long unused = detector.look();
    }
    clock.wall -= 3_600_000;
    long unused = detector.look();

    assertThat(detector.ranSince(sent)).isTrue();
  }
}
