package dengine.bench.etcd;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.bench.etcd.ServerProgram.Dengine;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.ContinuousBackup;
import dengine.bench.measure.Payload;
import dengine.bench.measure.Report;
import dengine.chaos.cluster.Await;
import dengine.fixtures.load.ClosedLoop;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Measures continuous backup on servers. `tables --work archive` does so for commands.
@Command(name = "archive", description = "Continuous backup: its cost, its loss and its replay.")
public final class ArchiveCommand implements Callable<Integer> {

  private static final String STORE = "DENGINE__STORAGE__STATE_MACHINE";
  private static final int IN_FLIGHT = 1000;

  enum Work {
    /// Sustained puts with two archiving nodes, compared with none, and their replay.
    PUTS,

    /// The writes that the archive lacks when all nodes die, under light load and under full load.
    LOSS,

    /// Replays onto a large backup of RocksDB: of some entries, and of ten times as many.
    GROWTH
  }

  @Mixin BenchOptions options = new BenchOptions();

  @Mixin SustainedPuts sustained = new SustainedPuts();

  @Option(names = "--work", paramLabel = "KIND", split = ",", description = "What is measured.")
  List<Work> work = List.of(Work.values());

  @Option(names = "--store", paramLabel = "NAME", description = "memory or rocksdb.")
  String store = "memory";

  @Option(names = "--data", paramLabel = "MB", description = "The size of the data of `growth`.")
  int megabytes = 2000;

  @Option(names = "--entries", paramLabel = "N", description = "The shorter replay of `growth`.")
  int entries = 100_000;

  private final Report report = new Report("testing/bench/run archive");

  /// For picocli.
  public ArchiveCommand() {}

  @Override
  public Integer call() throws Exception {
    for (Work each : work) {
      try (var scratch = new ScratchDirectory(options.dir())) {
        switch (each) {
          case PUTS -> puts(scratch.path());
          case LOSS -> {
            loss(scratch.path(), 1);
            loss(scratch.path(), IN_FLIGHT);
          }
          case GROWTH -> growth(scratch.path());
        }
        scratch.markSucceeded();
      }
    }
    report.finish(null);
    return 0;
  }

  private Dengine program(String name) {
    return new Dengine(name, Dengine.LAUNCHER, Map.of(STORE, store));
  }

  /// Restarts up to two nodes with continuous backup, and waits for the first backup.
  private static ContinuousBackup startArchiving(ServerCluster cluster, Path directory) {
    var archive = new ContinuousBackup(directory.resolve(cluster.name() + "-backups"));
    cluster.awaitStarted();
    for (int node = 0; node < Math.min(2, cluster.size()); node++) {
      cluster.stop(node);
      cluster.restart(
          node, "--set=backup.continuous=true", "--set=backup.directory=" + archive.directory());
    }
    cluster.awaitStarted();
    var _ = archive.awaitBackup();
    return archive;
  }

  private void puts(Path directory) throws Exception {
    try (var ours = new ServerCluster(program("archiving"), 3, directory);
        var other = new ServerCluster(program("plain"), 3, directory)) {
      ContinuousBackup archive = startArchiving(ours, directory);
      LongAdder puts = new LongAdder();
      ClusterPair clusters = ClusterPair.suspended(ours, other);
      System.out.println(clusters.heading());
      List<SlotTotals> sides =
          sustained.compare(
              clusters,
              "sustained put, " + IN_FLIGHT + " in flight",
              cluster -> randomPuts(cluster, IN_FLIGHT, EtcdCalls.KEYS, _ -> puts.increment()));
      ours.resume();
      long last = revision(ours);
      archive.awaitRevision(last);
      ours.suspend();
      double rate = Math.max(sides.getFirst().perSecond(), sides.getLast().perSecond());
      archive.reportReplay(report, "puts on " + store, last, puts.sum(), rate);
    }
  }

  /// The worst time to die is just before a file appears. So this kills the nodes just after that,
  /// and deletes the file.
  private void loss(Path directory, int inFlight) throws Exception {
    try (var cluster = new ServerCluster(program("loss-" + inFlight), 3, directory)) {
      ContinuousBackup archive = startArchiving(cluster, directory);
      NavigableMap<Long, Long> acknowledgedAt = new ConcurrentSkipListMap<>();
      ClosedLoop puts =
          randomPuts(
              cluster,
              inFlight,
              EtcdCalls.KEYS,
              revision -> acknowledgedAt.put(revision, System.nanoTime()));
      int kept;
      try (var run = puts.start()) {
        Thread.sleep(options.warmUp());
        kept = archive.files().size() + 1;
        Await.await("two more files", ServerCluster.PATIENCE)
            .until(() -> archive.files().size() > kept);
        run.stop();
      }
      IntStream.range(0, cluster.size()).forEach(cluster::kill);
      for (Path file : archive.files().stream().skip(kept).toList()) {
        Files.delete(file);
      }
      long reached = archive.lastRevision();
      var _ = archive.secondsToReplay(reached);
      var lost = acknowledgedAt.tailMap(reached, false).sequencedValues();
      report.add(
          "writes lost on %s, %d in flight".formatted(store, inFlight),
          (lost.getLast() - lost.getFirst()) / 1e9,
          "s");
    }
  }

  private void growth(Path directory) throws Exception {
    // At the default rate, the run would spend a minute on its backup.
    var settings = Map.of(STORE, "rocksdb", "DENGINE__RAFT__SNAPSHOT__WRITE_RATE", "1GiB");
    try (var node =
        new ServerCluster(new Dengine("growth", Dengine.LAUNCHER, settings), 1, directory)) {
      int keys = megabytes * Dataset.KEYS_PER_MB;
      System.out.println(Dataset.ASCENDING.load(node, 0, keys, EtcdCalls.PUTS_TOGETHER).describe());
      ContinuousBackup archive = startArchiving(node, directory);
      long first = revision(node);
      randomPuts(node, 100, keys, _ -> {}).fill(10L * entries);
      archive.awaitRevision(revision(node));
      node.kill(0);
      double none = timeReplay(archive, first, 0);
      double some = timeReplay(archive, first, entries);
      double tenfold = timeReplay(archive, first, 10L * entries);
      report.add("ten times the entries", tenfold / some, "times as long");
      report.add("the same, less a replay of none", (tenfold - none) / (some - none), "times");
    }
  }

  private double timeReplay(ContinuousBackup archive, long first, long count) throws Exception {
    double seconds = archive.secondsToReplay(first + count);
    report.add("replay of %,d entries on %,d MB".formatted(count, megabytes), seconds, "s");
    return seconds;
  }

  /// The values differ, because the archive would compress one repeated value at almost no cost.
  private static ClosedLoop randomPuts(
      ServerCluster cluster, int inFlight, int keys, Consumer<Long> acknowledged) {
    AsyncClient client = cluster.client().async();
    return ClosedLoop.futures(
        inFlight,
        caller -> {
          int key = caller.random(keys);
          byte[] value = Dataset.value(key).substring(0, Payload.VALUE_BYTES).toByteArray();
          return client
              .put(Bytes.of(Dataset.ASCENDING.key(key)), Bytes.wrap(value))
              .thenAccept(acknowledged);
        });
  }

  private static long revision(ServerCluster cluster) {
    return cluster.client().put("revision", "");
  }
}
