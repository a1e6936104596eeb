package dengine.cli.storage;

import dengine.cli.context.CommandContext;
import java.nio.file.Path;
import java.security.SecureRandom;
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
  static String startCommand(
      CommandContext context,
      Path directory,
      int nodeId,
      long clusterId,
      String members,
      String address) {
    return context.commandLine(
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
  }
}
