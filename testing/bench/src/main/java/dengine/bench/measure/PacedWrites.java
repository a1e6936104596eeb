package dengine.bench.measure;

import dengine.api.Bytes;
import dengine.kv.KeyValueStore;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SynchronizedHistogram;

/// Open-loop writes: one starts every millisecond, whether the ones before have finished or not.
/// Latency counts from when a write was due, so that a pause delays every write that comes due in
/// it (no coordinated omission).
public final class PacedWrites {

  private static final int BATCH = 20;
  private static final long PACE_NANOS = 1_000_000;

  /// Starts a write, which runs a callback on any thread when it is over.
  @FunctionalInterface
  public interface Write {
    void start(int number, Runnable done);
  }

  private final Write write;
  private final Histogram latencies = new SynchronizedHistogram(3);
  private int next;
  private int inFlight;

  public PacedWrites(Write write) {
    this.write = write;
  }

  /// Applies batches to a bare store.
  ///
  /// @param clusterTime the time of the entries, in milliseconds
  public static PacedWrites applied(KeyValueStore store, Bytes[] keys, LongSupplier clusterTime) {
    return new PacedWrites(
        (number, done) -> {
          int first = (int) ((long) number * BATCH % keys.length);
          store.apply(
              new PutBatch(keys, store.revision(), first, BATCH, clusterTime.getAsLong(), 0));
          done.run();
        });
  }

  /// Writes for this long, and waits until all writes have finished.
  public void run(Duration time) {
    long end = System.nanoTime() + time.toNanos();
    run(() -> System.nanoTime() >= end);
  }

  /// Writes until something else is done, and waits until all writes have finished.
  public void run(Future<?> other) {
    run(other::isDone);
  }

  /// Drops the latencies so far.
  public void forget() {
    latencies.reset();
  }

  /// A percentile of the latencies, 0 to 100, in microseconds.
  public double micros(double percentile) {
    return latencies.getValueAtPercentile(percentile) / 1e3;
  }

  private void run(BooleanSupplier done) {
    long due = System.nanoTime();
    while (!done.getAsBoolean()) {
      due += PACE_NANOS;
      for (long left = due - System.nanoTime(); left > 0; left = due - System.nanoTime()) {
        LockSupport.parkNanos(left);
      }
      long since = due;
      begin();
      write.start(next++, () -> end(System.nanoTime() - since));
    }
    awaitAll();
  }

  private synchronized void begin() {
    inFlight++;
  }

  private synchronized void end(long nanos) {
    latencies.recordValue(nanos);
    inFlight--;
    notifyAll();
  }

  /// The slowest writes count too.
  private synchronized void awaitAll() {
    try {
      while (inFlight > 0) {
        wait();
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException("interrupted", e);
    }
  }
}
