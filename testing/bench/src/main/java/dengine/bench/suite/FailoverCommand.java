package dengine.bench.suite;

import dengine.api.DEngineException;
import dengine.api.RejectedException;
import dengine.chaos.cluster.Await;
import dengine.chaos.cluster.ProcessCluster;
import dengine.client.GrpcClient;
import dengine.fixtures.load.ClosedLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Failover time: how long a client that writes all the time gets no acknowledgement when the
/// leader is killed.
///
/// Each gap is the time between the last acknowledgement before the kill and the first one after
/// it. The three servers have default settings; one client has one write at a time.
@Command(
    name = "failover",
    description =
        "The gap in acknowledgements when the leader of three server processes is killed.")
public final class FailoverCommand implements Callable<Integer> {

  private static final Duration PATIENCE = Duration.ofMinutes(3);

  /// After all nodes follow the leader again, so that they have caught up.
  private static final long MILLIS_BETWEEN_KILLS = 2_000;

  @Option(names = "--kills", paramLabel = "N", description = "How many leaders are killed.")
  int kills = 20;

  private final AtomicLong lastAcknowledged = new AtomicLong();
  private final AtomicLong unknown = new AtomicLong();

  /// Prints each gap, the median and the largest.
  @Override
  public Integer call() throws IOException, InterruptedException {
    ProcessCluster.Setup setup = ProcessCluster.Setup.fromProperties();
    try (ProcessCluster cluster = ProcessCluster.start(setup.withJvmOptions("-Xmx512m"))) {
      cluster.awaitServing(PATIENCE);
      Histogram gaps = new Histogram(3);
      try (GrpcClient client =
              GrpcClient.builder(cluster.endpoints())
                  .deadline(ProcessCluster.CLIENT_DEADLINE)
                  .connect();
          var _ =
              ClosedLoop.blocking(1, Thread::new, caller -> write(client, caller.sequence()))
                  .start()) {
        for (int kill = 1; kill <= kills; kill++) {
          cluster.awaitAllFollowing(PATIENCE);
          TimeUnit.MILLISECONDS.sleep(MILLIS_BETWEEN_KILLS);
          int leader = cluster.awaitLeader(PATIENCE);
          long gap = gapAfterKilling(cluster, leader);
          gaps.recordValue(gap);
          System.out.printf("kill %d: leader was node %d, gap %.0f ms%n", kill, leader, gap / 1e6);
        }
      }
      System.out.printf(
          "kills %d, gap median %.0f ms, maximum %.0f ms, writes of unknown outcome %d%n",
          kills, gaps.getValueAtPercentile(50) / 1e6, gaps.getMaxValue() / 1e6, unknown.get());
    }
    return 0;
  }

  private long gapAfterKilling(ProcessCluster cluster, int leader) throws InterruptedException {
    cluster.kill(leader);
    // A response that the dead leader had sent may still arrive, and must not end the gap. Later
    // acknowledgements are the next leader's.
    TimeUnit.MILLISECONDS.sleep(5);
    long last = lastAcknowledged.get();
    long next =
        Await.await("an acknowledgement by the next leader", PATIENCE)
            .pollInterval(Duration.ofMillis(1))
            .until(lastAcknowledged::get, time -> time != last);
    cluster.start(leader);
    return next - last;
  }

  private void write(GrpcClient client, long number) {
    try {
      client.put("failover", "v" + number);
      lastAcknowledged.set(System.nanoTime());
    } catch (RejectedException tryAgain) {
      // Nothing was written; the next attempt follows.
    } catch (DEngineException lost) {
      unknown.incrementAndGet();
    }
  }
}
