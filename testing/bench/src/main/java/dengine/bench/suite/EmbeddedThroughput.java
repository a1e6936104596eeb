package dengine.bench.suite;

import static dengine.api.ReadPolicy.LINEARIZABLE;

import dengine.bench.cluster.BenchCluster;
import dengine.bench.cluster.BenchCluster.Durability;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Payload;
import dengine.bench.measure.Report;
import dengine.bench.measure.StoreLoads;
import dengine.fixtures.load.ClosedLoop;
import java.util.function.Function;

/// Throughput and CPU time of the embedded engine, with the callers in the leader's process.
public final class EmbeddedThroughput {

  private EmbeddedThroughput() {}

  /// Durable writes on one node, compared with raw group commit on the same disk.
  public static void singleNode(BenchOptions options, Report report) throws Exception {
    try (BenchCluster node = BenchCluster.single(options, Durability.DISK)) {
      StoreLoads loads = new StoreLoads(node.client(), options.keys());
      for (int callers : new int[] {1, 100, 1000}) {
        int bytesPerSync = Math.max(4096, callers * Payload.RECORD_BYTES);
        try (RawFile file = new RawFile(options.dir(), bytesPerSync, callers)) {
          Comparison comparison =
              new Comparison()
                  .add("raw group commit", file::run)
                  .add("blocking", node.load(loads.blockingPuts(callers)));
          if (callers > 1) {
            comparison.add("async", node.load(loads.asyncPuts(callers)));
          }
          report.add("durable puts on 1 node, " + callers + " in flight", comparison.run(options));
        }
      }
    }
  }

  /// Writes on three nodes, compared with one node and with writes that wait for no sync.
  public static void threeNodes(BenchOptions options, Report report) throws Exception {
    try (BenchCluster one = BenchCluster.single(options, Durability.DISK);
        BenchCluster disk = BenchCluster.three(options, Durability.DISK);
        BenchCluster cache = BenchCluster.three(options, Durability.PAGE_CACHE)) {
      Function<Function<StoreLoads, ClosedLoop>, Comparison> compare =
          puts ->
              new Comparison()
                  .add("1 node, durable", load(one, options, puts))
                  .add("3 nodes, durable", load(disk, options, puts))
                  .add("3 nodes, page cache", load(cache, options, puts));
      for (int callers : new int[] {1, 100, 1000}) {
        String puts = "puts, " + callers;
        report.add(
            puts + " blocking", compare.apply(loads -> loads.blockingPuts(callers)).run(options));
        if (callers > 1) {
          report.add(
              puts + " async", compare.apply(loads -> loads.asyncPuts(callers)).run(options));
        }
      }
    }
  }

  /// Linearizable reads on three nodes, compared with writes that wait for no sync.
  public static void quorumReads(BenchOptions options, Report report) throws Exception {
    try (BenchCluster cluster = BenchCluster.three(options, Durability.PAGE_CACHE)) {
      StoreLoads loads = new StoreLoads(cluster.client(), options.keys());
      loads.fill();
      report.add(
          "3 nodes, page cache",
          new Comparison()
              .add("puts, 100 blocking", cluster.load(loads.blockingPuts(100)))
              .add("gets, 1 blocking", cluster.load(loads.blockingGets(1, LINEARIZABLE)))
              .add("gets, 100 blocking", cluster.load(loads.blockingGets(100, LINEARIZABLE)))
              .add("gets, 1000 async", cluster.load(loads.asyncGets(1000, LINEARIZABLE)))
              .run(options));
    }
  }

  private static Comparison.Load load(
      BenchCluster cluster, BenchOptions options, Function<StoreLoads, ClosedLoop> loop) {
    return cluster.load(loop.apply(new StoreLoads(cluster.client(), options.keys())));
  }
}
