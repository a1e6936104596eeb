package dengine.bench.suite;

import dengine.api.Bytes;
import dengine.api.DEngineException;
import dengine.api.ReadPolicy;
import dengine.chaos.cluster.Await;
import dengine.chaos.cluster.DataDirectory;
import dengine.chaos.cluster.ProcessCluster;
import dengine.chaos.cluster.TestClient;
import dengine.chaos.machine.MachineBaseline;
import dengine.chaos.workload.OverwriteWorkload;
import dengine.client.GrpcClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Option;

/// Start time of a server after `kill -9`, until the first linearizable read: with no data, with
/// many entries in its log, and with as many records in a snapshot.
///
/// Each is compared with the time that reading the same files from the device takes: the ratio of
/// what the start takes longer than an empty one to that is printed. The files are dropped from the
/// page cache before each.
@Command(
    name = "restart",
    description = "The start time of a server with a long log, and with a large snapshot.")
public final class RestartCommand implements Callable<Integer> {

  private static final Duration PATIENCE = Duration.ofMinutes(10);
  private static final int NODE = 1;

  /// Everything stays in the log until a snapshot is requested, and nothing after that.
  private static final String SETTINGS =
      """
      [raft.snapshot]
      enable = false
      retained_log_entries = 0

      """;

  @Option(names = "--entries", paramLabel = "N", description = "Entries in the log.")
  int entries = 1_000_000;

  @Option(names = "--value-bytes", paramLabel = "N", description = "The size of each value.")
  int valueBytes = 256;

  @Option(names = "--clients", paramLabel = "N", description = "Clients that write the entries.")
  int clients = 256;

  @Option(
      names = "--max-seconds",
      paramLabel = "N",
      showDefaultValue = Help.Visibility.NEVER,
      description = "The run fails if a start takes longer. Default: no limit.")
  int maxSeconds = Integer.MAX_VALUE;

  @Option(names = "--heap-mib", paramLabel = "N", description = "The server's heap.")
  int heapMib = 2048;

  private double emptySeconds;
  private double longestSeconds;

  @Override
  public Integer call() throws IOException, InterruptedException {
    ProcessCluster.Setup setup = ProcessCluster.Setup.fromProperties();
    System.out.println("restart: data and logs in " + setup.directory());
    try (ProcessCluster cluster =
        ProcessCluster.start(
            setup
                .withSize(1)
                .withSettings(SETTINGS + setup.settings())
                .withJvmOptions("-Xmx" + heapMib + "m"))) {
      cluster.awaitServing(PATIENCE);
      measure(cluster);
      List<String> failures = cluster.failures();
      failures.forEach(failure -> System.out.println("FAILURE " + failure));
      return failures.isEmpty() && longestSeconds <= maxSeconds ? 0 : 1;
    }
  }

  private void measure(ProcessCluster cluster) throws IOException {
    cluster.kill(NODE);
    emptySeconds = start(cluster, List.of());
    long start = System.nanoTime();
    long written;
    try (OverwriteWorkload load =
        OverwriteWorkload.start(cluster, clients, Integer.MAX_VALUE, valueBytes)) {
      load.awaitBytes((long) entries * valueBytes, PATIENCE);
      written = load.bytes() / valueBytes;
    }
    System.out.printf("%d entries written in %.1f s%n", written, (System.nanoTime() - start) / 1e9);
    measureRestart(cluster, "log", written, false);
    try (GrpcClient client = GrpcClient.builder(cluster.endpoint(NODE)).connect()) {
      var _ = client.admin().withDeadline(PATIENCE).createSnapshot();
    }
    measureRestart(cluster, "snapshot", written, true);
  }

  private void measureRestart(
      ProcessCluster cluster, String what, long records, boolean withSnapshot) throws IOException {
    // Killed first: a running server deletes files that the snapshot has made dispensable.
    cluster.kill(NODE);
    DataDirectory data = new DataDirectory(cluster.data(NODE));
    List<Path> files = new ArrayList<>(data.logFiles());
    if (withSnapshot) {
      files.addAll(data.parts());
    }
    long bytes = files.stream().mapToLong(DataDirectory::size).sum();
    double readSeconds = MachineBaseline.diskReadTime(files).toNanos() / 1e9;
    double seconds = start(cluster, files);
    longestSeconds = Math.max(longestSeconds, seconds);
    System.out.printf(
        "RESULT restart with=%s records=%d mib=%.1f seconds=%.2f empty_seconds=%.2f"
            + " read_seconds=%.2f ratio_beyond_empty=%.1f%n",
        what,
        records,
        bytes / (double) (1 << 20),
        seconds,
        emptySeconds,
        readSeconds,
        (seconds - emptySeconds) / readSeconds);
  }

  /// Starts the server.
  ///
  /// @return seconds until it serves a linearizable read
  private static double start(ProcessCluster cluster, List<Path> files) {
    MachineBaseline.dropFromPageCache(files);
    long start = System.nanoTime();
    cluster.start(NODE);
    try (TestClient client = cluster.connect()) {
      return Await.await("the server to serve a read", PATIENCE)
          .pollInterval(Duration.ofMillis(5))
          .ignoreExceptionsInstanceOf(DEngineException.class)
          .until(
              () -> {
                var _ = client.get(Bytes.of("none"), ReadPolicy.LINEARIZABLE);
                return (System.nanoTime() - start) / 1e9;
              },
              _ -> true);
    }
  }
}
