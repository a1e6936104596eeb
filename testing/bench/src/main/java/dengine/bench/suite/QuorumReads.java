package dengine.bench.suite;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.ReadPolicy;
import dengine.bench.baseline.BareDataPath;
import dengine.bench.baseline.HandOff;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.cluster.BenchCluster.Durability;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.ClosedLoop;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Payload;
import dengine.bench.measure.RandomPuts;
import dengine.bench.measure.Report;
import dengine.bench.measure.Side;
import dengine.embedded.EmbeddedClient;
import java.time.Duration;

/// P8, P9, P19: throughput and processor time of linearizable reads on three nodes, compared with a
/// [HandOff], with writes, and with [BareDataPath].
public final class QuorumReads {

  private QuorumReads() {}

  public static void run(BenchOptions options, Report report) throws Exception {
    Bytes[] keys = Payload.keys(options.keys());
    try (BenchCluster benchCluster = BenchCluster.three(options, Durability.PAGE_CACHE);
        BareDataPath bare = BareDataPath.start(options, 3, false);
        HandOff handOff = new HandOff(keys)) {
      EmbeddedClient client = benchCluster.client();
      AsyncClient async = client.async();
      benchCluster.led(LocalReads.fill(client, keys)).run(Duration.ZERO);
      Side.Load blocking =
          ClosedLoop.virtual(
              100, keys.length, key -> client.get(keys[key], ReadPolicy.LINEARIZABLE));
      Side.Load single =
          ClosedLoop.platform(
              1, keys.length, key -> client.get(keys[key], ReadPolicy.LINEARIZABLE));
      Side.Load thousand =
          ClosedLoop.futures(
              1000, keys.length, key -> async.get(keys[key], ReadPolicy.LINEARIZABLE));
      Comparison comparison =
          Comparison.measure(
              options,
              new Side("hand-off in process, 100 callers", handOff.blocking(100)),
              new Side(
                  "linearizable, 100 callers",
                  benchCluster.led(blocking),
                  benchCluster::followersCpu),
              new Side(
                  "page cache writes, 100 callers",
                  benchCluster.led(RandomPuts.blocking(client, options, 100)),
                  benchCluster::followersCpu),
              new Side("bare rounds, 100 callers", bare.blockingReads(options, 100)),
              new Side(
                  "linearizable, 1000 async",
                  benchCluster.led(thousand),
                  benchCluster::followersCpu),
              new Side("bare rounds, 1000 async", bare.asyncReads(options, 1000)),
              new Side(
                  "linearizable, 1 caller", benchCluster.led(single), benchCluster::followersCpu));
      judge(report, comparison);
    }
  }

  private static void judge(Report report, Comparison comparison) {
    report.atLeast(
        "P8: linearizable reads vs hand-off in process, 100 callers",
        comparison,
        "linearizable, 100 callers",
        "hand-off in process, 100 callers",
        0.4,
        "0.5-0.6");
    report.atLeast(
        "P8: linearizable reads, 1000 async vs 100 callers",
        comparison,
        "linearizable, 1000 async",
        "linearizable, 100 callers",
        3,
        "6");
    report.atLeast(
        "P9: linearizable reads vs page cache writes, 100 callers",
        comparison,
        "linearizable, 100 callers",
        "page cache writes, 100 callers",
        1.5,
        "1.7-2.0");
    report.atMost(
        "P19: CPU per linearizable read, all nodes and callers, 1000 in flight",
        comparison.cost("linearizable, 1000 async"),
        " us",
        3,
        "2.0",
        Report.rate(comparison.median("linearizable, 1000 async")));
    report.absolute("reads", comparison);
  }
}
