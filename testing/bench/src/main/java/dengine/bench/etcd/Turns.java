package dengine.bench.etcd;

import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.ClosedLoop;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Report;
import dengine.bench.measure.Side;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/// Gives both clusters the same load in turn, and prints a row of a table for each load.
record Turns(BenchOptions options, ServerCluster ours, ServerCluster etcd) {

  static final String HEADING =
      """
      | d-engine / etcd | per second | ratio | p99, ms | servers' processor time, us each |
      |---|---|---|---|---|\
      """;

  List<ServerCluster> both() {
    return List.of(ours, etcd);
  }

  /// Measures calls, of which each caller has one under way.
  ///
  /// @param calls for a cluster, the call of a random number below [EtcdCalls#KEYS]
  void async(
      String name, int callers, Function<ServerCluster, IntFunction<CompletableFuture<?>>> calls)
      throws Exception {
    measure(
        name,
        (cluster, nanos) -> {
          IntFunction<CompletableFuture<?>> call = calls.apply(cluster);
          return ClosedLoop.futures(
              callers,
              EtcdCalls.KEYS,
              key -> {
                long start = System.nanoTime();
                return call.apply(key).thenRun(() -> nanos.recordValue(System.nanoTime() - start));
              });
        });
  }

  /// Measures the operations of one caller that blocks.
  void blocking(String name, ClosedLoop.Blocking atOurs, ClosedLoop.Blocking atEtcd)
      throws Exception {
    measure(
        name,
        (cluster, nanos) ->
            ClosedLoop.platform(
                1,
                EtcdCalls.KEYS,
                key -> {
                  long start = System.nanoTime();
                  (cluster == ours ? atOurs : atEtcd).call(key);
                  nanos.recordValue(System.nanoTime() - start);
                }));
  }

  @FunctionalInterface
  private interface TimedLoad {
    Side.Load on(ServerCluster cluster, Histogram nanos);
  }

  private record Slot(double rate, double p99Millis, double serverMicros) {}

  private void measure(String name, TimedLoad load) throws Exception {
    for (ServerCluster cluster : both()) {
      run(load, cluster, options.warmUp());
    }
    Slot[] our = new Slot[options.slots()];
    Slot[] their = new Slot[options.slots()];
    for (int i = 0; i < options.slots(); i++) {
      our[i] = run(load, ours, options.slot());
      their[i] = run(load, etcd, options.slot());
    }
    System.out.printf(
        Locale.ROOT,
        "| %s | %s / %s | %.2f | %.1f / %.1f | %.0f / %.0f |%n",
        name,
        Report.rate(median(i -> our[i].rate)),
        Report.rate(median(i -> their[i].rate)),
        median(i -> our[i].rate / their[i].rate),
        median(i -> our[i].p99Millis),
        median(i -> their[i].p99Millis),
        median(i -> our[i].serverMicros),
        median(i -> their[i].serverMicros));
  }

  /// Counts until the last call has ended: some calls take a good part of a slot.
  private Slot run(TimedLoad load, ServerCluster cluster, Duration time) throws Exception {
    awaitIdle(cluster == ours ? etcd : ours);
    Histogram nanos = new ConcurrentHistogram(3);
    Side.Load prepared = load.on(cluster, nanos);
    Duration before = cluster.processorTime();
    long start = System.nanoTime();
    prepared.run(time);
    return new Slot(
        nanos.getTotalCount() * 1e9 / (System.nanoTime() - start),
        nanos.getValueAtPercentile(99) / 1e6,
        cluster.processorTime().minus(before).toNanos() / 1e3 / nanos.getTotalCount());
  }

  /// Compilers, collectors and followers work on after a turn, and would slow the other side down.
  private static void awaitIdle(ServerCluster other) throws InterruptedException {
    for (int tries = 0; tries < 50; tries++) {
      Duration before = other.processorTime();
      TimeUnit.MILLISECONDS.sleep(100);
      if (other.processorTime().minus(before).toMillis() <= 20) {
        return;
      }
    }
    System.out.println("    " + other.name() + " is still busy in the other side's turn");
  }

  private double median(IntToDoubleFunction ofSlot) {
    return Comparison.median(IntStream.range(0, options.slots()).mapToDouble(ofSlot).toArray());
  }
}
