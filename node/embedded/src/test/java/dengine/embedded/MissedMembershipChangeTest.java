package dengine.embedded;

import dengine.fixtures.TestPorts;
import dengine.raft.RaftOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Node 3 is down while the membership changes. When it returns, it must respond to nodes whose
/// address is in none of its configurations.
@Tag("slow")
final class MissedMembershipChangeTest {

  private static final RaftOptions TIMING =
      RaftOptions.DEFAULT.withTiming(Duration.ofSeconds(1), Duration.ofMillis(100));

  private final List<MemberAddress> initial =
      IntStream.rangeClosed(1, 3)
          .mapToObj(id -> MemberAddress.voter(id, TestPorts.address()))
          .toList();
  private final RestartableNodes nodes = new RestartableNodes();

  @TempDir Path directory;

  @BeforeEach
  void startThreeAndStopOne() {
    IntStream.rangeClosed(1, 3).forEach(id -> start(id, initial));
    nodes.write("before");
    nodes.awaitKey(3, "before");
    nodes.stop(3);
    nodes.write("without");
  }

  @AfterEach
  void stop() {
    nodes.stopAll();
  }

  @Test
  void aNodeFollowsALeaderThatJoinedWhileItWasDown() {
    growToFive();
    nodes.makeLeader(4);
    nodes.write("after");

    start(3, initial);

    nodes.awaitKey(3, "after");
  }

  @Test
  void aNodeVotesForACandidateThatJoinedWhileItWasDown() {
    growToFive();
    nodes.makeLeader(1);
    nodes.stop(2);
    nodes.stop(1);

    start(3, initial);

    nodes.write("after");
    nodes.awaitKey(3, "after");
  }

  @Test
  void aNodeFollowsALeaderThatMovedWhileItWasDown() {
    growToFive();
    nodes.makeLeader(2);
    nodes.stop(1);
    MemberAddress moved = MemberAddress.voter(1, TestPorts.address());
    RestartableNodes.eventually(() -> nodes.get(2).admin().readdress(1, moved.address()) > 0);
    start(1, List.of(moved, initial.get(1), initial.get(2)));
    nodes.makeLeader(1);
    nodes.write("after");

    start(3, initial);

    nodes.awaitKey(3, "after");
  }

  private void growToFive() {
    Join join = Join.through(initial.getFirst().address());
    for (int id = 4; id <= 5; id++) {
      start(EngineConfig.joining(id, TestPorts.address(), join, directory.resolve("node-" + id)));
    }
    nodes.awaitVoters(5);
  }

  private void start(int id, List<MemberAddress> members) {
    start(EngineConfig.of(id, members, directory.resolve("node-" + id)));
  }

  private void start(EngineConfig config) {
    nodes.add(EmbeddedEngine.start(config.withClusterId(7).withRaft(TIMING)));
  }
}
