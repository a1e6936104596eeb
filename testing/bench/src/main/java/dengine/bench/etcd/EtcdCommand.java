package dengine.bench.etcd;

import com.google.protobuf.ByteString;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Payload;
import dengine.bench.measure.Report;
import dengine.bench.suite.ServerThroughput;
import dengine.engine.file.PortableFiles;
import dengine.fixtures.load.ClosedLoop;
import dengine.fixtures.process.Launcher;
import io.grpc.Channel;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;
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

  /// How long `data` and `growth` leave a cluster idle before they measure its memory.
  private static final Duration REST = Duration.ofSeconds(5);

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
    LARGE,
    /// On a new cluster, so that a restart has only the small keys to load.
    FAILOVER,
    /// A catch-up and restarts from a finished snapshot.
    RECOVERY,
    /// A catch-up and a restart before any snapshot is finished.
    REPLAY,
    /// A snapshot for a follower. Only measured with a delay.
    TRANSFER,
    /// Unary puts in long slots.
    SUSTAINED,
    /// The same through `GrpcClient`.
    CLIENT,
    /// The puts of an ordinary user, compared with those of an administrator.
    USER,
    /// A whole list, read in pages.
    LIST,
    /// A load of ascending keys into a single node.
    ASCENDING,
    /// Range reads of those keys.
    RANGE,
    /// A load of random keys into a single node.
    RANDOM,
    /// Memory, disk use and speed at several sizes.
    DATA,
    /// Sustained puts into large data, over a whole snapshot cycle.
    CYCLE,
    /// RocksDB on a single node, because six copies of this much data need a very large disk.
    GROWTH,
    /// Compared with our own plaintext cluster.
    TLS;

    /// Whether its slots are too short to warm up a new cluster.
    boolean needsWarmCluster() {
      return EnumSet.range(PUT, LARGE).contains(this);
    }
  }

  @Mixin BenchOptions options = new BenchOptions();

  @Mixin SustainedPuts sustained = new SustainedPuts();

  @Option(names = "--etcd", paramLabel = "PROGRAM", description = "etcd's server, 3.5 or later.")
  String binary = "etcd";

  @Option(names = "--nodes", paramLabel = "N", description = "Nodes of each cluster, from 3.")
  int nodes = 3;

  @Option(
      names = "--work",
      paramLabel = "KIND",
      split = ",",
      description = "What is measured: ${COMPLETION-CANDIDATES}.")
  List<Work> work = List.of(Work.values());

  @Option(
      names = "--round-trip",
      paramLabel = "MS",
      description = "Delay the traffic between the nodes, so that a round trip takes this long.")
  int roundTripMillis;

  @Option(names = "--transfer", paramLabel = "MB", description = "The size for `transfer`.")
  int transferSize = 200;

  @Option(names = "--stored", paramLabel = "N", description = "Keys of `recovery` and `replay`.")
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
      description =
          "Sizes for `data`, of which `cycle` takes the largest. The in-memory store needs a"
              + " machine with 12 times that.")
  List<Integer> sizes = List.of(100, 1000);

  @Option(
      names = "--growth",
      paramLabel = "MB",
      description = "`growth` measures this size and a tenth of it. Needs 7 times that on disk.")
  int largestSize = 4000;

  @Option(
      names = "--load",
      paramLabel = "MB",
      description = "The size for `ascending`, `range` and `random`.")
  int loadSize = 400;

  @Option(names = "--listed", paramLabel = "N", description = "Keys that `list` reads.")
  int listedKeys = 60_000;

  @Option(
      names = "--baseline",
      paramLabel = "LAUNCHER",
      description = "Compare with this bin/dengine instead of etcd.")
  String baseline = "";

  @Option(names = "--native-client", description = "`failover` writes through GrpcClient.")
  boolean nativeClient;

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
      run(store, nodes, EnumSet.range(Work.IDLE, Work.LARGE));
      run(store, nodes, Set.of(Work.FAILOVER));
      run(store, nodes, Set.of(Work.RECOVERY));
      run(store, nodes, Set.of(Work.REPLAY));
      if (roundTripMillis > 0) {
        run(store, nodes, Set.of(Work.TRANSFER));
      } else if (work.equals(List.of(Work.TRANSFER))) {
        System.err.println("transfer needs --round-trip");
        return 64;
      }
      run(store, nodes, Set.of(Work.SUSTAINED, Work.CLIENT));
      run(store, nodes, Set.of(Work.USER));
      run(store, nodes, Set.of(Work.LIST));
      run(store, 1, Set.of(Work.ASCENDING, Work.RANGE));
      run(store, 1, Set.of(Work.RANDOM));
      run(store, nodes, Set.of(Work.DATA));
      run(store, nodes, Set.of(Work.CYCLE));
    }
    if (stores.contains("rocksdb")) {
      run("rocksdb", 1, Set.of(Work.GROWTH));
    }
    return 0;
  }

  /// Measures the selected rows of a group on one new pair of clusters.
  private void run(String store, int size, Set<Work> group) throws Exception {
    List<Work> kinds = work.stream().filter(group::contains).distinct().sorted().toList();
    if (kinds.isEmpty()) {
      return;
    }
    Map<String, String> settings = new HashMap<>(Map.of("DENGINE__STORAGE__STATE_MACHINE", store));
    Map<String, String> ofEtcd = Map.of();
    if (group.contains(Work.TRANSFER) || group.contains(Work.RECOVERY)) {
      // Neither side may send its log instead of a snapshot.
      settings.put("DENGINE__RAFT__SNAPSHOT__RETAINED_LOG_ENTRIES", "0");
      ofEtcd = Map.of("ETCD_SNAPSHOT_COUNT", "100", "ETCD_SNAPSHOT_CATCHUP_ENTRIES", "10");
    } else if (group.contains(Work.REPLAY)) {
      settings.put("DENGINE__RAFT__SNAPSHOT__ENABLE", "false");
      ofEtcd =
          Map.of(
              "ETCD_SNAPSHOT_COUNT", "1000000000", "ETCD_SNAPSHOT_CATCHUP_ENTRIES", "1000000000");
    }
    Duration roundTrip = Duration.ofMillis(roundTripMillis);
    var program = new ServerProgram.Dengine(store, ServerProgram.Dengine.LAUNCHER, settings);
    ServerProgram reference =
        baseline.isEmpty()
            ? new ServerProgram.Etcd(binary, ofEtcd)
            : new ServerProgram.Dengine("baseline", baseline, settings);
    Path directory = Files.createTempDirectory(options.dir(), "dengine-bench-");
    try (var other = new ServerCluster(reference, size, directory, roundTrip);
        var ours = new ServerCluster(program, size, directory, roundTrip)) {
      ClusterPair clusters = ClusterPair.suspended(ours, other);
      if (EnumSet.range(Work.IDLE, Work.REPLAY).containsAll(group)) {
        boolean warmUp = kinds.stream().anyMatch(Work::needsWarmCluster);
        clusters.inTurns(cluster -> prepare(cluster, warmUp));
      }
      System.out.println(clusters.heading());
      for (Work each : kinds) {
        measure(each, store, clusters);
      }
    }
    // After a failure the logs stay.
    PortableFiles.deleteTree(directory);
  }

  private static void prepare(ServerCluster cluster, boolean warmUp) throws InterruptedException {
    EtcdCalls calls = cluster.atLeader();
    calls.fillSmallKeys();
    if (warmUp && cluster.isDengine()) {
      EtcdCalls.each(WARM_UP_PUTS, i -> calls.put(i % EtcdCalls.KEYS));
    }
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

  private void measure(Work kind, String store, ClusterPair clusters) throws Exception {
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
      case CYCLE -> {
        DataGrowth growth = growth(clusters, Dataset.ASCENDING);
        growth.growTo(Collections.max(sizes), Duration.ZERO);
        growth.cycle(sustained, store.equals("memory"));
      }
      case GROWTH -> data(clusters, List.of(largestSize / 10, largestSize));
      case TLS -> throw new IllegalArgumentException("TLS starts its own clusters");
      case LEASE -> leases(clusters);
      case FAILOVER -> RecoveryTimes.failover(clusters, options.slots(), nativeClient);
      case RECOVERY, REPLAY -> RecoveryTimes.recovery(clusters, keys, kind == Work.RECOVERY);
      case TRANSFER -> RecoveryTimes.transfer(clusters, transferSize);
      case SUSTAINED -> sustained.unary(clusters);
      case CLIENT -> sustained.client(clusters, 100);
      case USER -> {
        clusters.ours().resume();
        UserPuts.compare(clusters.ours(), options);
      }
      case LIST -> PagedList.compare(clusters, Schedule.of(options), listedKeys);
      case ASCENDING -> ascending(clusters);
      case RANGE -> {
        // If both are selected, `ascending` has measured the ranges already.
        if (!work.contains(Work.ASCENDING)) {
          ascending(clusters);
        }
      }
      case RANDOM -> growth(clusters, Dataset.RANDOM).growTo(loadSize, Duration.ZERO);
      case IDLE -> idle(clusters);
      case LARGE -> largeValues(clusters);
    }
  }

  private DataGrowth growth(ClusterPair clusters, Dataset dataset) {
    return new DataGrowth(clusters, Schedule.of(options), dataset);
  }

  /// One load serves both `ascending` and `range`.
  private void ascending(ClusterPair clusters) throws Exception {
    DataGrowth growth = growth(clusters, Dataset.ASCENDING);
    growth.growTo(loadSize, Duration.ZERO);
    if (work.contains(Work.RANGE)) {
      growth.ranges();
    }
  }

  private void atLeader(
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
            EtcdCalls calls = cluster.atLeader();
            return key -> call.apply(calls, key);
          });
    }
  }

  /// @param calls for a cluster, the call that takes a random number below [EtcdCalls#KEYS]
  private void async(
      ClusterPair clusters,
      String name,
      int callers,
      Function<ServerCluster, IntFunction<CompletableFuture<?>>> calls)
      throws Exception {
    clusters.compare(
        name,
        Schedule.of(options),
        cluster -> {
          IntFunction<CompletableFuture<?>> call = calls.apply(cluster);
          return ClosedLoop.futures(callers, caller -> call.apply(caller.random(EtcdCalls.KEYS)));
        });
  }

  private void largeValues(ClusterPair clusters) throws Exception {
    for (int kib : new int[] {64, 1024}) {
      ByteString value = ByteString.copyFrom(Payload.random(kib << 10));
      atLeader(
          clusters, "put of " + kib + " KiB", (calls, key) -> calls.put("v" + key % 16, value), 8);
    }
  }

  private void watches(ClusterPair clusters) throws Exception {
    for (int count : new int[] {10_000, 100, 1}) {
      Map<ServerCluster, EtcdCalls.Watchers> open = new HashMap<>();
      clusters.inTurns(cluster -> open.put(cluster, cluster.atLeader().watch(count)));
      try (var ours = Objects.requireNonNull(open.get(clusters.ours()));
          var other = Objects.requireNonNull(open.get(clusters.other()))) {
        clusters.compare(
            "put delivered to " + count + " watches",
            Schedule.of(options),
            cluster -> {
              EtcdCalls.Watchers watchers = cluster == clusters.ours() ? ours : other;
              return ClosedLoop.blocking(1, Thread::new, _ -> watchers.deliver());
            });
      }
    }
  }

  /// Each contender needs a lease of its own: the lease is its identity.
  private void lock(ClusterPair clusters) throws Exception {
    List<Integer> leases =
        IntStream.rangeClosed(1, LOCK_CONTENDERS).map(i -> LEASES + i).boxed().toList();
    clusters.inTurns(cluster -> leases.forEach(lease -> cluster.atLeader().grant(lease).join()));
    Queue<Integer> free = new ConcurrentLinkedQueue<>(leases);
    atLeader(
        clusters,
        "lock hand-over",
        (calls, _) -> {
          int lease = free.remove();
          return calls.lockAndUnlock(lease).whenComplete((_, _) -> free.add(lease));
        },
        LOCK_CONTENDERS);
    clusters.inTurns(cluster -> leases.forEach(lease -> cluster.atLeader().revoke(lease).join()));
  }

  /// Each client renews its own lease on an open stream, as etcd's client libraries do.
  private void keepAlives(ClusterPair clusters) throws Exception {
    clusters.inTurns(
        cluster -> {
          EtcdCalls calls = cluster.atLeader();
          EtcdCalls.each(100, i -> calls.grant(2L * LEASES + i));
        });
    List<KeepAliveStream> streams = new ArrayList<>();
    for (int clients : new int[] {100, 10}) {
      clusters.compare(
          "keep-alive, " + clients + " clients",
          Schedule.of(options),
          cluster -> {
            streams.forEach(KeepAliveStream::close);
            streams.clear();
            Channel leader = cluster.channel(cluster.leader());
            for (int i = 0; i < clients; i++) {
              streams.add(new KeepAliveStream(leader, 2L * LEASES + i));
            }
            return ClosedLoop.futures(clients, caller -> streams.get(caller.id()).renew());
          });
    }
    streams.forEach(KeepAliveStream::close);
  }

  private void data(ClusterPair clusters, List<Integer> sizes) throws Exception {
    DataGrowth growth = growth(clusters, Dataset.ASCENDING);
    growth.growTo(0, REST);
    for (int megabytes : sizes.stream().sorted().toList()) {
      growth.growTo(megabytes, REST);
      growth.measure();
      lock(clusters);
    }
  }

  private void leases(ClusterPair clusters) throws Exception {
    clusters.inTurns(
        cluster -> {
          int node = cluster.leader();
          EtcdCalls calls = new EtcdCalls(cluster.channel(node));
          long before = cluster.liveHeap(node);
          EtcdCalls.each(LEASES, i -> calls.grant(i + 1L));
          long each = (cluster.liveHeap(node) - before) / LEASES;
          System.out.println("    " + cluster.name() + ": " + each + " bytes of heap per lease");
        });
    atLeader(
        clusters,
        "renewal of 1000 of 100,000 leases",
        (calls, key) -> calls.renew(1 + key % (LEASES / 1000) * 1000L, 1000),
        4);
  }

  private void idle(ClusterPair clusters) throws Exception {
    Duration time = options.slot().multipliedBy(options.slots());
    clusters.inTurns(
        cluster -> {
          Thread.sleep(options.warmUp());
          Duration before = cluster.cpuTime();
          Thread.sleep(time);
          double share = 100.0 * cluster.cpuTime().minus(before).toNanos() / time.toNanos();
          System.out.printf(
              Locale.ROOT, "    %s: idle, %.1f %% of a core%n", cluster.name(), share);
        });
  }
}
