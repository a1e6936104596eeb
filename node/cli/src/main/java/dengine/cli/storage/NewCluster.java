package dengine.cli.storage;

import dengine.cli.output.Json;
import dengine.raft.Membership;
import dengine.storage.NewDirectory.Founding;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.stream.Collectors;

/// Helpers shared by `snapshot restore` and `recover`. Both write the data directory of a node that
/// bootstraps a new cluster.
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

  /// The Java expression that configures an application's node for its new data directory.
  static String engineConfig(Path directory, Founding founding) {
    Membership members = founding.members();
    return "EngineConfig.of(%s, List.of(%s), Path.of(%s)).withClusterId(0x%xL)"
        .formatted(
            founding.owner().nodeId(),
            members.members().stream()
                .map(
                    id ->
                        "MemberAddress.voter(%s, %s)"
                            .formatted(id, Json.of(members.member(id).address())))
                .collect(Collectors.joining(", ")),
            Json.of(directory.toString()),
            founding.owner().clusterId());
  }
}
