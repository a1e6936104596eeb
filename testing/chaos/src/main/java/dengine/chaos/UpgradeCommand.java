package dengine.chaos;

import dengine.api.DEngineException;
import dengine.chaos.cluster.Await;
import dengine.chaos.cluster.Installation;
import dengine.chaos.cluster.MonitoringPort;
import dengine.chaos.cluster.ProcessCluster;
import dengine.chaos.cluster.ServerLog;
import dengine.chaos.cluster.TestClient;
import dengine.chaos.coordination.CoordinationWorkload;
import dengine.chaos.nemesis.FaultCounts;
import dengine.chaos.service.OrderWorkload;
import dengine.chaos.service.ServiceLaunch;
import dengine.chaos.workload.Anomaly;
import dengine.chaos.workload.RegisterWorkload;
import dengine.engine.replica.SupportedVersions;
import dengine.fixtures.TestPorts;
import dengine.kv.KvStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Option;

/// Upgrades a cluster of release 0.2.0 or later to this build, node by node and under checked load,
/// with rollbacks on the way. One node is on RocksDB.
///
/// A server cannot run a service. So if the old release has tables, each node is an application on
/// the libraries of its release, and the load includes one of its services.
@Command(
    name = "upgrade",
    description = "A rolling upgrade from an earlier release under load, with rollbacks.")
final class UpgradeCommand implements Callable<Integer> {

  private static final Duration PATIENCE = Duration.ofMinutes(3);

  /// The highest cluster version of this build. The old release may have the same one.
  private static final String NEW_VERSION =
      new SupportedVersions(new KvStore()).newest().toString();

  /// Release 0.2.0 cannot read the identity file. Later releases find the cluster version in it,
  /// unless 0.3.0 first finds a manifest that was written since.
  private static final Pattern TOO_NEW =
      Pattern.compile(
          "IDENTITY|\\.snap has format 3,|cluster version is " + Pattern.quote(NEW_VERSION));

  private static final int ON_ROCKSDB = 1;

  /// Few, because the clients compete for the CPU with the servers that are starting.
  private static final int CLIENTS = 2;

  private static final int EXPECTED_SECONDS = 180;
  private static final int MIN_RESPONSES = 1_000;
  private static final int MIN_COORDINATION_RESPONSES = 5;

  /// With the other clients' writes, more than lie between two snapshots. So each release opens
  /// snapshots that the other has written.
  private static final int WRITES_PER_STEP = 250;

  private static final int SERVICE_COMMANDS_PER_STEP = 10;

  /// A node that was down for a restart then catches up from a snapshot, often the other release's.
  private static final String SMALL_SNAPSHOTS =
      """
      [raft.snapshot]
      max_log_entries_before_snapshot = 400
      retained_log_entries = 400
      """;

  @Option(
      names = "--from",
      paramLabel = "LAUNCHER",
      required = true,
      showDefaultValue = Help.Visibility.NEVER,
      description = "The bin/dengine of release 0.2.0 or later.")
  Path oldLauncher = Path.of("");

  @Option(
      names = "--hold",
      paramLabel = "yes|no",
      description =
          "Set cluster.auto_upgrade = false, roll a node back after all were upgraded, and then "
              + "run `dengine upgrade`. With no, the cluster version must rise automatically.")
  ChaosMain.YesNo hold = ChaosMain.YesNo.YES;

  @Option(
      names = "--seed",
      paramLabel = "N",
      showDefaultValue = Help.Visibility.NEVER,
      description = "Decides every random choice. Default: a new one, which is printed.")
  long seed = System.nanoTime();

  @Override
  public Integer call() throws IOException, InterruptedException {
    ProcessCluster.Setup setup = ProcessCluster.Setup.fromProperties();
    System.out.println("upgrade: seed " + seed + ", data and logs in " + setup.directory());
    try (ProcessCluster cluster = ProcessCluster.create(setup)) {
      ChaosReport report = new Run(cluster, setup).run();
      report.print(System.out);
      return report.passed() ? 0 : 1;
    }
  }

  private enum Release {
    OLD,
    NEW
  }

  private final class Run {
    private final ProcessCluster cluster;
    private final ProcessCluster.Setup setup;
    private final List<String> failures = new ArrayList<>();
    private final RollingRestart rolling;
    private final Map<Integer, MonitoringPort> ports = new HashMap<>();
    private final Set<Integer> upgraded = new HashSet<>();
    private final boolean withService;
    private final boolean withIndexes;

    private Optional<OrderWorkload> orders = Optional.empty();

