package dengine.bench.embedded;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.WatchOptions;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.cluster.BenchCluster.Durability;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Latencies;
import dengine.bench.measure.Payload;
import dengine.bench.measure.Report;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/// The time from calling `put` until the last watch of that key has its event.
///
/// An application cannot see when a write is applied, so the time includes the write. The node
/// waits for no sync, which would hide the rest.
final class WatchLatency {

  /// Lets the engine's threads go idle between writes, so that the time includes waking them.
  private static final Duration PAUSE = Duration.ofMillis(1);

  private static final Bytes KEY = Bytes.of("/watched");

  private final Client client;
  private final int watches;
  private final AtomicInteger outstanding = new AtomicInteger();
  private final BlockingQueue<Long> lastEventNanos = new LinkedBlockingQueue<>(1);

  private WatchLatency(Client client, int watches) {
    this.client = client;
    this.watches = watches;
  }

  static void run(BenchOptions options, Report report) throws Exception {
    try (BenchCluster node = BenchCluster.single(options, Durability.PAGE_CACHE)) {
      for (int watches : new int[] {1, 1000, 10_000}) {
        new WatchLatency(node.client(), watches).measure(options, report);
      }
    }
  }

  private void measure(BenchOptions options, Report report) throws Exception {
    try (var _ =
        new OpenWatches(watches, _ -> client.watch(KEY, WatchOptions.DEFAULT), _ -> onChange())) {
      Latencies.during(options.warmUp(), this::putAndAwaitEvents);
      report.add(
          "put until the last event, page cache, watches of the key: " + watches,
          Latencies.during(
              options.measuredTime(),
              () -> {
                LockSupport.parkNanos(PAUSE.toNanos());
                return putAndAwaitEvents();
              }));
    }
  }

  private long putAndAwaitEvents() throws InterruptedException, TimeoutException {
    outstanding.set(watches);
    long start = System.nanoTime();
    client.put(KEY, Payload.VALUE);
    Long end = lastEventNanos.poll(BenchCluster.PATIENCE.toNanos(), NANOSECONDS);
    if (end == null) {
      throw new TimeoutException(outstanding.get() + " watches did not get their event");
    }
    return end - start;
  }

  private void onChange() {
    if (outstanding.decrementAndGet() == 0) {
      lastEventNanos.add(System.nanoTime());
    }
  }
}
