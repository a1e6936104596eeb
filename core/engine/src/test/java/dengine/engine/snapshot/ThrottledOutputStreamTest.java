package dengine.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.engine.snapshot.ThrottledOutputStream.Pace;
import dengine.engine.spi.Clock;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The rate at which a snapshot is written.
@Timeout(60)
final class ThrottledOutputStreamTest {

  private static final int MIB = 1 << 20;
  private static final long MILLISECOND = 1_000_000;

  private final ByteArrayOutputStream written = new ByteArrayOutputStream();
  private final AtomicLong time = new AtomicLong();
  private Pace pace = Pace.THROTTLED;
  private long perLook;

  /// A clock that advances at each reading.
  private final Clock clock =
      new Clock() {
        @Override
        public long nanoTime() {
          return time.addAndGet(perLook);
        }

        @Override
        public long wallMillis() {
          return 0;
        }
      };

  private ThrottledOutputStream stream() {
    return new ThrottledOutputStream(
        written, new TokenBucket(64 * MIB, clock.nanoTime()), clock, () -> pace, new LongAdder());
  }

  @Test
  void aThrottledStreamWritesAtItsRate() throws IOException {
    perLook = MILLISECOND;
    ThrottledOutputStream stream = stream();

    for (int i = 0; i < 12; i++) {
      stream.write(new byte[MIB]);
    }

    assertThat(written.size()).isEqualTo(12 * MIB);
    assertThat(time.get())
        .as("8 MiB are an eighth of a second's, the last one may be owed")
        .isGreaterThanOrEqualTo(3 * 1000 * MILLISECOND / 64);
  }

  @Test
  void nothingWaitsAtFullSpeedOrWithFewBytes() throws IOException {
    ThrottledOutputStream stream = stream();
    stream.write(new byte[8 * MIB]);
    pace = Pace.FULL_SPEED;

    stream.write(new byte[8 * MIB]);
    stream.write(1);

    assertThat(written.size()).isEqualTo(16 * MIB + 1);
  }

  @Test
  void writingFailsOnceTheSnapshotIsAborted() throws IOException {
    ThrottledOutputStream stream = stream();
    stream.write(new byte[16 * MIB]);
    pace = Pace.ABORTED;

    assertThatThrownBy(() -> stream.write(new byte[1]))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("the node is closing");
  }
}
