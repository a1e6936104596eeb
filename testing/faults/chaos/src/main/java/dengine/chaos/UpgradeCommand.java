package dengine.chaos;

import dengine.api.DEngineException;
import dengine.chaos.cluster.Await;
import dengine.chaos.cluster.ClusterCertificates;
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
import dengine.fixtures.process.Launcher;
import dengine.kv.memory.KvStore;
import dengine.tls.TlsFiles;
import dengine.tls.TlsMode;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Option;

/// Upgrades a cluster of the latest release to this build, node by node and under checked load,
/// with a rollback on the way. One node is on RocksDB.
///
/// A server cannot run a service, so each node is an application on the libraries of its release.
/// It listens on all addresses, so the rules for production nodes apply to it.
@Command(
    name = "upgrade",
    description = "A rolling upgrade from the latest release under load, with a rollback.")
final class UpgradeCommand implements Callable<Integer> {

  private static final Duration PATIENCE = Duration.ofMinutes(3);

  /// The highest cluster version of this build. The old release may have the same one.
  private static final String NEW_VERSION =
      new SupportedVersions(new KvStore()).newest().toString();

  private static final String TOO_NEW = "cluster version is " + NEW_VERSION;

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

  private static final String WITHOUT_TLS =
      """
      [security.tls]
      mode = "off"
      """;

  @Option(
      names = "--from",
      paramLabel = "LAUNCHER",
      required = true,
      showDefaultValue = Help.Visibility.NEVER,
      description = "The bin/dengine of the latest release.")
  Path oldLauncher = Path.of("");

  @Option(
      names = "--hold",
      paramLabel = "yes|no",
      description =
          "Set cluster.auto_upgrade = false, roll a node back after all were upgraded, and then "
              + "run `dengine upgrade`. With no, roll a node back halfway, and the cluster "
              + "version must rise automatically.")
  ChaosMain.YesNo hold = ChaosMain.YesNo.YES;

  @Option(
      names = "--tls",
      description = "Require TLS and client certificates, instead of using plaintext.")
  boolean tls;

  @Option(
      names = "--c2",
      description =
          "Let the nodes use the optimizing compiler. They then depend on the JVM options in the "
              + "changelog, and the run takes longer.")
  boolean c2;

  @Option(
      names = "--seed",
      paramLabel = "N",
      showDefaultValue = Help.Visibility.NEVER,
      description = "Decides every random choice. Default: a new one, which is printed.")
  long seed = System.nanoTime();

