package dengine.bench.suite;

import dengine.api.AsyncClient;
import dengine.api.Auth;
import dengine.api.Bytes;
import dengine.api.Permission;
import dengine.api.Permission.Access;
import dengine.api.ReadPolicy;
import dengine.api.Role;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.ClosedLoop;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Payload;
import dengine.bench.measure.RandomPuts;
import dengine.bench.measure.Report;
import dengine.bench.measure.Side;
import dengine.chaos.cluster.ClusterCertificates;
import dengine.chaos.cluster.ProcessCluster;
import dengine.client.GrpcClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// P24: what TLS between all, and users whose rights are checked, cost a client. Two clusters of
/// three servers stand side by side and take turns; both have their default settings.
public final class SecurityCost {

  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final String USER = "bench";
  private static final char[] PASSWORD = "correct horse".toCharArray();

  private SecurityCost() {}

  public static void run(BenchOptions options, Report report) throws Exception {
    ProcessCluster.Setup setup =
        ProcessCluster.Setup.fromProperties().withoutProxies().withJvmOptions("-Xmx1g");
    try (ProcessCluster open =
            ProcessCluster.start(setup.withDirectory(setup.directory().resolve("open")));
        ProcessCluster closed =
            ProcessCluster.start(setup.withDirectory(setup.directory().resolve("closed")))) {
      open.awaitServing(PATIENCE);
      secure(closed);
      try (GrpcClient plain = open.client(open.endpoints()).connect();
          GrpcClient secured = closed.client(closed.endpoints()).user(USER, PASSWORD).connect()) {
        for (int inFlight : new int[] {1000, 100, 1}) {
          measure(options, report, plain, secured, inFlight);
        }
      }
    }
  }

  /// Has the cluster take TLS only, and users who sign in.
  private static void secure(ProcessCluster cluster) throws IOException {
    cluster.awaitServing(PATIENCE);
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

  private static void measure(
      BenchOptions options, Report report, GrpcClient plain, GrpcClient secured, int inFlight)
      throws Exception {
    String calls = ", " + inFlight + " in flight";
    List<Side> sides = new ArrayList<>();
    sides.add(new Side("put, open" + calls, RandomPuts.async(plain, options, inFlight)));
    sides.add(new Side("put, secured" + calls, RandomPuts.async(secured, options, inFlight)));
    sides.add(new Side("get, open" + calls, reads(plain, options, inFlight)));
    sides.add(new Side("get, secured" + calls, reads(secured, options, inFlight)));
    Comparison comparison = Comparison.measure(options, sides);
    for (String what : List.of("put", "get")) {
      report.atLeast(
          "P24: " + what + " with TLS and users vs without" + calls,
          comparison,
          what + ", secured" + calls,
          what + ", open" + calls,
          0.85,
          "not measured");
    }
  }

  private static Side.Load reads(GrpcClient client, BenchOptions options, int inFlight) {
    Bytes[] keys = Payload.keys(options.keys());
    AsyncClient async = client.async();
    return ClosedLoop.futures(
        inFlight, keys.length, key -> async.get(keys[key], ReadPolicy.LINEARIZABLE));
  }
}
