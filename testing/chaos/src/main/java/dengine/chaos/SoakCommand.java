package dengine.chaos;

import dengine.api.DEngineException;
import dengine.chaos.cluster.ProcessCluster;
import dengine.chaos.cluster.ProcessFootprint;
import dengine.chaos.workload.AcknowledgementGaps;
import dengine.chaos.workload.BurstWorkload;
import dengine.client.GrpcClient;
import dengine.fixtures.load.ClosedLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SynchronizedHistogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// A soak test that runs bursts of load for hours, optionally killing leaders. Without kills, the
/// leader must not change. With kills, each leader must be replaced. No acknowledged write may be
/// lost, and the nodes' memory, threads and open files must not grow.
@Command(
    name = "soak",
    description = {
      "Bursts of writes for minutes or hours, on their own or with kills of the leader.",
      "No election without a kill, nothing lost, and no growth of memory, threads and files."
    })
final class SoakCommand implements Callable<Integer> {

  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final int WRITERS = 200;
  private static final long STEADY_PAUSE_MILLIS = 10;
  private static final long SECONDS_DEAD = 5;

  @Option(names = "--seconds", paramLabel = "N", description = "How long the bursts run.")
  int seconds = 600;

  @Option(names = "--load", paramLabel = "PERCENT", description = "The part of the time with load.")
  int load = 70;

  @Option(
      names = "--kill-every",
      paramLabel = "SECONDS",
      description = "Time between two kills of the leader; 0 for none.")
  int killEvery;

  @Option(
      names = "--keys",
      paramLabel = "N",
      description = "Keys that are written, 256 bytes each.")
  int keys = 100_000;

  @Option(names = "--heap", paramLabel = "MIB", description = "Heap of each node.")
  int heap = 1024;

  @Option(names = "--seed", paramLabel = "N", description = "Determines the bursts.")
  long seed = 1;

  @Override
  public Integer call() throws IOException, InterruptedException {
    ProcessCluster.Setup setup = ProcessCluster.Setup.fromProperties().withoutProxies();
    System.out.println("soak: data and logs in " + setup.directory());
    String memory = "-Xms" + heap + "m -Xmx" + heap + "m";
    try (ProcessCluster cluster = ProcessCluster.start(setup.withJvmOptions(memory));
        GrpcClient client = GrpcClient.connect(cluster.endpoints())) {
      cluster.awaitServing(PATIENCE);
      return new Run(cluster, client).run() ? 0 : 1;
    }
  }

  private final class Run {

    private final ProcessCluster cluster;
    private final GrpcClient client;
    private final BurstWorkload bursts;
    private final AcknowledgementGaps acknowledgements = new AcknowledgementGaps();
    private final Histogram latencies = new SynchronizedHistogram(3);
    private final Histogram gaps = new Histogram(3);
    private final List<ProcessFootprint> footprints = new ArrayList<>();
    private int kills;

    Run(ProcessCluster cluster, GrpcClient client) {
      this.cluster = cluster;
      this.client = client;
      this.bursts = new BurstWorkload(client, WRITERS, Math.max(1, keys / WRITERS), seed);
    }

    boolean run() throws InterruptedException {
      // From the first write on, while the servers are cold: that is when leaders were lost.
      long term = term();
      long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
      try (GrpcClient own = GrpcClient.connect(cluster.endpoints());
          var _ =
              ClosedLoop.blocking(
                      1,
                      Thread.ofPlatform().daemon().name("steady").factory(),
                      _ -> writeAndPause(own))
                  .expecting(DEngineException.class)
                  .start()) {
        Thread load = Thread.ofPlatform().daemon().name("bursts").start(() -> writeInBursts(end));
        observe(end);
        load.join();
      }
      List<String> failures = new ArrayList<>(cluster.failures());
      cluster.awaitAllFollowing(PATIENCE);
      failures.addAll(bursts.lost(client.withDeadline(Duration.ofMinutes(1))));
      return report(term() - term, failures);
    }

    private void writeInBursts(long end) {
      try {
        bursts.fill();
        bursts.run(load, end);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    /// Kills the leader when it is due, and looks at the nodes before that.
    private void observe(long end) throws InterruptedException {
      int every = killEvery == 0 ? 60 : killEvery;
      while (end - System.nanoTime() > TimeUnit.SECONDS.toNanos(every)) {
        TimeUnit.SECONDS.sleep(every);
        ProcessFootprint largest = cluster.largestFootprint();
        footprints.add(largest);
        Duration gap = killEvery == 0 ? acknowledgements.takeLongest() : killLeader();
        gaps.recordValue(gap.toMillis());
        System.out.printf(
            "term=%d acknowledged=%d failed=%d longest_gap_ms=%d memory_mib=%d threads=%d"
                + " files=%d%n",
            term(),
            bursts.acknowledged(),
            bursts.failed(),
            gap.toMillis(),
            largest.memoryBytes() >> 20,
            largest.threads(),
            largest.files());
      }
      TimeUnit.NANOSECONDS.sleep(end - System.nanoTime());
    }

    private Duration killLeader() throws InterruptedException {
      int leader = cluster.awaitLeader(PATIENCE);
      acknowledgements.takeLongest();
      cluster.kill(leader);
      kills++;
      TimeUnit.SECONDS.sleep(SECONDS_DEAD);
      cluster.start(leader);
      return acknowledgements.takeLongest();
    }

    private long term() {
      return client.leader().orElseThrow().term();
    }

    private void writeAndPause(GrpcClient own) throws InterruptedException {
      long start = System.nanoTime();
      try {
        own.put("steady", "small");
        acknowledgements.acknowledged();
      } catch (DEngineException failed) {
        System.out.println("a steady write failed: " + failed);
      }
      latencies.recordValue(System.nanoTime() - start);
      TimeUnit.MILLISECONDS.sleep(STEADY_PAUSE_MILLIS);
    }

    private boolean report(long elections, List<String> failures) {
      if (killEvery == 0 && elections > 0) {
        failures.add(elections + " elections, though no leader was killed");
      }
      if (bursts.acknowledged() == 0) {
        failures.add("nothing was written");
      }
      ProcessFootprint.growth(footprints).ifPresent(failures::add);
      failures.stream().limit(20).forEach(failure -> System.out.println("FAILURE " + failure));
      System.out.printf(
          "RESULT soak passed=%s kills=%d elections=%d acknowledged=%d failed=%d p50_ms=%.1f"
              + " p99_ms=%.1f longest_gap_ms=%d median_gap_ms=%d%n",
          failures.isEmpty() ? "yes" : "no",
          kills,
          elections,
          bursts.acknowledged(),
          bursts.failed(),
          latencies.getValueAtPercentile(50) / 1e6,
          latencies.getValueAtPercentile(99) / 1e6,
          gaps.getMaxValue(),
          gaps.getValueAtPercentile(50));
      return failures.isEmpty();
    }
  }
}
