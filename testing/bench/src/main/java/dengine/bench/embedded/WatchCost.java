package dengine.bench.embedded;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.Watch;
import dengine.api.WatchOptions;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.cluster.BenchCluster.Durability;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Report;
import dengine.bench.measure.StoreLoads;
import dengine.kv.watch.WatchLimits;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.util.function.IntFunction;

/// What watches cost: the throughput of writers with and without them, and the heap per watch.
final class WatchCost {

  private static final int WRITERS = 100;
  private static final int IDLE_WATCHES = 10_000;

  /// The default buffer holds a few milliseconds of this load, so a short stall would end a watch.
  private static final WatchLimits LIMITS = WatchLimits.DEFAULT.withBuffer(65_536, 32L << 20);

  private WatchCost() {}

  static void run(BenchOptions options, Report report) throws Exception {
    try (BenchCluster node =
        BenchCluster.single(options, Durability.DISK, config -> config.withWatch(LIMITS))) {
      Client client = node.client();
      IntFunction<Watch> idle = i -> client.watch("/idle/" + i);
      report.add("heap per idle watch", heapPerWatch(idle), "B");

      StoreLoads loads = new StoreLoads(client, options.keys());
      loads.fill();
      Comparison.Load puts = node.timedLoad(loads.blockingPuts(WRITERS));
      Bytes all = Bytes.EMPTY;
      WatchOptions previous = WatchOptions.DEFAULT.withPreviousValues();
      report.add(
          "durable puts on 1 node, " + WRITERS + " blocking",
          new Comparison()
              .add("no watch", puts)
              .add(IDLE_WATCHES + " watches of other keys", watched(puts, IDLE_WATCHES, idle))
              .add(
                  "1 watch of all keys",
                  watched(puts, 1, _ -> client.watchPrefix(all, WatchOptions.DEFAULT)))
              .add(
                  "1 watch of all keys, previous values",
                  watched(puts, 1, _ -> client.watchPrefix(all, previous)))
              // The same load as the first side: its ratio shows the noise in the others.
              .add("no watch, again", puts)
              .run(options));
    }
  }

  /// The watches are open only during the slots of their side.
  private static Comparison.Load watched(Comparison.Load load, int count, IntFunction<Watch> open) {
    return time -> {
      try (var _ = new OpenWatches(count, open, () -> {})) {
        return load.run(time);
      }
    };
  }

  private static double heapPerWatch(IntFunction<Watch> open) {
    long before = liveBytes();
    try (var _ = new OpenWatches(IDLE_WATCHES, open, () -> {})) {
      return (double) (liveBytes() - before) / IDLE_WATCHES;
    }
  }

  private static long liveBytes() {
    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
    memory.gc();
    return memory.getHeapMemoryUsage().getUsed();
  }
}
