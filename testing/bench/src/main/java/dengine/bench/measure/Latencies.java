package dengine.bench.measure;

import java.time.Duration;
import org.HdrHistogram.Histogram;

/// Measures the latency of an operation by repeating it on the calling thread.
public final class Latencies {

  /// One execution of the operation.
  @FunctionalInterface
  public interface Trial {
    /// Runs the operation, and returns the nanoseconds of the part that counts.
    long run() throws Exception;
  }

  private Latencies() {}

  /// Warms up, and then measures for as long as all slots of one side of a [Comparison] take.
  public static Histogram of(BenchOptions options, Trial trial) throws Exception {
    during(options.warmUp(), trial);
    return during(options.measuredTime(), trial);
  }

  /// Repeats the trial for about this long, and at least once.
  public static Histogram during(Duration time, Trial trial) throws Exception {
    Histogram nanos = new Histogram(3);
    long end = System.nanoTime() + time.toNanos();
    do {
      nanos.recordValue(trial.run());
    } while (System.nanoTime() - end < 0);
    return nanos;
  }

  /// A trial that times the whole operation. The result includes one reading of the clock.
  public static Trial timing(Runnable operation) {
    return () -> {
      long start = System.nanoTime();
      operation.run();
      return System.nanoTime() - start;
    };
  }
}
