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

/// How soon a lifecycle listener learns that its node has become the leader. Three nodes transfer
/// leadership in a circle.
///
/// A state has no timestamp, so the time starts when the transfer is requested. It includes the
/// election, and is an upper bound.
final class LeaderNotification {

  private final InProcessCluster cluster;

  private LeaderNotification(InProcessCluster cluster) {
    this.cluster = cluster;
  }

  static void run(BenchOptions options, Report report) throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(options)) {
      // Elections are slow, so the JIT compiler needs longer than for other operations.
      LeaderNotification nodes = new LeaderNotification(cluster);
      Latencies.during(options.warmUp().multipliedBy(2), nodes::transfer);
      report.add(
          "new leader: transfer request until its listener runs",
          Latencies.during(options.measuredTime(), nodes::transfer));
    }
  }

  /// Returns the nanoseconds until the listener has run.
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
      transferred.get(PATIENCE.toNanos(), NANOSECONDS);
      long heard = notified.get(PATIENCE.toNanos(), NANOSECONDS);
      for (int id = 1; id <= 3; id++) {
        cluster.node(id).lifecycle().await(now -> now.isServing() && now.term() > term, PATIENCE);
      }
      return heard - requested;
    }
  }
}
