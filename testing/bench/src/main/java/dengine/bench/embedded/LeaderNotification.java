package dengine.bench.embedded;

import static dengine.bench.cluster.BenchCluster.PATIENCE;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dengine.api.Lifecycle;
import dengine.api.NodeState;
import dengine.bench.cluster.InProcessCluster;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Latencies;
import dengine.bench.measure.Report;
import dengine.embedded.EmbeddedEngine;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.HdrHistogram.Histogram;

/// How soon a lifecycle listener learns that its node has become the leader. Three nodes transfer
/// leadership in a circle.
///
/// A state has no timestamp, so a thread polls [Lifecycle#state] to see when it changes. That
/// thread can be late too, which makes the delay look shorter. The time since the transfer was
/// requested is therefore reported as well: it includes the election, and is an upper bound.
final class LeaderNotification {

  private final InProcessCluster cluster;
  private final Histogram sinceRequest = new Histogram(3);

  private LeaderNotification(InProcessCluster cluster) {
    this.cluster = cluster;
  }

  static void run(BenchOptions options, Report report) throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(options)) {
      // Elections are slow, so the JIT compiler needs longer than for other operations.
      Latencies.during(options.warmUp().multipliedBy(2), new LeaderNotification(cluster)::transfer);
      LeaderNotification measured = new LeaderNotification(cluster);
      report.add(
          "new leader: state change until its listener runs",
          Latencies.during(options.measuredTime(), measured::transfer));
      report.add("new leader: transfer request until its listener runs", measured.sinceRequest);
    }
  }

  /// Returns by how many nanoseconds the listener was later than the polling thread.
  private long transfer() throws Exception {
    EmbeddedEngine leader = cluster.node(cluster.node(1).waitReady(PATIENCE).id());
    long term = leader.lifecycle().await(NodeState::isLeader, PATIENCE).term();
    EmbeddedEngine next = cluster.node(leader.nodeId() % 3 + 1);
    Lifecycle lifecycle = next.lifecycle();
    CompletableFuture<Long> notified = new CompletableFuture<>();
    try (var _ =
        lifecycle.watch(
            state -> {
              if (state.isLeader() && state.term() > term) {
                notified.complete(System.nanoTime());
              }
            })) {
      long requested = System.nanoTime();
      CompletableFuture<Void> transferred = leader.node().transferLeadership(next.nodeId());
      while (!lifecycle.state().isLeader() && !transferred.isCompletedExceptionally()) {
        if (System.nanoTime() - requested > PATIENCE.toNanos()) {
          throw new TimeoutException("node " + next.nodeId() + " does not become leader");
        }
        Thread.onSpinWait();
      }
      long changed = System.nanoTime();
      transferred.get(PATIENCE.toNanos(), NANOSECONDS);
      long heard = notified.get(PATIENCE.toNanos(), NANOSECONDS);
      sinceRequest.recordValue(heard - requested);
      for (int id = 1; id <= 3; id++) {
        cluster.node(id).lifecycle().await(now -> now.isServing() && now.term() > term, PATIENCE);
      }
      return Math.max(0, heard - changed);
    }
  }
}
