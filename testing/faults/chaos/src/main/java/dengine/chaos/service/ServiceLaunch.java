package dengine.chaos.service;

import dengine.chaos.cluster.Installation;
import dengine.chaos.cluster.ProcessCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Puts a [ServiceMain] in the place of a server, because a server cannot run a service.
public final class ServiceLaunch {

  /// Such a node's settings must begin with this line, which continues the table `[cluster]`.
  public static final String SETTING = "serve_clients = true\n";

  /// What the manual tells an application to pass. A production node does not start without it.
  private static final List<String> SAFE_COMPILER =
      List.of(
          "-XX:+IgnoreUnrecognizedVMOptions",
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-ReduceAllocationMerges");

  private ServiceLaunch() {}

  /// Makes a node run the services, from its next start on.
  ///
  /// @param launcher the `bin/dengine` of the release whose libraries it uses
  public static void use(ProcessCluster cluster, int node, Path launcher) throws IOException {
    use(cluster, node, launcher, false);
  }

  /// Like [#use(ProcessCluster, int, Path)].
  ///
  /// @param indexes whether the orders have indexes
  public static void use(ProcessCluster cluster, int node, Path launcher, boolean indexes)
      throws IOException {
    String etcd = "127.0.0.1:" + cluster.separateEtcdPort(node);
    cluster.launchWith(
        node,
        jvmOptions(launcher, ServiceMain.class),
        ServiceMain.class,
        List.of(etcd, String.valueOf(indexes)));
  }

  /// The JVM options with which an application runs on the libraries behind a `bin/dengine`.
  public static List<String> jvmOptions(Path launcher, Class<?> main) throws IOException {
    Installation installation =
        Installation.of(launcher)
            .orElseThrow(() -> new IllegalStateException(launcher + " has no jar; run it once"));
    List<String> options = new ArrayList<>(installation.jvmOptionsFor(main));
    options.addAll(SAFE_COMPILER);
    options.add("-XX:+ExitOnOutOfMemoryError");
    return options;
  }
}
