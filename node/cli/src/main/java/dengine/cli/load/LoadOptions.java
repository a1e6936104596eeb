package dengine.cli.load;

import static dengine.api.spi.Arguments.require;

import dengine.api.ReadPolicy;
import java.time.Duration;

/// The options of a benchmark run. Keys have 8 bytes, starting at `b0000000`; values are 256 random
/// bytes.
///
/// @param operations reads, writes or both
/// @param callers concurrent callers with one request at a time each, 1 to 10000
/// @param keys the number of different keys, 1 to 10 million
/// @param warmUp how long to run before the measurement
/// @param duration how long to measure, up to 10 minutes
/// @param policy the consistency of reads
/// @param seed the seed for choosing keys and values
public record LoadOptions(
    Operations operations,
    int callers,
    int keys,
    Duration warmUp,
    Duration duration,
    ReadPolicy policy,
    long seed) {

  /// Bytes of each value.
  public static final int VALUE_BYTES = 256;

  private static final int MAX_CALLERS = 10_000;
  private static final int MAX_KEYS = 10_000_000;
  private static final Duration LONGEST = Duration.ofMinutes(10);

  /// The operations of the callers.
  public enum Operations {
    PUT,
    GET,
    /// Puts and gets in equal numbers.
    MIXED
  }

  public LoadOptions {
    require(callers >= 1 && callers <= MAX_CALLERS, "clients", callers, "1 to " + MAX_CALLERS);
    require(keys >= 1 && keys <= MAX_KEYS, "keys", keys, "1 to " + MAX_KEYS);
    require(
        duration.isPositive() && duration.compareTo(LONGEST) <= 0,
        "seconds",
        duration.toSeconds(),
        "1 to " + LONGEST.toSeconds());
    require(
        !warmUp.isNegative() && warmUp.compareTo(LONGEST) <= 0,
        "warm-up",
        warmUp.toSeconds(),
        "0 to " + LONGEST.toSeconds());
  }

  boolean reads() {
    return operations != Operations.PUT;
  }
}
