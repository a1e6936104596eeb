package dengine.bench.suite;

import dengine.api.Auth;
import dengine.api.Permission;
import dengine.api.Permission.Access;
import dengine.api.ReadPolicy;
import dengine.api.Role;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Report;
import dengine.bench.measure.Sample;
import dengine.bench.measure.StoreLoads;
import dengine.chaos.cluster.ClusterCertificates;
import dengine.chaos.cluster.ProcessCluster;
import dengine.client.GrpcClient;
import dengine.fixtures.load.ClosedLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Throughput and latency of three server processes with default settings, called by a
/// [GrpcClient]. CPU time is that of the servers.
public final class ServerThroughput {

  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final String USER = "bench";
  private static final char[] PASSWORD = "correct horse".toCharArray();

  private record Target(String name, ProcessCluster cluster, GrpcClient client) {}

  private ServerThroughput() {}

  /// The session stream, compared with unary calls.
  public static void protocols(BenchOptions options, Report report) throws Exception {
    try (ProcessCluster cluster = start("grpc");
        GrpcClient unary = cluster.client(cluster.endpoints()).unary().connect();
        GrpcClient stream = cluster.client(cluster.endpoints()).connect()) {
      compare(
          options,
          report,
          new Target("unary", cluster, unary),
          new Target("stream", cluster, stream));
    }
  }

  /// TLS on all connections and a user whose permissions are checked, compared with neither.
  public static void security(BenchOptions options, Report report) throws Exception {
    try (ProcessCluster open = start("open");
        ProcessCluster closed = start("closed")) {
      secure(closed);
      try (GrpcClient plain = open.client(open.endpoints()).connect();
          GrpcClient secured = closed.client(closed.endpoints()).user(USER, PASSWORD).connect()) {
        compare(
            options,
            report,
            new Target("plaintext", open, plain),
            new Target("TLS and users", closed, secured));
      }
    }
  }

  private static ProcessCluster start(String name) throws IOException {
    ProcessCluster.Setup setup =
        ProcessCluster.Setup.fromProperties().withoutProxies().withJvmOptions("-Xmx1g");
    ProcessCluster cluster =
        ProcessCluster.start(setup.withDirectory(setup.directory().resolve(name)));
    cluster.awaitServing(PATIENCE);
    return cluster;
  }

  /// Makes the cluster require TLS and authentication.
  private static void secure(ProcessCluster cluster) throws IOException {
    ClusterCertificates.require(cluster);
    cluster.awaitServing(PATIENCE);
    try (GrpcClient operator = cluster.client(cluster.endpoints()).deadline(PATIENCE).connect()) {
      Auth auth = operator.admin().auth();
      auth.putRole(new Role("app", List.of(Permission.prefix(Access.READ_WRITE, ""))));
      auth.addUser(USER, PASSWORD);
      auth.grant(USER, "app");
      auth.addUser("root", PASSWORD);
      auth.grant("root", Role.ADMIN);
      auth.enable();
    }
  }

  private static void compare(BenchOptions options, Report report, Target... targets)
      throws Exception {
    for (int inFlight : new int[] {1000, 100, 1}) {
      Comparison puts = new Comparison();
      Comparison gets = new Comparison();
      for (Target target : targets) {
        StoreLoads loads = new StoreLoads(target.client, options.keys());
        ClosedLoop put = loads.asyncPuts(inFlight);
        ClosedLoop get = loads.asyncGets(inFlight, ReadPolicy.LINEARIZABLE);
        puts.add(target.name, time -> Sample.timed(put, time, target.cluster::cpuTime));
        gets.add(target.name, time -> Sample.timed(get, time, target.cluster::cpuTime));
      }
      report.add("durable puts, " + inFlight + " in flight", puts.run(options));
      report.add("linearizable gets, " + inFlight + " in flight", gets.run(options));
    }
  }
}
