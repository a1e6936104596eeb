package dengine.bench.etcd;

import com.google.protobuf.ByteString;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Payload;
import dengine.chaos.cluster.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.ObjDoubleConsumer;

/// Measures how long failovers, restarts and catch-ups take.
final class RecoveryTimes {

  private static final int MB = 1_000_000;
  private static final int VALUE_BYTES = 100_000;

  private RecoveryTimes() {}

  /// Kills the leader, writes at another node, and restarts the first one. Prints the medians.
  ///
  /// @param nativeClient whether d-engine gets its write from a `GrpcClient`
  static void failover(ClusterPair clusters, int kills, boolean nativeClient) throws Exception {
    Map<String, List<Failover>> results = new LinkedHashMap<>();
    // One kill per turn, because this process compiles its own code during the first ones.
    for (int i = 0; i < kills; i++) {
      clusters.inTurns(
          cluster ->
              results
                  .computeIfAbsent(cluster.name(), _ -> new ArrayList<>())
                  .add(killLeader(cluster, nativeClient)));
    }
    results.forEach(
        (name, all) ->
            System.out.printf(
                Locale.ROOT,
                "    %s: writes %.2f s after its leader is killed, which reads %.2f s after its"
                    + " start%n",
                name,
                Comparison.median(all.stream().mapToDouble(Failover::pause).toArray()),
                Comparison.median(all.stream().mapToDouble(Failover::restart).toArray())));
  }

  private record Failover(double pause, double restart) {}

  private static Failover killLeader(ServerCluster cluster, boolean nativeClient) {
    int leader = cluster.leader();
    int other = (leader + 1) % cluster.size();
    Runnable write =
        nativeClient && cluster.isDengine()
            ? () -> cluster.client().put("failover", "")
            : () -> await(cluster, other, ServerCluster.PATIENCE, at -> at.put(0));
    write.run(); // connects
    long killed = System.nanoTime();
    cluster.kill(leader);
    write.run();
    double pause = secondsSince(killed);
    double restart = secondsToRestart(cluster, leader, ServerCluster.PATIENCE);
    // Otherwise the next turn would move leadership back, and kill the same node again.
    var _ = cluster.leader();
    return new Failover(pause, restart);
  }

  /// A follower misses the load of all keys and catches up. Then it is killed and restarted.
  ///
  /// @param snapshot whether it gets a snapshot of all keys instead of the log. The settings of the
  ///     clusters must rule out the alternative.
  static void recovery(ClusterPair clusters, int keys, boolean snapshot) throws Exception {
    Map<String, List<Double>> results = new LinkedHashMap<>();
    clusters.inTurns(
        cluster -> {
          ObjDoubleConsumer<String> report =
              (what, seconds) -> {
                System.out.printf(
                    Locale.ROOT, "    %s: %s, %.1f s%n", cluster.name(), what, seconds);
                results.computeIfAbsent(what, _ -> new ArrayList<>()).add(seconds);
              };
          int follower = (cluster.leader() + 1) % cluster.size();
          DoubleSupplier restart =
              () -> secondsToRestart(cluster, follower, ServerCluster.PATIENCE);
          cluster.kill(follower);
          long start = System.nanoTime();
          cluster.atLeader().fill(keys);
          if (!snapshot) {
            report.accept("load of " + keys + " keys", secondsSince(start));
          } else if (cluster.isDengine()) {
            cluster.client().admin().createSnapshot();
          }
          cluster.awaitIdle();
          String source = snapshot ? ", with a snapshot" : ", without a snapshot";
          report.accept("catch-up" + source, restart.getAsDouble());
          cluster.kill(follower);
          report.accept("restart after a kill" + source, restart.getAsDouble());
          if (snapshot) {
            cluster.stop(follower);
            report.accept("restart after a clean shutdown", restart.getAsDouble());
          }
        });
    results.forEach((what, seconds) -> clusters.print(what + ", s", seconds));
  }

  /// A follower misses a load, and needs a snapshot. The transfer is timed at the proxy, from its
  /// first MB until the size of the data has passed. etcd syncs the file only after that, so the
  /// time from the follower's start until it serves a write is printed too.
  static void transfer(ClusterPair clusters, int megabytes) throws Exception {
    List<Double> seconds = new ArrayList<>();
    List<Double> untilServing = new ArrayList<>();
    clusters.inTurns(
        cluster -> {
          int leader = cluster.leader();
          int follower = (leader + 1) % cluster.size();
          cluster.kill(follower);
          ByteString value = ByteString.copyFrom(Payload.random(VALUE_BYTES));
          cluster
              .atLeader()
              .fill(0, megabytes * (MB / VALUE_BYTES), 1, key -> "t" + key, _ -> value);
          if (cluster.isDengine()) {
            cluster.client().admin().createSnapshot();
          }
          cluster.awaitIdle();
          long before = cluster.bytesSentTo(follower);
          cluster.restart(follower);
          long launched = System.nanoTime();
          awaitBytes(cluster, follower, before + MB);
          long start = System.nanoTime();
          awaitBytes(cluster, follower, before + (long) megabytes * MB);
          seconds.add(secondsSince(start));
          await(cluster, follower, ServerCluster.PATIENCE, calls -> calls.put(0));
          untilServing.add(secondsSince(launched));
        });
    clusters.print("transfer of " + megabytes + " MB, s", seconds);
    clusters.print("from the follower's start until it serves a write, s", untilServing);
  }

  private static void awaitBytes(ServerCluster cluster, int node, long bytes) {
    Await.await("a snapshot of " + cluster.name(), ServerCluster.PATIENCE)
        .pollInterval(Duration.ofMillis(2))
        .until(() -> cluster.bytesSentTo(node) >= bytes);
  }

  /// Starts a node, and returns the time until its first linearizable read of small key 0.
  static double secondsToRestart(ServerCluster cluster, int node, Duration timeout) {
    cluster.restart(node);
    long start = System.nanoTime();
    await(cluster, node, timeout, calls -> calls.get(0));
    return secondsSince(start);
  }

  static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  /// Uses a short deadline, because a call that was forwarded to a dead leader may never complete.
  private static void await(
      ServerCluster cluster,
      int node,
      Duration timeout,
      Function<EtcdCalls, CompletableFuture<?>> call) {
    EtcdCalls calls =
        new EtcdCalls(
            cluster.channel(node),
            Duration.ofMillis(100).plus(cluster.roundTrip().multipliedBy(4)));
    Await.await("a response from " + cluster.name(), timeout)
        .failFast("node " + (node + 1) + " has exited", () -> !cluster.isRunning(node))
        .ignoreExceptionsInstanceOf(CompletionException.class)
        .untilAsserted(
            () -> {
              cluster.channel(node).resetConnectBackoff();
              call.apply(calls).join();
            });
  }
}
