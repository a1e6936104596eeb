package dengine.embedded;

import dengine.engine.latency.LatencyBuckets;
import dengine.engine.latency.StageTimer;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Registers meters that read one part of a node. A registry lives as long as its process, so it
/// must not hold the node: an unclosed node would never be reported, nor a closed one collected.
/// Micrometer refers to the node weakly; the functions given here must not capture it either, nor
/// this record.
record Meters<T>(
    MeterRegistry registry, EmbeddedNode node, Function<EmbeddedNode, T> source, Tags tags) {

  static final String BYTES = "bytes";

  /// Starts the meters of a node, and removes those of an earlier node with its id. A registry
  /// returns the existing meter for a known name and tags, which would keep reading that node.
  static Meters<EmbeddedNode> replacing(MeterRegistry registry, EmbeddedNode node) {
    String nodeId = String.valueOf(node.nodeId());
    for (Meter meter : registry.getMeters()) {
      Meter.Id id = meter.getId();
      if (id.getName().startsWith("dengine.") && nodeId.equals(id.getTag("node"))) {
        registry.remove(meter);
      }
    }
    return new Meters<>(registry, node, n -> n, Tags.of("node", nodeId));
  }

  <P> Meters<P> of(Function<T, P> part) {
    return new Meters<>(registry, node, source.andThen(part), tags);
  }

  Meters<T> tagged(String key, String value) {
    return new Meters<>(registry, node, source, tags.and(key, value));
  }

  /// A number that rises and falls.
  void gauge(String name, String description, ToDoubleFunction<T> value) {
    gauge(name, null, description, value);
  }

  void gauge(String name, @Nullable String unit, String description, ToDoubleFunction<T> value) {
    Gauge.builder(name, node, ifOpen(reading(source, value)))
        .tags(tags)
        .baseUnit(unit)
        .description(description)
        .register(registry);
  }

  /// Gauges that come and go: one for each entry that `values` returns.
  ///
  /// @return registers the gauges of the current entries, and removes the others
  Runnable gauges(String name, String description, Function<T, Map<Tags, Number>> values) {
    MultiGauge gauges =
        MultiGauge.builder(name).tags(tags).description(description).register(registry);
    // Unlike other meters, a MultiGauge holds the objects of its rows strongly.
    WeakReference<EmbeddedNode> weak = new WeakReference<>(node);
    Function<EmbeddedNode, Map<Tags, Number>> read = source.andThen(values);
    Supplier<Map<Tags, Number>> now =
        () -> Optional.ofNullable(weak.get()).map(read).orElse(Map.of());
    return () -> {
      List<MultiGauge.Row<?>> rows = new ArrayList<>();
      for (Tags row : now.get().keySet()) {
        rows.add(MultiGauge.Row.of(row, () -> now.get().getOrDefault(row, Double.NaN)));
      }
      gauges.register(rows);
    };
  }

  /// A number that only rises.
  void counter(String name, String description, ToDoubleFunction<T> value) {
    counter(name, null, description, value);
  }

  void counter(String name, @Nullable String unit, String description, ToDoubleFunction<T> value) {
    FunctionCounter.builder(name, node, reading(source, value))
        .tags(tags)
        .baseUnit(unit)
        .description(description)
        .register(registry);
  }

  /// How often something was done, and how many nanoseconds it took in all.
  void timer(
      String name,
      String description,
      ToLongFunction<EmbeddedNode> count,
      ToDoubleFunction<EmbeddedNode> nanos) {
    FunctionTimer.builder(name, node, count, nanos, TimeUnit.NANOSECONDS)
        .tags(tags)
        .description(description)
        .register(registry);
  }

  /// The distribution of a stage's durations from now on.
  void histogram(String name, String description, StageTimer stage) {
    Timer timer = histogram(name, description);
    stage.listen(nanos -> timer.record(nanos, TimeUnit.NANOSECONDS));
  }

  /// A distribution of the durations that the caller records.
  Timer histogram(String name, String description) {
    return Timer.builder(name)
        .tags(tags)
        .description(description)
        .serviceLevelObjectives(LatencyBuckets.bounds())
        .register(registry);
  }

  private static <T> ToDoubleFunction<EmbeddedNode> reading(
      Function<EmbeddedNode, T> source, ToDoubleFunction<T> value) {
    return node -> value.applyAsDouble(source.apply(node));
  }

  /// A closed state machine on disk cannot be read, and the registry may outlive it.
  private static ToDoubleFunction<EmbeddedNode> ifOpen(ToDoubleFunction<EmbeddedNode> value) {
    return node -> {
      try {
        return value.applyAsDouble(node);
      } catch (IllegalStateException closed) {
        return Double.NaN;
      }
    };
  }
}
