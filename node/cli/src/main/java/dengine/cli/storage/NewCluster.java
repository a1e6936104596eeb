package dengine.cli.storage;

import dengine.cli.context.CommandContext;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;

/// What `snapshot restore` and `recover` share: both write the data directory of a node that starts
/// a new cluster.
final class NewCluster {

  private static final SecureRandom RANDOM = new SecureRandom();

  private NewCluster() {}

  /// A random id other than 0, which means none.
  static long randomId() {
    long id = RANDOM.nextLong();
    while (id == 0) {
      id = RANDOM.nextLong();
    }
    return id;
  }

  /// The command line that starts the node on its new data directory. The user can paste it into a
  /// shell in the same working directory.
  ///
  /// @param address the address at which other nodes reach this one, and on which it listens
  /// @param settings additional settings, each as `name=value`
  static String startCommand(
      CommandContext context,
      Path directory,
      int nodeId,
      long clusterId,
      String members,
      String address,
      List<String> settings) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "server",
                "--dir",
                directory.toString(),
                "--node-id",
                Integer.toString(nodeId),
                "--listen",
                address,
                "--initial-cluster",
                members,
                "--set",
                "cluster.cluster_id=" + Long.toHexString(clusterId)));
    settings.forEach(setting -> arguments.addAll(List.of("--set", setting)));
    return context.commandLine(arguments);
  }
}
