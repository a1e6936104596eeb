package dengine.bench.suite;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.EngineWrites;
import dengine.bench.measure.PacedWrites;
import dengine.bench.measure.Payload;
import dengine.bench.measure.PutBatch;
import dengine.bench.measure.Report;
import dengine.kv.KeyValueStore;
import dengine.kv.KvStore;
import dengine.rocksdb.RocksOptions;
import dengine.rocksdb.RocksStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/// P22: latency of writes while a million keys expire within a minute, some 17 each millisecond,
/// compared with before: durable writes through an engine, and batches applied to a bare store.
/// Both are open-loop. It also measures writes while all these keys expire at once.
public final class ExpiryCost {

  private static final int KEYS = 1_000_000;
  private static final int FILLED_AT_ONCE = 500;

  /// Until the disk is idle again after a million writes.
  private static final Duration SETTLING = Duration.ofSeconds(15);

  /// The time to write a million keys, before the first one expires.
  private static final Duration FILLING = Duration.ofSeconds(30);

  private static final Duration AFTERMATH = Duration.ofSeconds(3);
  private static final Duration WITHIN = Duration.ofMinutes(1);

  private ExpiryCost() {}

  public static void run(BenchOptions options, Report report) throws Exception {
    try (BenchCluster node = BenchCluster.single(options, BenchCluster.Durability.DISK)) {
      throughEngine(node, options, report);
    }
    measure("in memory", new KvStore(), options, report);
    Path dir = Files.createTempDirectory(options.dir(), "expiry");
    try (RocksStore rocks = RocksStore.open(RocksOptions.of(dir.resolve("rocks")))) {
      measure("on RocksDB", rocks, options, report);
    } finally {
      BenchCluster.delete(dir);
    }
  }

  private static void throughEngine(BenchCluster node, BenchOptions options, Report report)
      throws Exception {
    Bytes[] all = Payload.keys(2 * KEYS);
    Bytes[] lasting = Arrays.copyOfRange(all, 0, KEYS);
    EngineWrites writes = new EngineWrites(node.client().async());
    writes.fill(lasting);
    PacedWrites before = writes.paced(lasting);
    before.run(SETTLING);
    before.forget();
    before.run(options.slot().multipliedBy(options.slots()));
    PacedWrites spread = writesWhileExpiring(WITHIN, node, writes, all);
    PacedWrites atOnce = writesWhileExpiring(Duration.ofMillis(1), node, writes, all);
    report.atMost(
        "P22: p99 of durable writes while 1 M keys expire within a minute vs before",
        spread.micros(99) / before.micros(99),
        "",
        1.5,
        "not measured",
        "%.0f / %.0f us".formatted(spread.micros(99), before.micros(99)));
    absolute(report, "latest durable write before", before.micros(100) / 1e3, "ms");
    absolute(report, "latest durable write meanwhile", spread.micros(100) / 1e3, "ms");
    absolute(
        report, "latest durable write when all expire at once", atOnce.micros(100) / 1e3, "ms");
  }

  /// Writes a million keys that expire one after the other within some time.
  ///
  /// @return the open-loop writes of that time and of the seconds after it
  private static PacedWrites writesWhileExpiring(
      Duration time, BenchCluster node, EngineWrites writes, Bytes[] all) throws Exception {
    AsyncClient client = node.client().async();
    long first = System.nanoTime() + FILLING.toNanos();
    writes.fill(
        KEYS,
        number -> {
          long due = first + (long) ((double) time.toNanos() * number / KEYS);
          Duration ttl = Duration.ofNanos(due - System.nanoTime());
          return client.put(all[KEYS + number], Payload.VALUE, ttl);
        });
    if (System.nanoTime() - first >= 0) {
      throw new IllegalStateException("the first keys expired before the last were written");
    }
    TimeUnit.NANOSECONDS.sleep(first - System.nanoTime());
    PacedWrites during = writes.paced(Arrays.copyOfRange(all, 0, KEYS));
    during.run(time);
    during.run(AFTERMATH);
    writes.requireNoFailure();
    if (client.get(all[2 * KEYS - 1]).get().isPresent()) {
      throw new IllegalStateException("the last key has not expired");
    }
    return during;
  }

  private static void measure(
      String where, KeyValueStore store, BenchOptions options, Report report) {
    long start = System.nanoTime();
    Bytes[] all = Payload.keys(2 * KEYS);
    Bytes[] lasting = Arrays.copyOfRange(all, 0, KEYS);
    Bytes[] expiring = Arrays.copyOfRange(all, KEYS, 2 * KEYS);
    fill(store, lasting, 0, 0);
    PacedWrites before = PacedWrites.applied(store, lasting, () -> millis(start));
    before.run(options.warmUp());
    before.forget();
    before.run(options.slot().multipliedBy(options.slots()));
    long filling = System.nanoTime();
    long now = millis(start);
    // The first ones do not expire before the last are written.
    fill(store, expiring, now, WITHIN.toMillis());
    double puts = KEYS / ((System.nanoTime() - filling) / 1e9);
    long filled = System.nanoTime();
    PacedWrites during = PacedWrites.applied(store, lasting, () -> now + millis(filled));
    during.run(WITHIN);
    during.run(Duration.ofSeconds(1));
    if (store.nextDeadline() != Long.MAX_VALUE || store.footprint().keys() != KEYS) {
      throw new IllegalStateException("not all have expired: " + store.footprint());
    }
    report.atMost(
        "P22: p99 of applying a batch while 1 M keys expire within a minute vs before, " + where,
        during.micros(99) / before.micros(99),
        "",
        1.5,
        "not measured",
        "%.0f / %.0f us".formatted(during.micros(99), before.micros(99)));
    absolute(report, where + ", latest batch before", before.micros(100) / 1e3, "ms");
    absolute(report, where + ", latest batch meanwhile", during.micros(100) / 1e3, "ms");
    absolute(report, where + ", puts with a time to live per second", puts / 1e3, "K");
  }

  private static void fill(KeyValueStore store, Bytes[] keys, long time, long longestTtl) {
    for (int from = 0; from < KEYS; from += FILLED_AT_ONCE) {
      store.apply(new PutBatch(keys, store.revision(), from, FILLED_AT_ONCE, time, longestTtl));
    }
  }

  private static long millis(long since) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since);
  }

  private static void absolute(Report report, String what, double value, String unit) {
    report.absolute("expiry " + what, "%.2f %s".formatted(value, unit));
  }
}
