package dengine.bench.measure;

import java.time.Duration;
import java.util.function.Supplier;

/// One side of a comparison.
///
/// @param name what the report calls it
/// @param load what is measured
/// @param helpers processor time used by other processes that do part of its work
public record Side(String name, Load load, Supplier<Duration> helpers) {

  public Side(String name, Load load) {
    this(name, load, () -> Duration.ZERO);
  }

  /// Work that can be run for a while.
  @FunctionalInterface
  public interface Load {

    /// Runs for about this long.
    ///
    /// @return operations per second
    double run(Duration time) throws Exception;
  }
}