    Run(ProcessCluster cluster, ProcessCluster.Setup setup) throws IOException {
      this.cluster = cluster;
      this.setup = setup;
      this.rolling = new RollingRestart(cluster, failures::add);
      Optional<Installation> old = Installation.of(oldLauncher);
      this.withService = old.filter(Installation::hasTables).isPresent();
      this.withIndexes = old.filter(Installation::hasIndexes).isPresent();
    }

    ChaosReport run() throws IOException, InterruptedException {
      try {
        cluster.storeOnRocksDb(ON_ROCKSDB);
        for (int node : cluster.nodes()) {
          start(node, Release.OLD);
        }
        awaitReady();
        return runUnderLoad();
      } catch (IllegalStateException
          | ConditionTimeoutException
          | TerminalFailureException failed) {
        failures.add(failed.toString());
        failures.addAll(cluster.failures());
        return new ChaosReport(List.of(cluster.diagnostics()), failures);
      } finally {
        orders.ifPresent(OrderWorkload::close);
      }
    }

    private ChaosReport runUnderLoad() throws IOException, InterruptedException {
      try (var coordination = CoordinationWorkload.on(cluster, Anomaly.NONE, seed)) {
        coordination.start();
        CheckedLoad load = new CheckedLoad(cluster, CLIENTS, EXPECTED_SECONDS, seed);
        try (load) {
          upgrade(load);
          await("enough responses")
              .until(
                  () ->
                      load.registers.responses() >= MIN_RESPONSES
                          && coordination.missing(MIN_COORDINATION_RESPONSES).isEmpty());
        }
        failures.addAll(coordination.end());
        if (orders.isPresent()) {
          failures.addAll(orders.get().end());
        }
        failures.addAll(load.checkContents(PATIENCE));
        failures.addAll(cluster.failures());
        ChaosReport.Minimum minimum = new ChaosReport.Minimum(0, MIN_RESPONSES);
        String written = "acknowledged writes of unique keys " + load.writes.acknowledged();
        return ChaosReport.of(seed, minimum, new FaultCounts(), load.registers, failures)
            .plus(List.of(written, coordination.summary()), List.of())
            .plus(orders.map(OrderWorkload::summary).stream().toList(), List.of());
      }
    }

    private void upgrade(CheckedLoad load) throws IOException, InterruptedException {
      String oldVersion = oldVersion();
      if (withService) {
        orders = Optional.of(new OrderWorkload(cluster.endpoints(), seed));
      }
      replace(ON_ROCKSDB, Release.NEW, load);
      replace(2, Release.NEW, load);
      replace(2, Release.OLD, load);
      replace(2, Release.NEW, load);
      requireVersion(oldVersion);
      replace(3, Release.NEW, load);
      if (hold.isYes()) {
        awaitOnAll("dengine_cluster_supported_version", NEW_VERSION);
        load.writes.awaitAcknowledged(WRITES_PER_STEP, PATIENCE);
        requireVersion(oldVersion);
        replace(ON_ROCKSDB, Release.OLD, load);
        replace(ON_ROCKSDB, Release.NEW, load);
        awaitOnAll("dengine_cluster_supported_version", NEW_VERSION);
        requireVersion(oldVersion);
        raiseVersion();
      }
      awaitOnAll("dengine_cluster_version", NEW_VERSION);
      System.out.println("the cluster version is " + NEW_VERSION);
      if (oldVersion.equals(NEW_VERSION)) {
        System.out.println("the old release has the same version, so a rollback must still work");
        replace(3, Release.OLD, load);
        replace(3, Release.NEW, load);
      } else {
        // In memory, so that nothing but the engine's own files can make the old release stop.
        requireRollbackIsRejected(3);
      }
      awaitAgreement();
    }

    /// The cluster version of the old release. Release 0.2.0 has no metric for it.
    private String oldVersion() {
      String metric = "dengine_cluster_supported_version";
      Optional<String> page = await("metrics").until(port(1)::metrics, Optional::isPresent);
      if (!page.orElseThrow().contains(metric)) {
        return "1.1";
      }
      String supported = await(metric).until(() -> version(1, metric), text -> !text.contains("?"));
      awaitOnAll("dengine_cluster_version", supported);
      return supported;
    }

    /// Restarts a node with a release, after the cluster has done some work as it is.
    private void replace(int node, Release release, CheckedLoad load) throws IOException {
      load.writes.awaitAcknowledged(WRITES_PER_STEP, PATIENCE);
      boolean led = rolling.stop(node);
      start(node, release);
      awaitReady();
      orders.ifPresent(workload -> runServiceOn(node, workload));
      System.out.printf(
          "node %d%s was %s%n",
          node, led ? ", which led," : "", release == Release.NEW ? "upgraded" : "rolled back");
    }

