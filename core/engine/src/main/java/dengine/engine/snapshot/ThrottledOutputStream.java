package dengine.engine.snapshot;

import dengine.engine.spi.Clock;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/// Limits the rate at which a snapshot is written, so that the log keeps its share of disk and CPU.
/// Writing fails once the node is closing: closing must not wait until gigabytes are written.
final class ThrottledOutputStream extends FilterOutputStream {

  /// Longest pause in nanoseconds before the pace is checked again.
  private static final long LONGEST_PAUSE = 50_000_000;

  /// How fast the snapshot is to be written.
  enum Pace {
    /// At the configured rate.
    THROTTLED,
    /// As fast as possible: a caller is waiting, or the next snapshot is already due.
    FULL_SPEED,
    /// Not at all: the node is closing.
    ABORTED
  }

  private final Supplier<Pace> paceSource;
  private final Clock clock;
  private final TokenBucket bucket;
  private final LongAdder written;

  /// @param bucket limits the rate while the pace is [Pace#THROTTLED]
  /// @param paceSource asked at each write
  /// @param written counts the bytes
  ThrottledOutputStream(
      OutputStream out,
      TokenBucket bucket,
      Clock clock,
      Supplier<Pace> paceSource,
      LongAdder written) {
    super(out);
    this.paceSource = paceSource;
    this.clock = clock;
    this.bucket = bucket;
    this.written = written;
  }

  @Override
  public void write(int b) throws IOException {
    pause();
    out.write(b);
    bucket.pass(1);
    written.increment();
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    pause();
    out.write(bytes, offset, length);
    bucket.pass(length);
    written.add(length);
  }

  /// Only flushes: the caller closes the stream below.
  @Override
  public void close() throws IOException {
    flush();
  }

  private void pause() throws IOException {
    while (isCalm()) {
      long now = clock.nanoTime();
      if (bucket.isOpen(now)) {
        return;
      }
      LockSupport.parkNanos(Math.min(bucket.due(now) - now, LONGEST_PAUSE));
    }
  }

  private boolean isCalm() throws IOException {
    return switch (paceSource.get()) {
      case THROTTLED -> true;
      case FULL_SPEED -> false;
      case ABORTED -> throw new IOException("the snapshot was cancelled: the node is closing");
    };
  }
}
