package dengine.bench.suite;

import dengine.bench.baseline.BareDataPath;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.cluster.BenchCluster.Durability;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.RandomPuts;
import dengine.bench.measure.Report;
import dengine.bench.measure.Side;
import java.util.ArrayList;
import java.util.List;

/// P3 to P6, P19: throughput and processor time of writes on three nodes, compared with one node
/// and with [BareDataPath].
public final class ThreeNodeWrites {

  private ThreeNodeWrites() {}

  public static void run(BenchOptions options, Report report) throws Exception {
    try (BenchCluster one = BenchCluster.single(options, Durability.DISK);
        BenchCluster disk = BenchCluster.three(options, Durability.DISK);
        BenchCluster memory = BenchCluster.three(options, Durability.PAGE_CACHE);
        BareDataPath bareDisk = BareDataPath.start(options, 3, true);
        BareDataPath bareMemory = BareDataPath.start(options, 3, false)) {
      double[] durable = new double[2];
      for (int callers : new int[] {1, 100, 1000}) {
        List<Side> sides = new ArrayList<>();
        for (String kind : callers == 1 ? List.of("blocking") : List.of("blocking", "async")) {
          boolean blocks = kind.equals("blocking");
          String suffix = ", " + callers + " " + kind;
          sides.add(new Side("1 node, durable" + suffix, ours(one, options, callers, blocks)));
          sides.add(
              new Side(
                  "3 nodes, durable" + suffix,
                  ours(disk, options, callers, blocks),
                  disk::followersCpu));
          sides.add(
              new Side(
                  "bare, durable" + suffix,
                  bare(bareDisk, options, callers, blocks),
                  bareDisk::followersCpu));
          sides.add(
              new Side(
                  "3 nodes, page cache" + suffix,
                  ours(memory, options, callers, blocks),
                  memory::followersCpu));
          sides.add(
              new Side(
                  "bare, page cache" + suffix,
                  bare(bareMemory, options, callers, blocks),
                  bareMemory::followersCpu));
        }
        Comparison comparison = Comparison.measure(options, sides);
        judge(report, comparison, callers);
        durable[callers == 1000 ? 1 : 0] =
            comparison.median("3 nodes, durable, " + callers + " blocking");
      }
      report.atLeast("P4: 3 nodes durable, 1000 callers vs 100", durable[1], durable[0], 3, "3.6");
    }
  }

  private static Side.Load ours(
      BenchCluster benchCluster, BenchOptions options, int callers, boolean blocks) {
    return benchCluster.led(
        blocks
            ? RandomPuts.blocking(benchCluster.client(), options, callers)
            : RandomPuts.async(benchCluster.client(), options, callers));
  }

  private static Side.Load bare(
      BareDataPath path, BenchOptions options, int callers, boolean blocks) {
    return blocks ? path.blockingWrites(options, callers) : path.asyncWrites(options, callers);
  }

  private static void judge(Report report, Comparison comparison, int callers) {
    report.absolute("writes", comparison);
    for (String kind : callers == 1 ? List.of("blocking") : List.of("blocking", "async")) {
      String suffix = ", " + callers + " " + kind;
      if (callers > 1) {
        report.atLeast(
            "P3: 3 nodes vs 1 node" + suffix,
            comparison,
            "3 nodes, durable" + suffix,
            "1 node, durable" + suffix,
            0.45,
            callers == 100 ? "0.60" : "0.57");
      }
      if (callers == 100) {
        report.atLeast(
            "P5: page cache vs durable" + suffix,
            comparison,
            "3 nodes, page cache" + suffix,
            "3 nodes, durable" + suffix,
            2,
            "2.1-3.1");
      }
      for (String durability : List.of("durable", "page cache")) {
        report.atLeast(
            "P6: 3 nodes vs bare, " + durability + suffix,
            comparison,
            "3 nodes, " + durability + suffix,
            "bare, " + durability + suffix,
            0.6,
            "1");
      }
    }
    if (callers == 1000) {
      String ours = "3 nodes, durable, 1000 async";
      report.atMost(
          "P19: CPU per durable write, all nodes and callers, 1000 in flight",
          comparison.cost(ours),
          " us",
          4,
          "2.0",
          Report.rate(comparison.median(ours)));
    }
  }
}
