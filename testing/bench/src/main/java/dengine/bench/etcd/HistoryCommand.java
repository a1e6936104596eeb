package dengine.bench.etcd;

import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.bench.etcd.ServerProgram.Dengine;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Payload;
import dengine.bench.measure.Sample;
import dengine.client.GrpcClient;
import dengine.engine.file.PortableFiles;
import dengine.fixtures.load.ClosedLoop;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Measures what the history costs: put throughput, past reads, restart time and memory.
@Command(name = "history", description = "What the history costs, and how that grows with it.")
public final class HistoryCommand implements Callable<Integer> {

  private static final String STORE = "DENGINE__STORAGE__STATE_MACHINE";
  private static final String RETENTION = "DENGINE__STORAGE__HISTORY__RETENTION";
  private static final int RANGE_KEYS = 100;
  private static final int RESTARTS = 3;

  enum Work {
    /// Puts with the history on, compared with the baseline.
    ON,

    /// The same with the history off.
    OFF,

    /// One node with a history of the given size, and of ten times that.
    GROWTH
  }

  @Mixin BenchOptions options = new BenchOptions();

  @Mixin SustainedPuts sustained = new SustainedPuts();

  @Option(
      names = "--baseline",
      paramLabel = "LAUNCHER",
      description = "The bin/dengine of another build, which `on` and `off` compare this one with.")
  @Nullable Path baseline;

  @Option(names = "--work", paramLabel = "KIND", split = ",", description = "What is measured.")
  List<Work> work = List.of(Work.values());

  @Option(names = "--store", paramLabel = "NAME", description = "memory or rocksdb.")
  String store = "memory";

  @Option(names = "--changes", paramLabel = "N", description = "The smaller history of `growth`.")
  int changes = 500_000;

  /// For picocli.
  public HistoryCommand() {}

  @Override
  public Integer call() throws Exception {
    boolean compares = work.contains(Work.ON) || work.contains(Work.OFF);
    if (compares && (baseline == null || !Files.isExecutable(baseline))) {
      System.err.println(
          "pass the bin/dengine of another build as --baseline, or use --work growth");
      return 64;
    }
    for (Work each : work) {
      Path directory = Files.createTempDirectory(options.dir(), "dengine-bench-");
      switch (each) {
        case ON, OFF -> puts(each == Work.ON, directory);
        case GROWTH -> growth(directory);
      }
      // After a failure, the logs stay.
      PortableFiles.deleteTree(directory);
    }
    return 0;
  }

  private void puts(boolean history, Path directory) throws Exception {
    Map<String, String> settings = Map.of(STORE, store, Dengine.HISTORY, String.valueOf(history));
    Dengine current = new Dengine("current", Dengine.LAUNCHER, settings);
    Dengine earlier = new Dengine("baseline", String.valueOf(baseline), settings);
    try (var ours = new ServerCluster(current, 3, directory);
        var other = new ServerCluster(earlier, 3, directory)) {
      ClusterPair clusters = ClusterPair.suspended(ours, other);
      System.out.println("History " + (history ? "on" : "off"));
      System.out.println(clusters.heading());
      sustained.client(clusters, 1000);
      if (history) {
        sustained.unary(clusters);
      }
    }
  }

  private void growth(Path directory) throws Exception {
    Dengine program =
        new Dengine(store, Dengine.LAUNCHER, Map.of(STORE, store, RETENTION, "manual"));
    try (var node = new ServerCluster(program, 1, directory)) {
      GrpcClient client = node.client();
      RangeQuery now = RangeQuery.of(KeyRange.prefix("range/"));
      RangeQuery past = now.at(writeRange(client));
      var _ = writeRange(client);
      System.out.println("| changes | past reads / current reads | restart, s | live heap, MB |");
      System.out.println("|---|---|---|---|");
      long written = 0;
      for (long total : new long[] {changes, 10L * changes}) {
        EtcdCalls calls = node.atLeader();
        for (; written < total; written += EtcdCalls.KEYS) {
          calls.fill(EtcdCalls.KEYS);
        }
        var _ = client.admin().createSnapshot();
        double restart = secondsToRestart(node);
        Comparison reads =
            new Comparison()
                .add("past", time -> Sample.of(reads(client, past), time, node::cpuTime))
                .add("now", time -> Sample.of(reads(client, now), time, node::cpuTime))
                .run(options);
        System.out.printf(
            Locale.ROOT,
            "| %,d | %.2f | %.1f | %d |%n",
            written,
            reads.ratio("past", "now"),
            restart,
            node.liveHeap(0) / 1_000_000);
      }
    }
  }

  /// Writes every key of the range, and returns the last revision.
  private static long writeRange(GrpcClient client) {
    long revision = 0;
    for (int key = 0; key < RANGE_KEYS; key++) {
      revision = client.put("range/" + key, "v".repeat(Payload.VALUE_BYTES));
    }
    return revision;
  }

  private static ClosedLoop reads(GrpcClient client, RangeQuery query) {
    return ClosedLoop.blocking(
        1,
        Thread::new,
        _ -> EtcdCalls.expect(client.query(query).entries().size() == RANGE_KEYS, "every key"));
  }

  /// The median time from a start after a kill to the first linearizable read.
  private static double secondsToRestart(ServerCluster node) {
    new EtcdCalls(node.channel(0)).put(0).join();
    double[] seconds = new double[RESTARTS];
    for (int i = 0; i < RESTARTS; i++) {
      node.kill(0);
      seconds[i] = RecoveryTimes.secondsToRestart(node, 0, ServerCluster.PATIENCE);
    }
    return Comparison.median(seconds);
  }
}
