package dengine.bench.etcd;

import com.google.protobuf.ByteString;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Payload;
import dengine.bench.measure.Report;
import dengine.bench.suite.ServerThroughput;
import dengine.chaos.cluster.Await;
import dengine.fixtures.load.ClosedLoop;
import dengine.fixtures.process.Launcher;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Compares a cluster of our servers with one of etcd, under many kinds of work.
@Command(name = "etcd", description = "Compare d-engine with etcd, using etcd's protocol.")
public final class EtcdCommand implements Callable<Integer> {

  private static final int LEASES = 100_000;
  private static final int LOCK_CONTENDERS = 10;
  private static final int WARM_UP_PUTS = 100_000;

  /// A group of rows. They are measured in this order: large values leave the heap while later work
  /// runs, which would spoil the figure for the heap per lease.
  enum Work {
    IDLE,
    PUT,
    GET,
    FOLLOWERS,
    TXN,
    SCAN,
    WATCH,
    LOCK,
    KEEPALIVE,
    LEASE,
    FAILOVER,
    RECOVERY,
    LARGE,
    /// Runs on new clusters.
    DATA,
    /// RocksDB on a single node, because six copies of this much data need a very large disk.
    GROWTH,
    /// Compared with our own plaintext cluster.
    TLS
  }

  @Mixin BenchOptions options = new BenchOptions();

  @Option(names = "--etcd", paramLabel = "PROGRAM", description = "etcd's server, 3.5 or later.")
  String binary = "etcd";

  @Option(names = "--nodes", paramLabel = "N", description = "Nodes of each cluster, from 3.")
  int nodes = 3;

  @Option(names = "--work", paramLabel = "KIND", split = ",", description = "What is measured.")
  List<Work> work = List.of(Work.values());

  @Option(names = "--stored", paramLabel = "N", description = "Keys that `recovery` stores.")
  int keys = 1_000_000;

  @Option(
      names = "--store",
      paramLabel = "KIND",
      split = ",",
      description = "The stores to measure.")
  List<String> stores = List.of("memory", "rocksdb");

  @Option(
      names = "--data",
      paramLabel = "MB",
      split = ",",
      description = "Sizes for `data`. The in-memory store needs a machine with 12 times that.")
  List<Integer> sizes = List.of(100, 1000);

  @Option(
      names = "--growth",
      paramLabel = "MB",
      description = "`growth` measures this size and a tenth of it. Needs 7 times that on disk.")
  int largestSize = 4000;

  @Option(
      names = "--baseline",
      paramLabel = "LAUNCHER",
      description = "Compare with this bin/dengine instead of etcd.")
  String baseline = "";

  /// For picocli.
  public EtcdCommand() {}

  @Override
  public Integer call() throws Exception {
    if (nodes < 3 || (baseline.isEmpty() && !isInstalled())) {
      System.err.println(
          nodes < 3
              ? "--nodes = " + nodes + ", permitted: 3 or more"
              : binary + " could not be started; install etcd and pass its path with --etcd");
      return 64;
    }
    // First, because it needs a hosts file, which Java ignores once it has parsed any address.
    if (work.contains(Work.TLS)) {
      Report report = new Report("testing/bench/run etcd");
      ServerThroughput.security(options, report);
      report.finish(null);
    }
    for (String store : stores) {
      run(store, nodes, kind -> kind.compareTo(Work.DATA) < 0);
      run(store, nodes, kind -> kind == Work.DATA);
    }
    run("rocksdb", 1, kind -> kind == Work.GROWTH && stores.contains("rocksdb"));
    return 0;
  }

  private void run(String store, int size, Predicate<Work> selected) throws Exception {
    List<Work> kinds = work.stream().filter(selected).distinct().sorted().toList();
    if (kinds.isEmpty()) {
      return;
    }
    var settings = Map.of("DENGINE__STORAGE__STATE_MACHINE", store);
    var program = new ServerProgram.Dengine(store, ServerProgram.Dengine.LAUNCHER, settings);
    ServerProgram reference =
        baseline.isEmpty()
            ? new ServerProgram.Etcd(binary)
            : new ServerProgram.Dengine("baseline", baseline, settings);
    Path directory = Files.createTempDirectory(options.dir(), "dengine-bench-");
    try (var other = new ServerCluster(reference, size, directory);
        var ours = new ServerCluster(program, size, directory)) {
      ClusterPair clusters = new ClusterPair(options, ours, other);
      if (kinds.getFirst().compareTo(Work.DATA) < 0) {
        for (ServerCluster cluster : clusters.both()) {
          EtcdCalls calls = leader(cluster);
          EtcdCalls.each(WARM_UP_PUTS, i -> calls.put(i % EtcdCalls.KEYS));
        }
      }
      System.out.println(clusters.heading());
      for (Work each : kinds) {
        measure(each, clusters);
      }
    }
    // After a failure the logs stay.
    BenchCluster.delete(directory);
  }

