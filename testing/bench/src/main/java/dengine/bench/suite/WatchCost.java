package dengine.bench.suite;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.cluster.ChildProcess;
import dengine.bench.cluster.ServerMain;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.ClosedLoop;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.PacedWrites;
import dengine.bench.measure.Payload;
import dengine.bench.measure.PutBatch;
import dengine.bench.measure.Report;
import dengine.bench.measure.Side;
import dengine.client.GrpcClient;
import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import dengine.kv.KvStore;
import dengine.kv.watch.WatchLimits;
import dengine.kv.watch.Watched;
import dengine.kv.watch.Watches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SynchronizedHistogram;

/// P23: throughput of writes with 10,000 watchers, compared with none, and how late watchers get
/// events.
public final class WatchCost {

  private static final int WATCHERS = 10_000;
  private static final int IN_FLIGHT = 1000;
  private static final int ROUNDS = 30;
  private static final Bytes ONE = Bytes.of("/watched");
  private static final Bytes ALL = Bytes.of("/told-to-all");

  private WatchCost() {}

  public static void run(BenchOptions options, Report report) throws Exception {
    throughput(options, report);
    latencyOfBareStore(options, report);
    try (BenchCluster node = BenchCluster.single(options, BenchCluster.Durability.PAGE_CACHE)) {
      latencies("embedded", node.client().async(), options, report);
    }
    Path dir = Files.createTempDirectory(options.dir(), "bench");
    String address = BenchCluster.freeAddresses(1);
    try (ChildProcess _ =
            ServerMain.start(address, dir, BenchCluster.Durability.PAGE_CACHE, options.election());
        GrpcClient client = GrpcClient.connect(address)) {
      latencies("over gRPC", client.async(), options, report);
    } finally {
      BenchCluster.delete(dir);
    }
  }

  private static void throughput(BenchOptions options, Report report) throws Exception {
    Bytes[] keys = Payload.keys(2 * WATCHERS);
    LongAdder events = new LongAdder();
    try (BenchCluster nobody = BenchCluster.single(options, BenchCluster.Durability.PAGE_CACHE);
        BenchCluster others = BenchCluster.single(options, BenchCluster.Durability.PAGE_CACHE);
        BenchCluster durable = BenchCluster.single(options, BenchCluster.Durability.DISK);
        BenchCluster each = BenchCluster.single(options, BenchCluster.Durability.DISK)) {
      long before = usedBytes();
      List<Watch> watches = new ArrayList<>();
      for (int i = 0; i < WATCHERS; i++) {
        watches.add(watch(others, keys[WATCHERS + i], events));
      }
      double perWatcher = (usedBytes() - before) / (double) WATCHERS;
      for (int i = 0; i < WATCHERS; i++) {
        watches.add(watch(each, keys[i], events));
      }
      Comparison comparison =
          Comparison.measure(
              options,
              new Side("page cache, nobody watches", puts(nobody, keys)),
              new Side("page cache, 10,000 watch other keys", puts(others, keys)),
              new Side("durable, nobody watches", puts(durable, keys)),
              new Side("durable, 10,000 watch, one is told of each", puts(each, keys)));
      goal(report, comparison, "page cache, 10,000 watch other keys", "page cache, nobody watches");
      goal(
          report,
          comparison,
          "durable, 10,000 watch, one is told of each",
          "durable, nobody watches");
      report.absolute("watch, puts, 1000 in flight", comparison);
      report.absolute("watch, bytes per idle watcher", "%.0f".formatted(perWatcher));
      report.absolute("watch, events told meanwhile", Long.toString(events.sum()));
      report.absolute(
          "watch, watches that were too slow",
          Long.toString(each.leader().watchActivity().overflows()));
      watches.forEach(Watch::close);
    }
  }

  private static void goal(Report report, Comparison comparison, String side, String reference) {
    report.atLeast(
        "P23: puts, 1000 in flight, " + side + " vs none",
        comparison,
        side,
        reference,
        0.9,
        "not measured");
  }

  private static Watch watch(BenchCluster node, Bytes key, LongAdder events) throws Exception {
    Watch watch = node.client().async().watch(key, WatchOptions.DEFAULT).get();
    watch.listen(_ -> events.increment());
    return watch;
  }

  private static Side.Load puts(BenchCluster node, Bytes[] keys) {
    AsyncClient client = node.client().async();
    return ClosedLoop.futures(IN_FLIGHT, WATCHERS, key -> client.put(keys[key], Payload.VALUE));
  }

  private static long usedBytes() {
    Runtime runtime = Runtime.getRuntime();
    for (int i = 0; i < 3; i++) {
      System.gc();
    }
    return runtime.totalMemory() - runtime.freeMemory();
  }

