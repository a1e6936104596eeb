package dengine.bench.etcd;

import dengine.api.Admin;
import dengine.fixtures.load.ClosedLoop;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Grows one cluster to large sizes, and measures what should not grow with the data.
@Command(
    name = "scale",
    description = "Load, restart, catch-up, snapshot and backup with large data, without etcd.")
public final class ScaleCommand implements Callable<Integer> {

  private static final int PUTS_PER_TRANSACTION = 500;
  private static final Duration TIMEOUT = Duration.ofMinutes(30);

  /// With the pause, the load during a catch-up is at most 1,000 puts per second.
  private static final int WRITERS = 10;

  private static final Duration WRITER_PAUSE = Duration.ofMillis(10);

  @Option(names = "--nodes", paramLabel = "N", description = "1, or 3 or more.")
  int nodes = 1;

  @Option(names = "--data", paramLabel = "MB", split = ",", description = "The sizes to measure.")
  List<Integer> sizes = List.of(2000, 20_000);

  @Option(names = "--store", paramLabel = "NAME", description = "memory or rocksdb.")
  String store = "rocksdb";

  @Option(names = "--dir", paramLabel = "PATH", description = "A directory on the disk to measure.")
  Path dir = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(
      names = "--space-factor",
      paramLabel = "X",
      description = "The disk space that a node is expected to need, as a multiple of the data.")
  double spaceFactor = 2;

  @Option(
      names = "--launcher",
      paramLabel = "LAUNCHER",
      description = "The bin/dengine to measure.")
  String launcher = ServerProgram.Dengine.LAUNCHER;

  /// For picocli.
  public ScaleCommand() {}

  @Override
  public Integer call() throws Exception {
    List<Integer> steps = sizes.stream().distinct().sorted().toList();
    if (nodes < 1 || nodes == 2 || steps.getFirst() < 1 || !Files.isDirectory(dir)) {
      System.err.println("--nodes must be 1 or at least 3, --data positive, and --dir a directory");
      return 64;
    }
    // One more copy for the backup.
    double needed =
        steps.getLast() * 1e6 * (nodes * spaceFactor + 1) + ScratchDirectory.RESERVE_BYTES;
    long free = Files.getFileStore(dir).getUsableSpace();
    if (free < needed) {
      System.err.printf(
          Locale.ROOT, "%s has %.1f GB free, but needs %.1f GB%n", dir, free / 1e9, needed / 1e9);
      return 74;
    }
    var settings =
        Map.of(
            "DENGINE__STORAGE__STATE_MACHINE",
            store,
            "DENGINE__LIMITS__MAX_TXN_OPS",
            String.valueOf(PUTS_PER_TRANSACTION));
    try (var scratch = new ScratchDirectory(dir)) {
      var cluster = scratch.start(new ServerProgram.Dengine(store, launcher, settings), nodes);
      cluster.awaitStarted();
      cluster.atLeader().fillSmallKeys();
      int loaded = 0;
      for (int megabytes : steps) {
        System.out.printf("%s, %d MB, nodes: %d%n", store, megabytes, nodes);
        int keys = megabytes * Dataset.KEYS_PER_MB;
        load(cluster, loaded, keys);
        restart(cluster, keys);
        snapshot(cluster);
        backUp(cluster, scratch.path().resolve("backup.snap"), keys + EtcdCalls.KEYS);
        loaded = keys;
      }
      scratch.markSucceeded();
    }
    return 0;
  }

  /// In a cluster, one follower misses the load and catches up afterwards.
  private void load(ServerCluster cluster, int from, int to) throws Exception {
    int follower = (cluster.leader() + 1) % nodes;
    if (nodes > 1) {
      cluster.kill(follower);
    }
    Dataset.Cost cost = Dataset.ASCENDING.load(cluster, from, to, PUTS_PER_TRANSACTION);
    System.out.printf("    %d MB %s%n", (to - from) / Dataset.KEYS_PER_MB, cost.describe());
    System.out.println("    leader: " + cluster.usage(cluster.leader()));
    if (nodes > 1) {
      catchUp(cluster, follower);
      System.out.println("    follower: " + cluster.usage(follower));
    }
  }

