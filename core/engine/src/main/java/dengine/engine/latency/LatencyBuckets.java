package dengine.engine.latency;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.stream.LongStream;

/// The buckets that all latency histograms share, so that their percentiles are comparable.
public final class LatencyBuckets {
  private LatencyBuckets() {}

  /// The upper bounds, from 100 µs to 10 s. They include the thresholds of the shipped alerts.
  public static Duration[] bounds() {
    return LongStream.iterate(100, micros -> micros * 10)
        .flatMap(micros -> LongStream.of(micros, micros * 5 / 2, micros * 5))
        .limit(16)
        .mapToObj(micros -> Duration.of(micros, ChronoUnit.MICROS))
        .toArray(Duration[]::new);
  }
}