    /// Only the leader runs handlers, so a node must lead for its release to use the stored rows,
    /// indexes, timers and results.
    private void runServiceOn(int node, OrderWorkload workload) {
      cluster.makeLeader(node, PATIENCE);
      workload.awaitAcknowledged(SERVICE_COMMANDS_PER_STEP);
      if (withIndexes) {
        workload.auditIndexes();
      }
    }

    private void start(int node, Release release) throws IOException {
      if (release == Release.NEW) {
        upgraded.add(node);
      } else {
        upgraded.remove(node);
      }
      cluster.reconfigure(this::settings);
      Path launcher = release == Release.NEW ? setup.launcher() : oldLauncher;
      if (withService) {
        ServiceLaunch.use(cluster, node, launcher, withIndexes);
      } else {
        cluster.launchWith(node, launcher);
      }
      cluster.start(node);
    }

    /// The first two lines continue the table `[cluster]`. Release 0.2.0 knows neither setting.
    private String settings(int node) {
      return """
      %s
      %s
      [monitoring]
      http_address = "%s"
      %s
      %s
      """
          .formatted(
              hold.isYes() && upgraded.contains(node) ? "auto_upgrade = false" : "",
              withService ? ServiceLaunch.SETTING : "",
              port(node).address(),
              SMALL_SNAPSHOTS,
              setup.settings());
    }

    private MonitoringPort port(int node) {
      return ports.computeIfAbsent(node, _ -> new MonitoringPort("127.0.0.1:" + TestPorts.port()));
    }

    private void awaitReady() {
      for (int node : cluster.nodes()) {
        await("node " + node + " to be ready").until(port(node)::isReady);
      }
    }

    private void raiseVersion() {
      var _ = cluster.command("upgrade", "--timeout", "2m").run().requireSuccess();
    }

    private void requireRollbackIsRejected(int node) throws IOException, InterruptedException {
      rolling.stop(node);
      ServerLog log = ServerLog.fromNow(cluster.log(node));
      start(node, Release.OLD);
      int code = cluster.awaitEnd(node, PATIENCE);
      List<String> output = log.lines();
      if (code == 0 || output.stream().noneMatch(TOO_NEW.asPredicate())) {
        throw new IllegalStateException(
            "the old release did not reject the directory: exit code " + code + ", " + output);
      }
      System.out.printf(
          "the old release rejects node %d's directory: %s%n", node, output.getLast());
      start(node, Release.NEW);
      awaitReady();
    }

    /// Waits until every node has compared a state that is newer than the current one, and sees all
    /// members agree.
    private void awaitAgreement() {
      long now;
      try (TestClient client = cluster.connect()) {
        now =
            await("a read")
                .ignoreExceptionsInstanceOf(DEngineException.class)
                .until(() -> client.getMany(List.of(RegisterWorkload.STEADY)), _ -> true)
                .revision();
      }
      for (int node : cluster.nodes()) {
        await("node " + node + " to agree with a majority after index " + now)
            .until(() -> port(node).metric("dengine_replica_agreed_index").orElse(0L) > now);
        for (int member : cluster.nodes()) {
          String[] labels = {"member=\"" + member + '"', "state=\"agrees\""};
          await("node " + node + " to see that member " + member + " agrees")
              .until(() -> port(node).metric("dengine_replica_state", labels).orElse(0L) == 1);
        }
      }
      System.out.println("all nodes report equal digests after index " + now);
    }

    private void awaitOnAll(String metric, String version) {
      for (int node : cluster.nodes()) {
        await(metric + " of node " + node).until(() -> version(node, metric), version::equals);
      }
    }

    private void requireVersion(String expected) {
      for (int node : upgraded) {
        String found =
            await("the metrics of node " + node)
                .until(() -> version(node, "dengine_cluster_version"), text -> !text.contains("?"));
        if (!found.equals(expected)) {
          throw new IllegalStateException(
              "node " + node + " has cluster version " + found + " instead of " + expected);
        }
      }
    }

    /// Such as `2.2`, with `?` for a part that the node does not report.
    private String version(int node, String metric) {
      return Stream.of("engine", "state_machine")
          .map(part -> port(node).metric(metric, "part=\"" + part + '"'))
          .map(value -> value.map(String::valueOf).orElse("?"))
          .collect(Collectors.joining("."));
    }

    private ConditionFactory await(String what) {
      return Await.await(what, PATIENCE)
          .pollInterval(Duration.ofMillis(200))
          .failFast("a node has failed", () -> !cluster.failures().isEmpty());
    }
  }
}