  private static void catchUp(ServerCluster cluster, int follower) {
    EtcdCalls calls = cluster.atLeader();
    Histogram nanos = new ConcurrentHistogram(3);
    ClosedLoop writers =
        ClosedLoop.blocking(
            WRITERS,
            Thread::new,
            caller -> {
              long start = System.nanoTime();
              calls.put(caller.random(EtcdCalls.KEYS)).join();
              nanos.recordValue(System.nanoTime() - start);
              Thread.sleep(WRITER_PAUSE);
            });
    try (ClosedLoop.Run run = writers.start()) {
      double seconds = RecoveryTimes.secondsToRestart(cluster, follower, TIMEOUT);
      System.out.printf(
          Locale.ROOT,
          "    catch-up: %.1f s, during %.0f puts per second (p99 %.0f ms, %d failed)%n",
          seconds,
          run.totals().perSecond(),
          nanos.getValueAtPercentile(99) / 1e6,
          run.failed());
    }
  }

  private static void restart(ServerCluster cluster, int keys) throws Exception {
    int leader = cluster.leader();
    cluster.kill(leader);
    double seconds = RecoveryTimes.secondsToRestart(cluster, leader, TIMEOUT);
    System.out.printf(Locale.ROOT, "    restart of the leader after a kill: %.1f s%n", seconds);
    long start = System.nanoTime();
    DataCheck.verify(cluster, keys);
    System.out.printf(
        Locale.ROOT,
        "    every node has %,d keys and the sampled values (checked in %.0f s)%n",
        keys,
        RecoveryTimes.secondsSince(start));
  }

  /// The first snapshot covers the load, so that the second one has only one put to add.
  private static void snapshot(ServerCluster cluster) throws Exception {
    Admin admin = cluster.client().admin().withDeadline(TIMEOUT);
    var _ = admin.createSnapshot();
    cluster.awaitIdle();
    cluster.atLeader().put(0).join();
    long before = cluster.bytesWritten();
    long start = System.nanoTime();
    var _ = admin.createSnapshot();
    System.out.printf(
        Locale.ROOT,
        "    snapshot after one put: %.1f s, %.2f MB written, then %d MB on disk%n",
        RecoveryTimes.secondsSince(start),
        (cluster.bytesWritten() - before) / 1e6,
        cluster.diskSpace(cluster.leader()) / 1_000_000);
  }

  private void backUp(ServerCluster cluster, Path file, int keys) throws IOException {
    long start = System.nanoTime();
    String timeout = "--timeout=" + TIMEOUT.toSeconds() + "s";
    var _ = run("snapshot", "save", file.toString(), "--endpoints=" + cluster.endpoints(), timeout);
    System.out.printf(
        Locale.ROOT,
        "    backup: %d MB, saved in %.1f s; leader: %s%n",
        Files.size(file) / 1_000_000,
        RecoveryTimes.secondsSince(start),
        cluster.usage(cluster.leader()));
    String verdict = run("snapshot", "verify", file.toString(), "-o", "json");
    EtcdCalls.expect(
        ServerProgram.number("\"keys\": ?\"?(\\d+)", verdict) == keys,
        keys + " keys in the backup: " + verdict);
    Files.delete(file);
    System.out.println("    the backup was verified and deleted");
  }

  private String run(String... arguments) {
    List<String> command = Stream.concat(Stream.of(launcher), Stream.of(arguments)).toList();
    try (ChildProcess process = Launcher.program(command).start()) {
      EtcdCalls.expect(process.exitsWithin(TIMEOUT), command + " to end within " + TIMEOUT);
      String output = String.join("\n", process.awaitOutput());
      EtcdCalls.expect(process.awaitExit() == 0, command + " to succeed: " + output);
      return output;
    }
  }
}
