package dengine.bench.measure;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/// Measures several sides in turn, A B C A B C …, so that other work on the machine affects all of
/// them alike.
public final class Comparison {

  /// The load of one side.
  @FunctionalInterface
  public interface Load {
    /// Runs for about this long.
    Sample run(Duration time) throws Exception;
  }

  private record Side(Load load, List<Sample> samples) {}

  private final Map<String, Side> sides = new LinkedHashMap<>();

  /// Adds a side. Sides take their turns in the order in which they were added.
  public Comparison add(String side, Load load) {
    sides.put(side, new Side(load, new ArrayList<>()));
    return this;
  }

  /// Warms up each side and measures it as the options say.
  public Comparison run(BenchOptions options) throws Exception {
    return run(options.warmUp(), options.slots(), options.slot());
  }

  /// Warms up each side, then gives each this many slots.
  public Comparison run(Duration warmUp, int slots, Duration slot) throws Exception {
    for (Side side : sides.values()) {
      side.load.run(warmUp);
    }
    for (int round = 0; round < slots; round++) {
      for (Side side : sides.values()) {
        side.samples.add(side.load.run(slot));
      }
    }
    return this;
  }

  /// The names of the sides, in order.
  public List<String> sides() {
    return List.copyOf(sides.keySet());
  }

  /// The samples of a side, one for each slot.
  public List<Sample> samples(String side) {
    Side found = sides.get(side);
    if (found == null) {
      throw new IllegalArgumentException("no side " + side + " among " + sides.keySet());
    }
    return List.copyOf(found.samples);
  }

  /// The ratio of two sides' throughput: the median of the ratios within each round.
  public double ratio(String side, String reference) {
    List<Sample> above = samples(side);
    List<Sample> below = samples(reference);
    return median(
        IntStream.range(0, above.size())
            .mapToDouble(round -> above.get(round).perSecond() / below.get(round).perSecond())
            .toArray());
  }

  /// The median of one figure over the slots of a side.
  public double median(String side, ToDoubleFunction<Sample> figure) {
    return median(samples(side).stream().mapToDouble(figure).toArray());
  }

  /// The median of one or more values.
  public static double median(double[] values) {
    double[] sorted = values.clone();
    Arrays.sort(sorted);
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }
}