  private boolean isInstalled() {
    try {
      Launcher.Result version = Launcher.program(binary, "--version").run();
      System.out.print(version.output());
      return version.exitCode() == 0;
    } catch (UncheckedIOException missing) {
      return false;
    }
  }

  private void measure(Work kind, ClusterPair clusters) throws Exception {
    switch (kind) {
      case PUT -> atLeader(clusters, "put", EtcdCalls::put, 1000, 100, 1);
      case GET -> atLeader(clusters, "get", EtcdCalls::get, 1000, 100, 1);
      case FOLLOWERS ->
          async(
              clusters,
              "get at all " + nodes + " nodes, 1000 in flight",
              1000,
              cluster -> key -> new EtcdCalls(cluster.channel(key % nodes)).get(key));
      case TXN -> atLeader(clusters, "transaction", EtcdCalls::transaction, 100);
      case SCAN -> atLeader(clusters, "range of 10,000 keys", (calls, _) -> calls.scan(), 1);
      case WATCH -> watches(clusters);
      case LOCK -> lock(clusters);
      case KEEPALIVE -> keepAlives(clusters);
      case DATA -> data(clusters, sizes);
      case GROWTH -> data(clusters, List.of(largestSize / 10, largestSize));
      case TLS -> throw new IllegalArgumentException("TLS starts its own clusters");
      case LEASE -> leases(clusters);
      case FAILOVER -> failover(clusters);
      case RECOVERY -> recovery(clusters);
      case IDLE -> idle(clusters);
      case LARGE -> largeValues(clusters);
    }
  }

  private static EtcdCalls leader(ServerCluster cluster) {
    return new EtcdCalls(cluster.channel(cluster.leader()));
  }

  private static void atLeader(
      ClusterPair clusters,
      String name,
      BiFunction<EtcdCalls, Integer, CompletableFuture<?>> call,
      int... inFlight)
      throws Exception {
    for (int callers : inFlight) {
      async(
          clusters,
          name + ", " + callers + " in flight",
          callers,
          cluster -> {
            EtcdCalls calls = leader(cluster);
            return key -> call.apply(calls, key);
          });
    }
  }

  /// @param calls for a cluster, the call that takes a random number below [EtcdCalls#KEYS]
  private static void async(
      ClusterPair clusters,
      String name,
      int callers,
      Function<ServerCluster, IntFunction<CompletableFuture<?>>> calls)
      throws Exception {
    clusters.compare(
        name,
        cluster -> {
          IntFunction<CompletableFuture<?>> call = calls.apply(cluster);
          return ClosedLoop.futures(callers, caller -> call.apply(caller.random(EtcdCalls.KEYS)));
        });
  }

  private static void largeValues(ClusterPair clusters) throws Exception {
    for (int kib : new int[] {64, 1024}) {
      ByteString value = ByteString.copyFrom(Payload.random(kib << 10));
      atLeader(
          clusters, "put of " + kib + " KiB", (calls, key) -> calls.put("v" + key % 16, value), 8);
    }
  }

  private static void watches(ClusterPair clusters) throws Exception {
    for (int count : new int[] {10_000, 100, 1}) {
      try (var ours = leader(clusters.ours()).watch(count);
          var etcd = leader(clusters.other()).watch(count)) {
        clusters.compare(
            "put delivered to " + count + " watches",
            cluster -> {
              EtcdCalls.Watchers watchers = cluster == clusters.ours() ? ours : etcd;
              return ClosedLoop.blocking(1, Thread::new, _ -> watchers.deliver());
            });
      }
    }
  }

  /// Each contender needs a lease of its own: the lease is its identity.
  private static void lock(ClusterPair clusters) throws Exception {
    List<Integer> leases =
        IntStream.rangeClosed(1, LOCK_CONTENDERS).map(i -> LEASES + i).boxed().toList();
    for (ServerCluster cluster : clusters.both()) {
      leases.forEach(lease -> leader(cluster).grant(lease).join());
    }
    Queue<Integer> free = new ConcurrentLinkedQueue<>(leases);
    atLeader(
        clusters,
        "lock hand-over",
        (calls, _) -> {
          int lease = free.remove();
          return calls.lockAndUnlock(lease).whenComplete((_, _) -> free.add(lease));
        },
        LOCK_CONTENDERS);
    for (ServerCluster cluster : clusters.both()) {
      leases.forEach(lease -> leader(cluster).revoke(lease).join());
    }
  }

