package dengine.cli.storage;

import dengine.cli.context.CommandContext;
import dengine.cli.output.Json;
import dengine.engine.spi.MetaStore;
import dengine.raft.Membership;
import dengine.storage.NewDirectory.Founding;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Map;

/// What `snapshot restore`, `recover` and `import` share. Each writes the data directory of the one
/// node that creates a new cluster.
final class NewCluster {

  private static final SecureRandom RANDOM = new SecureRandom();

  private NewCluster() {}

  /// The only member of a cluster with a random id.
  ///
  /// @param address empty if the node's settings decide
  static Founding founding(int nodeId, String address) {
    long incarnation = randomId();
    var member = new Membership.Member(address, incarnation, false, 0);
    return new Founding(
        new MetaStore.Identity(randomId(), nodeId),
        incarnation,
        Membership.of(nodeId).withDetails(Map.of(nodeId, member)));
  }

  static void reportNextSteps(CommandContext context, Path directory, Founding founding) {
    context.report(
        ("for a cluster of several members, start node %d on %s with its usual settings, and the"
                + " others with empty data directories. They copy its data, and the cluster serves"
                + " once a majority is running")
            .formatted(founding.owner().nodeId(), directory));
  }

  /// A random id other than 0, which means none.
  static long randomId() {
    long id = RANDOM.nextLong();
    while (id == 0) {
      id = RANDOM.nextLong();
    }
    return id;
  }

  /// The Java expression that configures an application's node for its new data directory.
  static String engineConfig(Path directory, Founding founding) {
    int id = founding.owner().nodeId();
    String address = founding.members().member(id).address();
    String path = "Path.of(" + Json.of(directory.toString()) + ")";
    return address.isEmpty()
        ? "EngineConfig.of(" + (id == 1 ? path : id + ", members, " + path) + ")"
        : "EngineConfig.of(%d, List.of(MemberAddress.voter(%1$d, %s)), %s).withClusterId(0x%xL)"
            .formatted(id, Json.of(address), path, founding.owner().clusterId());
  }
}
