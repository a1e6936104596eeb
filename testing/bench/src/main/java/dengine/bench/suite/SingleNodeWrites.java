package dengine.bench.suite;

import dengine.bench.baseline.RawFile;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.cluster.BenchCluster.Durability;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Payload;
import dengine.bench.measure.RandomPuts;
import dengine.bench.measure.Report;
import dengine.bench.measure.Side;

/// P1, P2: throughput of durable writes on a single node, compared with raw syncs of the disk.
public final class SingleNodeWrites {

  private SingleNodeWrites() {}

  public static void run(BenchOptions options, Report report) throws Exception {
    try (BenchCluster node = BenchCluster.single(options, Durability.DISK);
        RawFile raw1 = RawFile.preallocated(options.dir(), 4096);
        RawFile raw100 = RawFile.preallocated(options.dir(), 100 * Payload.RECORD_BYTES);
        RawFile raw1000 = RawFile.preallocated(options.dir(), 1000 * Payload.RECORD_BYTES)) {
      Comparison one =
          Comparison.measure(
              options,
              new Side("raw loop, 4 KiB per sync", raw1::run),
              new Side(
                  "1 node, durable, 1 caller", RandomPuts.blocking(node.client(), options, 1)));
      report.atLeast(
          "P2: 1 node durable, 1 caller, vs raw syncs",
          one,
          "1 node, durable, 1 caller",
          "raw loop, 4 KiB per sync",
          0.8,
          "0.95 / 0.73");
      Comparison many =
          Comparison.measure(
              options,
              new Side("raw loop, 100 records per sync", time -> raw100.records(time, 100)),
              new Side(
                  "1 node, durable, 100 callers", RandomPuts.blocking(node.client(), options, 100)),
              new Side("1 node, durable, 100 async", RandomPuts.async(node.client(), options, 100)),
              new Side("raw loop, 1000 records per sync", time -> raw1000.records(time, 1000)),
              new Side(
                  "1 node, durable, 1000 callers",
                  RandomPuts.blocking(node.client(), options, 1000)),
              new Side(
                  "1 node, durable, 1000 async", RandomPuts.async(node.client(), options, 1000)));
      report.atLeast(
          "P1: 1 node durable, 100 callers, vs raw group commit",
          many,
          "1 node, durable, 100 callers",
          "raw loop, 100 records per sync",
          0.33,
          "0.42");
      report.atLeast(
          "P1: 1 node durable, 100 async, vs raw group commit",
          many,
          "1 node, durable, 100 async",
          "raw loop, 100 records per sync",
          0.45,
          "0.56");
      report.absolute("writes", one);
      report.absolute("writes", many);
    }
  }
}
