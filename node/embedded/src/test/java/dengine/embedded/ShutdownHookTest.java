package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.fixtures.TestPorts;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The shutdown hook that `docs/state-machines.md` recommends.
@Tag("slow")
@Timeout(240)
final class ShutdownHookTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  @TempDir Path directory;
  private final List<Replica<WordList, String, Integer>> others = new ArrayList<>();

  @AfterEach
  void stop() {
    StableCluster.stop(others);
  }

  @Test
  void aLeaderHandsOverOnSigterm() {
    String seed = TestPorts.address();
    try (ChildProcess leader =
        Launcher.java(Application.class, seed, directory.resolve("1").toString()).start()) {
      leader.awaitLine("serving");
      for (int id = 2; id <= 3; id++) {
        var config =
            EngineConfig.joining(
                id, TestPorts.address(), Join.through(seed), directory.resolve("" + id));
        others.add(Replica.start(config.withRaft(StableCluster.TIMING), WordList::new));
      }
      others.forEach(
          node -> await().until(() -> StableCluster.allVote(node.admin().listMembers())));

      assertThat(leader.stop()).isEqualTo(128 + 15);

      // Without a handover, there would be no election before this wait ends.
      await().until(() -> others.stream().anyMatch(Replica::isLeader));
      assertThat(others.getFirst().submit("after", LONG)).isEqualTo(2);
      assertThat(leader.awaitOutput()).noneMatch(line -> line.contains("Exception"));
    }
  }

  static final class Application {
    private Application() {}

    public static void main(String[] arguments) throws IOException {
      List<MemberAddress> members = List.of(MemberAddress.voter(1, arguments[0]));
      EngineConfig config = EngineConfig.of(1, members, Path.of(arguments[1]));
      try (var node = Replica.start(config.withRaft(StableCluster.TIMING), WordList::new)) {
        Runtime.getRuntime().addShutdownHook(new Thread(node::close));
        node.submit("before", LONG);
        System.out.println("serving");
        var unused = System.in.read();
      }
    }
  }
}
