package dengine.bench.etcd;

import com.google.protobuf.ByteString;
import dengine.bench.measure.Payload;
import dengine.fixtures.load.ClosedLoop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;

/// Fills two new clusters with data, and compares their memory, disk use and speed at each size.
final class DataGrowth {
  private static final int KEYS_PER_MB = 1000;
  private static final int VALUE_BYTES = 990;
  private static final int RANGE_KEYS = 100;

  /// Values are random slices of this, so that they cannot be compressed.
  private static final ByteString NOISE = ByteString.copyFrom(Payload.random(16 << 20));

  private final ClusterPair clusters;
  private int keys;

  DataGrowth(ClusterPair clusters) {
    this.clusters = clusters;
  }

  void growTo(int megabytes) throws InterruptedException, IOException {
    int total = megabytes * KEYS_PER_MB;
    for (ServerCluster cluster : clusters.both()) {
      EtcdCalls calls = new EtcdCalls(cluster.channel(cluster.leader()));
      long start = System.nanoTime();
      long before = bytesWritten();
      String fill = "";
      if (total > keys) {
        calls.fill(keys, total, DataGrowth::key, DataGrowth::value);
        double seconds = (System.nanoTime() - start) / 1e9;
        fill =
            String.format(
                Locale.ROOT,
                " (filled in %.0f s, writing %.1f bytes per byte and node)",
                seconds,
                (settledBytesWritten() - before)
                    / 1e6
                    * KEYS_PER_MB
                    / (total - keys)
                    / cluster.size());
      }
      Thread.sleep(5000);
      report(cluster, "at " + megabytes + " MB" + fill);
    }
    keys = total;
  }

  /// Reads and overwrites random keys of all the data.
  void measure() throws Exception {
    compare("get", 100, (calls, at) -> calls.get(key(at)));
    compare(
        "range of " + RANGE_KEYS + " keys",
        10,
        (calls, at) -> calls.scan(key(at), key(at + RANGE_KEYS), Math.min(RANGE_KEYS, keys - at)));
    compare("put", 100, (calls, at) -> calls.put(key(at), value()));
    report(clusters.ours(), "after the puts");
  }

  private void compare(
      String name, int inFlight, BiFunction<EtcdCalls, Integer, CompletableFuture<?>> call)
      throws Exception {
    clusters.compare(
        name + " in " + keys / KEYS_PER_MB + " MB, " + inFlight + " in flight",
        cluster -> {
          EtcdCalls calls = new EtcdCalls(cluster.channel(cluster.leader()));
          return ClosedLoop.futures(inFlight, caller -> call.apply(calls, caller.random(keys)));
        });
  }

  private static void report(ServerCluster cluster, String when) throws IOException {
    System.out.println(
        "    " + cluster.name() + " " + when + ": " + cluster.usage(cluster.leader()));
  }

  /// Waits up to three minutes for snapshots and compactions to finish.
  private static long settledBytesWritten() throws IOException, InterruptedException {
    long before = 0;
    for (int i = 0; i < 90 && bytesWritten() - before > 4 << 20; i++) {
      before = bytesWritten();
      Thread.sleep(2000);
    }
    return bytesWritten();
  }

  /// By the whole machine. The counter of a process would count large pages again with each sync.
  private static long bytesWritten() throws IOException {
    return ServerProgram.number("pgpgout (\\d+)", Files.readString(Path.of("/proc/vmstat"))) * 1024;
  }

  private static String key(int number) {
    return "d" + (100_000_000 + number);
  }

  private static ByteString value() {
    int at = ThreadLocalRandom.current().nextInt(NOISE.size() - VALUE_BYTES);
    return NOISE.substring(at, at + VALUE_BYTES);
  }
}