  /// Opens a stream for each keep-alive, as etcd's own benchmark does.
  private static void keepAlives(ClusterPair clusters) throws Exception {
    for (ServerCluster cluster : clusters.both()) {
      EtcdCalls calls = leader(cluster);
      EtcdCalls.each(100, i -> calls.grant(2L * LEASES + i));
    }
    atLeader(
        clusters, "keep-alive", (calls, key) -> calls.renew(2L * LEASES + key % 100, 1), 100, 10);
  }

  private static void data(ClusterPair clusters, List<Integer> sizes) throws Exception {
    DataGrowth growth = new DataGrowth(clusters);
    growth.growTo(0);
    for (int megabytes : sizes.stream().sorted().toList()) {
      growth.growTo(megabytes);
      growth.measure();
      lock(clusters);
    }
  }

  private static void leases(ClusterPair clusters) throws Exception {
    for (ServerCluster cluster : clusters.both()) {
      int node = cluster.leader();
      EtcdCalls calls = new EtcdCalls(cluster.channel(node));
      long before = cluster.liveHeap(node);
      EtcdCalls.each(LEASES, i -> calls.grant(i + 1L));
      long each = (cluster.liveHeap(node) - before) / LEASES;
      System.out.println("    " + cluster.name() + ": " + each + " bytes of heap per lease");
    }
    atLeader(
        clusters,
        "renewal of 1000 of 100,000 leases",
        (calls, key) -> calls.renew(1 + key % (LEASES / 1000) * 1000L, 1000),
        4);
  }

  /// Kills the leader once for each slot, writes at another node, and starts the first one again.
  private void failover(ClusterPair clusters) {
    for (ServerCluster cluster : clusters.both()) {
      double[] gaps = new double[options.slots()];
      double[] starts = new double[options.slots()];
      for (int i = 0; i < gaps.length; i++) {
        int leader = cluster.leader();
        long killed = System.nanoTime();
        cluster.kill(leader);
        gaps[i] = secondsUntil(killed, cluster, (leader + 1) % nodes, calls -> calls.put(0));
        starts[i] = secondsToRestart(cluster, leader);
      }
      System.out.printf(
          Locale.ROOT,
          "    %s: writes %.2f s after its leader is killed, which reads %.2f s after its start%n",
          cluster.name(),
          Comparison.median(gaps),
          Comparison.median(starts));
    }
  }

  /// A follower misses the writing of all keys and catches up; then it is killed, and stopped.
  private void recovery(ClusterPair clusters) throws InterruptedException {
    for (ServerCluster cluster : clusters.both()) {
      int follower = (cluster.leader() + 1) % nodes;
      cluster.kill(follower);
      long start = System.nanoTime();
      leader(cluster).fill(keys);
      double written = (System.nanoTime() - start) / 1e9;
      double caughtUp = secondsToRestart(cluster, follower);
      cluster.kill(follower);
      double afterKill = secondsToRestart(cluster, follower);
      cluster.stop(follower);
      System.out.printf(
          Locale.ROOT,
          "    %s: takes %,d keys in %.1f s; a follower without them reads %.1f s after its start,"
              + " %.1f s after a kill, %.1f s after a stop%n",
          cluster.name(),
          keys,
          written,
          caughtUp,
          afterKill,
          secondsToRestart(cluster, follower));
    }
  }

  static double secondsToRestart(ServerCluster cluster, int node) {
    cluster.restart(node);
    return secondsUntil(System.nanoTime(), cluster, node, calls -> calls.get(0));
  }

  private void idle(ClusterPair clusters) throws InterruptedException {
    Thread.sleep(options.warmUp());
    Duration time = options.slot().multipliedBy(options.slots());
    List<Duration> before = clusters.both().stream().map(ServerCluster::processorTime).toList();
    Thread.sleep(time);
    for (int i = 0; i < before.size(); i++) {
      ServerCluster cluster = clusters.both().get(i);
      double share =
          100.0 * cluster.processorTime().minus(before.get(i)).toNanos() / time.toNanos();
      System.out.printf(
          Locale.ROOT, "    %s: idle, %.1f %% of a processor%n", cluster.name(), share);
    }
  }

  /// Calls are given up soon: one that was passed on to a dead leader may never be answered.
  private static double secondsUntil(
      long start, ServerCluster cluster, int node, Function<EtcdCalls, CompletableFuture<?>> call) {
    EtcdCalls calls = new EtcdCalls(cluster.channel(node), Duration.ofMillis(100));
    Await.await("an answer of " + cluster.name(), ServerCluster.PATIENCE)
        .ignoreExceptionsInstanceOf(CompletionException.class)
        .untilAsserted(
            () -> {
              cluster.channel(node).resetConnectBackoff();
              call.apply(calls).join();
            });
    return (System.nanoTime() - start) / 1e9;
  }
}
