package dengine.bench.embedded;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.cluster.BenchCluster.Durability;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Report;
import dengine.bench.measure.Sample;
import dengine.bench.measure.StoreLoads;
import dengine.kv.watch.WatchLimits;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/// What watches cost: the throughput of writers with and without them, and the heap per watch.
final class WatchCost {

  private static final int WRITERS = 100;
  private static final int IDLE_WATCHES = 10_000;
  private static final Bytes LAST_KEY = Bytes.of("/last");

  /// The default buffer holds a few milliseconds of this load, so a short stall would end a watch.
  private static final WatchLimits LIMITS = WatchLimits.DEFAULT.withBuffer(65_536, 32L << 20);

  private WatchCost() {}

  static void run(BenchOptions options, Report report) throws Exception {
    // A node keeps capturing previous values for a while after such a watch has closed, so the
    // sides without watches run on another node.
    try (BenchCluster node = start(options);
        BenchCluster second = start(options)) {
      Client client = node.client();
      IntFunction<Watch> idle = i -> client.watch("/idle/" + i);
      report.add("heap per idle watch", heapPerWatch(idle), "B");

      Comparison.Load puts = puts(node, options);
      Comparison.Load secondPuts = puts(second, options);
      WatchOptions previous = WatchOptions.DEFAULT.withPreviousValues();
      report.add(
          "durable puts on 1 node, " + WRITERS + " blocking",
          new Comparison()
              .add("no watch", puts)
              .add(IDLE_WATCHES + " watches of other keys", withIdleWatches(puts, idle))
              .add("1 watch of all keys", delivered(puts, client, WatchOptions.DEFAULT))
              .add(
                  "1 watch of all keys, previous values",
                  delivered(secondPuts, second.client(), previous))
              // The same load as the first side: its ratio shows the noise in the others.
              .add("no watch, again", puts)
              .run(options));
    }
  }

  private static BenchCluster start(BenchOptions options) throws Exception {
    return BenchCluster.single(options, Durability.DISK, config -> config.withWatch(LIMITS));
  }

  private static Comparison.Load puts(BenchCluster node, BenchOptions options) throws Exception {
    StoreLoads loads = new StoreLoads(node.client(), options.keys());
    loads.fill();
    return node.timedLoad(loads.blockingPuts(WRITERS));
  }

  /// The watches are open only during the slots of their side.
  private static Comparison.Load withIdleWatches(Comparison.Load load, IntFunction<Watch> open) {
    return time -> {
      try (var _ = new OpenWatches(IDLE_WATCHES, open, _ -> {})) {
        return load.run(time);
      }
    };
  }

  /// The slot lasts until a watch of all keys has delivered every put.
  private static Comparison.Load delivered(Comparison.Load load, Client client, WatchOptions how) {
    return time -> {
      CompletableFuture<Long> caughtUp = new CompletableFuture<>();
      Consumer<WatchEvent.Change> listener =
          change -> {
            if (change.key().equals(LAST_KEY)) {
              caughtUp.complete(System.nanoTime());
            }
          };
      try (var _ = new OpenWatches(1, _ -> client.watchPrefix(Bytes.EMPTY, how), listener)) {
        long start = System.nanoTime();
        Sample sample = load.run(time);
        long loaded = System.nanoTime();
        client.put(LAST_KEY, Bytes.EMPTY);
        long end = caughtUp.get(BenchCluster.PATIENCE.toNanos(), TimeUnit.NANOSECONDS);
        double perSecond = sample.perSecond() * (loaded - start) / (end - start);
        return new Sample(perSecond, sample.failed(), sample.cpuMicros(), sample.p99Millis());
      }
    };
  }

  private static double heapPerWatch(IntFunction<Watch> open) {
    long before = liveBytes();
    try (var _ = new OpenWatches(IDLE_WATCHES, open, _ -> {})) {
      return (double) (liveBytes() - before) / IDLE_WATCHES;
    }
  }

  private static long liveBytes() {
    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
    memory.gc();
    return memory.getHeapMemoryUsage().getUsed();
  }
}
