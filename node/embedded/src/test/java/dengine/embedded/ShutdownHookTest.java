package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.EngineStoppedException;
import dengine.fixtures.TestPorts;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import dengine.server.config.ServerConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Closing a node when its process ends.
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

  @ParameterizedTest
  @ValueSource(strings = {"own hook", "runUntilShutdown"})
  void aLeaderHandsOverOnSigterm(String how) {
    String seed = TestPorts.address();
    try (ChildProcess leader =
        Launcher.java(Application.class, seed, directory.resolve("1").toString(), how).start()) {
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

  @Test
  void runUntilShutdownReturnsOnceAnotherThreadHasClosedTheNodeAndItsPorts() throws IOException {
    int port = TestPorts.port();
    var node = startWithHttp(port);

    CompletableFuture<Void> closing = CompletableFuture.runAsync(node::close);
    node.runUntilShutdown();

    new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
    closing.join();
  }

  @Test
  void runUntilShutdownThrowsIfAnErrorStopsTheNode() throws IOException {
    int port = TestPorts.port();
    var node = startWithHttp(port);

    var unused = node.submitAsync("error");

    assertThatThrownBy(node::runUntilShutdown)
        .isInstanceOf(EngineStoppedException.class)
        .hasMessageStartingWith("node 1 stopped");
    new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
  }

  private Replica<WordList, String, Integer> startWithHttp(int port) {
    ServerConfig config =
        ServerConfig.builder()
            .set("cluster.db_root_dir", directory.toString())
            .set("cluster.listen_address", "127.0.0.1:0")
            .set("monitoring.http_address", "127.0.0.1:" + port)
            .build();
    var node = Replica.builder(config, WordList::new).start();
    node.waitReady(LONG);
    return node;
  }

  static final class Application {
    private Application() {}

    public static void main(String[] arguments) throws IOException {
      List<MemberAddress> members = List.of(MemberAddress.voter(1, arguments[0]));
      EngineConfig config = EngineConfig.of(1, members, Path.of(arguments[1]));
      try (var node = Replica.start(config.withRaft(StableCluster.TIMING), WordList::new)) {
        node.submit("before", LONG);
        if (arguments[2].equals("runUntilShutdown")) {
          System.out.println("serving");
          node.runUntilShutdown();
        } else {
          Runtime.getRuntime().addShutdownHook(new Thread(node::close));
          System.out.println("serving");
          var unused = System.in.read();
        }
      }
    }
  }
}