  /// From just before a batch is applied to a bare store until the listener gets its event.
  private static void latencyOfBareStore(BenchOptions options, Report report) throws Exception {
    KvStore store = new KvStore();
    Histogram latencies = new SynchronizedHistogram(3);
    try (Watches watches =
        new Watches(
            "watch", WatchLimits.DEFAULT, 0, Clock.SYSTEM, Execution.THREADS, new Random())) {
      store.tell(watches.recorder());
      Bytes[] keys = Payload.keys(1);
      AtomicLong began = new AtomicLong();
      watches
          .watch(Watched.key(keys[0]), WatchOptions.DEFAULT)
          .join()
          .listen(_ -> latencies.recordValue(System.nanoTime() - began.get()));
      PacedWrites writes =
          new PacedWrites(
              (_, done) -> {
                began.set(System.nanoTime());
                store.apply(new PutBatch(keys, store.revision(), 0, 1));
                done.run();
              });
      writes.run(options.warmUp());
      latencies.reset();
      writes.run(options.slot().multipliedBy(options.slots()));
    }
    reportLatencies(report, "from apply to listener, bare store", latencies);
  }

  private static void latencies(
      String where, AsyncClient client, BenchOptions options, Report report) throws Exception {
    awaitLeader(client);
    Histogram answers = new SynchronizedHistogram(3);
    Histogram events = new SynchronizedHistogram(3);
    Watch watch = client.watch(ONE, WatchOptions.DEFAULT).get();
    watch.listen(
        event -> {
          if (event instanceof WatchEvent.Put(_, _, Bytes value, _)) {
            events.recordValue(System.nanoTime() - ByteBuffer.wrap(value.toByteArray()).getLong());
          }
        });
    PacedWrites writes =
        new PacedWrites(
            (_, done) -> {
              long start = System.nanoTime();
              Bytes value = Bytes.of(ByteBuffer.allocate(Long.BYTES).putLong(start).array());
              CompletableFuture<?> _ =
                  client
                      .put(ONE, value)
                      .thenAccept(_ -> answers.recordValue(System.nanoTime() - start))
                      .whenComplete((_, _) -> done.run());
            });
    writes.run(options.warmUp());
    answers.reset();
    events.reset();
    writes.run(options.slot().multipliedBy(options.slots()));
    TimeUnit.SECONDS.sleep(1);
    watch.close();
    reportLatencies(report, "from put to answer, " + where, answers);
    reportLatencies(report, "from put to listener, " + where, events);
    fanOut(where, client, report);
  }

  private static void awaitLeader(AsyncClient client) throws Exception {
    client.put(ONE, Payload.VALUE).get(30, TimeUnit.SECONDS);
  }

  private static void fanOut(String where, AsyncClient client, Report report) throws Exception {
    Fan fan = new Fan();
    List<CompletableFuture<Watch>> begun = new ArrayList<>();
    for (int i = 0; i < WATCHERS; i++) {
      begun.add(client.watch(ALL, WatchOptions.DEFAULT));
    }
    for (CompletableFuture<Watch> each : begun) {
      each.get(30, TimeUnit.SECONDS)
          .listen(
              event -> {
                if (event instanceof WatchEvent.Put) {
                  fan.left.countDown();
                }
              });
    }
    Histogram latencies = new Histogram(3);
    for (int i = -ROUNDS; i < ROUNDS; i++) {
      CountDownLatch all = new CountDownLatch(WATCHERS);
      fan.left = all;
      long start = System.nanoTime();
      client.put(ALL, Payload.VALUE).get();
      if (!all.await(30, TimeUnit.SECONDS)) {
        throw new IOException(all.getCount() + " watchers got no event");
      }
      if (i >= 0) {
        latencies.recordValue(System.nanoTime() - start);
      }
    }
    report.absolute(
        "watch, from one put until 10,000 are told, " + where,
        "%.1f ms, longest %.1f ms"
            .formatted(latencies.getValueAtPercentile(50) / 1e6, latencies.getMaxValue() / 1e6));
    begun.forEach(each -> each.join().close());
  }

  private static final class Fan {
    volatile CountDownLatch left = new CountDownLatch(0);
  }

  private static void reportLatencies(Report report, String what, Histogram nanos) {
    report.absolute(
        "watch, " + what,
        "p50 %.0f us, p99 %.0f us, %d of them"
            .formatted(
                nanos.getValueAtPercentile(50) / 1e3,
                nanos.getValueAtPercentile(99) / 1e3,
                nanos.getTotalCount()));
  }
}
