package dengine.embedded;

import static org.awaitility.Awaitility.await;

import dengine.api.ClusterMember;
import dengine.api.ClusterMembership;
import dengine.api.DEngineException;
import dengine.fixtures.TestPorts;
import dengine.raft.RaftOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;

/// Starts clusters whose leader changes only when a test transfers leadership, however busy the
/// machine is. Node 1 starts alone and so leads at once; the others join it.
final class StableCluster {

  /// An election timeout that no test outlasts.
  static final RaftOptions TIMING =
      RaftOptions.DEFAULT.withTiming(Duration.ofMinutes(1), Duration.ofMillis(20));

  private StableCluster() {}

  /// Starts three voters and adds them to `engines`, which the caller passes to [#stop].
  static void start(
      Path directory, List<EmbeddedEngine> engines, UnaryOperator<EngineConfig> adjust) {
    String seed = TestPorts.address();
    for (int id = 1; id <= 3; id++) {
      Path data = directory.resolve("node-" + id);
      EngineConfig config =
          id == 1
              ? EngineConfig.of(id, List.of(MemberAddress.voter(id, seed)), data)
              : EngineConfig.joining(id, TestPorts.address(), Join.through(seed), data);
      engines.add(EmbeddedEngine.start(adjust.apply(config.withRaft(TIMING))));
      engines.getLast().waitReady(Duration.ofMinutes(1));
    }
    engines.forEach(engine -> await().until(() -> allVote(engine.admin().listMembers())));
  }

  /// Closes the engines. A leader first removes the other members: otherwise the last one would
  /// spend a whole election timeout on handing leadership to a node that is already closed.
  static void stop(List<? extends EmbeddedNode> engines) {
    try {
      for (EmbeddedNode engine : engines) {
        if (engine.config().raft().equals(TIMING)) {
          await()
              .ignoreExceptionsInstanceOf(DEngineException.class)
              .until(() -> !engine.isLeader() || removeOthers(engine));
        }
      }
    } finally {
      engines.forEach(EmbeddedNode::close);
    }
  }

  /// Returns whether there were none left to remove.
  private static boolean removeOthers(EmbeddedNode leader) {
    List<Integer> others =
        leader.admin().members().stream()
            .map(ClusterMember::id)
            .filter(id -> id != leader.nodeId())
            .toList();
    if (!others.isEmpty()) {
      leader.admin().remove(others);
    }
    return others.isEmpty();
  }

  /// Whether the cluster has three members, and all of them vote.
  static boolean allVote(ClusterMembership now) {
    return !now.isJoint()
        && now.members().size() == 3
        && now.members().stream().allMatch(one -> one.standing() == ClusterMember.Standing.VOTER);
  }
}
