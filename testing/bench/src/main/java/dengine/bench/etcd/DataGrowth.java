package dengine.bench.etcd;

import dengine.fixtures.load.ClosedLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;

/// Fills two new clusters with data, and compares their memory, disk use and speed at each size.
final class DataGrowth {
  private static final int RANGE_KEYS = 100;

  private final ClusterPair clusters;
  private final Schedule schedule;
  private final Dataset dataset;
  private int keys;

  DataGrowth(ClusterPair clusters, Schedule schedule, Dataset dataset) {
    this.clusters = clusters;
    this.schedule = schedule;
    this.dataset = dataset;
  }

  /// Loads the keys that are missing for this size.
  ///
  /// @param rest how long a cluster is idle before its memory is measured
  void growTo(int megabytes, Duration rest) throws Exception {
    int total = megabytes * Dataset.KEYS_PER_MB;
    List<Double> amplification = new ArrayList<>();
    List<Double> space = new ArrayList<>();
    clusters.inTurns(
        cluster -> {
          if (total > keys) {
            Dataset.Cost cost = dataset.load(cluster, keys, total, EtcdCalls.PUTS_TOGETHER);
            String order = dataset.name().toLowerCase(Locale.ROOT);
            System.out.printf("    %s, %s keys: %s%n", cluster.name(), order, cost.describe());
            amplification.add(cost.amplification());
          }
          Thread.sleep(rest);
          report(cluster, "at " + megabytes + " MB");
          space.add(cluster.diskSpace(cluster.leader()) / 1e6);
        });
    if (total > keys) {
      clusters.print("bytes written per byte and node", amplification);
      clusters.print("disk space, MB", space);
    }
    keys = total;
  }

  /// Reads and overwrites random keys of all the data.
  void measure() throws Exception {
    compare("get", 100, (calls, at) -> calls.get(dataset.key(at)));
    ranges();
    compare("put", 100, (calls, at) -> calls.put(dataset.key(at), Dataset.value(keys + at)));
    clusters.inTurns(cluster -> report(cluster, "after the puts"));
  }

  /// Overwrites random keys. The in-memory store writes as much as all the data, which is the
  /// interval between two of its snapshots. RocksDB runs with a warm and with a cold page cache.
  void cycle(SustainedPuts sustained, boolean isInMemory) throws Exception {
    overwrite(sustained, isInMemory ? keys : 0, false);
    if (!isInMemory) {
      overwrite(sustained, 0, true);
    }
  }

  /// @param cold whether the nodes' files are evicted from the page cache before each slot
  private void overwrite(SustainedPuts sustained, int minPuts, boolean cold) throws Exception {
    String name = "sustained put in " + keys / Dataset.KEYS_PER_MB + " MB, 100 in flight";
    sustained.compare(
        clusters,
        cold ? name + ", cold" : name,
        minPuts,
        cluster -> {
          if (cold) {
            cluster.evictFiles();
          }
          EtcdCalls calls = cluster.atLeader();
          return ClosedLoop.futures(
              100,
              _ -> {
                ThreadLocalRandom random = ThreadLocalRandom.current();
                return calls.put(
                    dataset.key(random.nextInt(keys)), Dataset.value(random.nextInt(keys)));
              });
        });
  }

  /// Reads ranges at random positions. The keys must be ascending.
  void ranges() throws Exception {
    compare(
        "range of " + RANGE_KEYS + " keys",
        10,
        (calls, at) ->
            calls.scan(
                dataset.key(at), dataset.key(at + RANGE_KEYS), Math.min(RANGE_KEYS, keys - at)));
  }

  private void compare(
      String name, int inFlight, BiFunction<EtcdCalls, Integer, CompletableFuture<?>> call)
      throws Exception {
    clusters.compare(
        name + " in " + keys / Dataset.KEYS_PER_MB + " MB, " + inFlight + " in flight",
        schedule,
        cluster -> {
          EtcdCalls calls = cluster.atLeader();
          // Caller.random would repeat the same keys in each slot, and find them in a cache.
          return ClosedLoop.futures(
              inFlight, _ -> call.apply(calls, ThreadLocalRandom.current().nextInt(keys)));
        });
  }

  private static void report(ServerCluster cluster, String when) throws IOException {
    System.out.println(
        "    " + cluster.name() + " " + when + ": " + cluster.usage(cluster.leader()));
  }
}