  @Override
  public Integer call() throws IOException, InterruptedException {
    ProcessCluster.Setup setup = ProcessCluster.Setup.fromProperties().withoutProxies();
    if (c2) {
      setup = setup.withJvmOptions(setup.jvmOptions() + " -XX:TieredStopAtLevel=4");
    }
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
    private final ClusterCertificates certificates;

    Run(ProcessCluster cluster, ProcessCluster.Setup setup) throws IOException {
      this.cluster = cluster;
      this.setup = setup;
      this.rolling = new RollingRestart(cluster, failures::add);
      this.certificates = ClusterCertificates.create(cluster);
    }

    ChaosReport run() throws IOException, InterruptedException {
      try {
        cluster.storeOnRocksDb(ON_ROCKSDB);
        cluster.listenOnAllAddresses();
        if (tls) {
          cluster.connectBy(Optional.of(certificates.client()));
        }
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
      }
    }

    private ChaosReport runUnderLoad() throws IOException, InterruptedException {
      String oldVersion = oldVersion();
      List<String> summaries = new ArrayList<>();
      CheckedLoad load = new CheckedLoad(cluster, CLIENTS, EXPECTED_SECONDS, seed);
      try (load;
          var coordination = CoordinationWorkload.on(cluster, Anomaly.NONE, seed);
          var orders = new OrderWorkload(cluster, seed)) {
        coordination.start();
        upgrade(oldVersion, load, orders);
        await("enough responses")
            .until(
                () ->
                    load.registers.responses() >= MIN_RESPONSES
                        && coordination.missing(MIN_COORDINATION_RESPONSES).isEmpty());
        failures.addAll(coordination.end());
        failures.addAll(orders.end());
        summaries.addAll(List.of(coordination.summary(), orders.summary()));
      }
      failures.addAll(load.checkContents(PATIENCE));
      failures.addAll(cluster.failures());
      summaries.add("acknowledged writes of unique keys " + load.writes.acknowledged());
      ChaosReport.Minimum minimum = new ChaosReport.Minimum(0, MIN_RESPONSES);
      return ChaosReport.of(seed, minimum, new FaultCounts(), load.registers, failures)
          .plus(summaries, List.of());
    }

    private void upgrade(String oldVersion, CheckedLoad load, OrderWorkload orders)
        throws IOException, InterruptedException {
      replace(ON_ROCKSDB, Release.NEW, load, orders);
      replace(2, Release.NEW, load, orders);
      if (!hold.isYes()) {
        replace(2, Release.OLD, load, orders);
        replace(2, Release.NEW, load, orders);
      }
      requireVersion(oldVersion);
      replace(3, Release.NEW, load, orders);
      if (hold.isYes()) {
        awaitOnAll("dengine_cluster_supported_version", NEW_VERSION);
        load.writes.awaitAcknowledged(WRITES_PER_STEP, PATIENCE);
        requireVersion(oldVersion);
        replace(ON_ROCKSDB, Release.OLD, load, orders);
        replace(ON_ROCKSDB, Release.NEW, load, orders);
        awaitOnAll("dengine_cluster_supported_version", NEW_VERSION);
        requireVersion(oldVersion);
        raiseVersion();
      }
      awaitOnAll("dengine_cluster_version", NEW_VERSION);
      System.out.println("the cluster version is " + NEW_VERSION);
      if (oldVersion.equals(NEW_VERSION)) {
        System.out.println("the old release has the same version, so a rollback must still work");
        replace(3, Release.OLD, load, orders);
        replace(3, Release.NEW, load, orders);
      } else if (hold.isYes()) {
        // In memory, so that nothing but the engine's own files can make the old release stop.
        requireRollbackIsRejected(3);
      }
      awaitAgreement();
    }

    /// The cluster version of the old release.
    private String oldVersion() {
      String metric = "dengine_cluster_supported_version";
      String supported = await(metric).until(() -> version(1, metric), text -> !text.contains("?"));
      awaitOnAll("dengine_cluster_version", supported);
      return supported;
    }

    /// Restarts a node with a release, after the cluster has done some work as it is.
    private void replace(int node, Release release, CheckedLoad load, OrderWorkload orders)
        throws IOException {
      load.writes.awaitAcknowledged(WRITES_PER_STEP, PATIENCE);
      boolean led = rolling.stop(node);
      start(node, release);
      awaitReady();
      // Only the leader runs handlers, so a node must lead for its release to use the stored rows,
      // indexes, timers and results.
      cluster.makeLeader(node, PATIENCE);
      orders.awaitAcknowledged(SERVICE_COMMANDS_PER_STEP);
      orders.auditIndexes();
      System.out.printf(
          "node %d%s was %s%n",
          node, led ? ", which led," : "", release == Release.NEW ? "upgraded" : "rolled back");
    }

    private void start(int node, Release release) throws IOException {
      if (release == Release.NEW) {
        upgraded.add(node);
      } else {
        upgraded.remove(node);
      }
      cluster.reconfigure(this::settings);
      Path launcher = release == Release.NEW ? setup.launcher() : oldLauncher;
      ServiceLaunch.use(cluster, node, launcher, true);
      cluster.start(node);
    }

    /// The first two lines continue the table `[cluster]`.
    private String settings(int node) {
      return """
      %s
      %s
      [monitoring]
      http_address = "%s"
      %s
      %s
      %s
      """
          .formatted(
              hold.isYes() && upgraded.contains(node) ? "auto_upgrade = false" : "",
              ServiceLaunch.SETTING,
              port(node).address(),
              SMALL_SNAPSHOTS,
              tls ? certificates.settings(node, TlsMode.REQUIRE) : WITHOUT_TLS,
              setup.settings());
    }

    private MonitoringPort port(int node) {
      return ports.computeIfAbsent(
          node,
          _ -> tls ? certificates.monitoringPort(node) : new MonitoringPort(TestPorts.address()));
    }

    private void awaitReady() {
      for (int node : cluster.nodes()) {
        await("node " + node + " to be ready").until(port(node)::isReady);
      }
    }

    private void raiseVersion() {
      Launcher upgrade = cluster.command("upgrade", "--timeout", "2m");
      if (tls) {
        TlsFiles files = certificates.client();
        upgrade =
            upgrade.environment(
                Map.of(
                    "DENGINE_TLS_CA", files.authority().orElseThrow().toString(),
                    "DENGINE_CERT", files.certificate().orElseThrow().toString(),
                    "DENGINE_KEY", files.key().orElseThrow().toString()));
      }
      var _ = upgrade.run().requireSuccess();
    }

    private void requireRollbackIsRejected(int node) throws IOException, InterruptedException {
      rolling.stop(node);
      ServerLog log = ServerLog.fromNow(cluster.log(node));
      start(node, Release.OLD);
      int code = cluster.awaitEnd(node, PATIENCE);
      List<String> output = log.lines();
      if (code == 0 || output.stream().noneMatch(line -> line.contains(TOO_NEW))) {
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
