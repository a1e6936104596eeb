package dengine.cli.load;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/// The measurements of a benchmark run.
///
/// @param succeeded the number of successful operations
/// @param failed the number of failed operations by type of error
/// @param elapsed the duration of the measurement
/// @param latencies latencies of the successful operations: `p50`, `p90`, `p99`, `p99.9` and `max`,
///     in this order
public record LoadResult(
    long succeeded, Map<String, Long> failed, Duration elapsed, Map<String, Duration> latencies) {

  public LoadResult {
    failed = new TreeMap<>(failed);
  }

  /// Successful operations per second.
  public double perSecond() {
    return succeeded / (elapsed.toNanos() / 1e9);
  }
}
