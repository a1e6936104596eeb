package dengine.bench.measure;

import dengine.fixtures.load.ClosedLoop;
import java.time.Duration;
import java.util.function.Supplier;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/// The measurements of one side of a comparison in one time slot. A figure that was not measured is
/// NaN.
///
/// @param perSecond successful operations per second
/// @param failed operations that failed
/// @param cpuMicros CPU time per successful operation
/// @param p99Millis the 99th percentile of the latencies
public record Sample(double perSecond, long failed, double cpuMicros, double p99Millis) {

  /// A sample without CPU time and latency.
  public Sample(double perSecond, long failed) {
    this(perSecond, failed, Double.NaN, Double.NaN);
  }

  /// Measures throughput and CPU time. Timing each operation would slow down the fastest loads.
  ///
  /// @param cpuTime the total so far of the processes that count
  public static Sample of(ClosedLoop loop, Duration time, Supplier<Duration> cpuTime)
      throws InterruptedException {
    Duration before = cpuTime.get();
    ClosedLoop.Totals totals = loop.run(time);
    double cpuMicros = cpuTime.get().minus(before).toNanos() / 1e3 / totals.succeeded();
    if (totals.failed() > 0) {
      System.out.printf(
          "    %d operations failed, the last with %s%n", totals.failed(), totals.lastFailure());
    }
    return new Sample(totals.perSecond(), totals.failed(), cpuMicros, Double.NaN);
  }

  /// Like [#of], and also measures latency.
  public static Sample timed(ClosedLoop loop, Duration time, Supplier<Duration> cpuTime)
      throws InterruptedException {
    Histogram nanos = new ConcurrentHistogram(3);
    Sample sample = of(loop.withLatencies(nanos::recordValue), time, cpuTime);
    double p99Millis = nanos.getValueAtPercentile(99) / 1e6;
    return new Sample(sample.perSecond, sample.failed, sample.cpuMicros, p99Millis);
  }
}
