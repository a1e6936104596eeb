package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.fixtures.TestPorts;
import dengine.fixtures.network.LinkMode;
import dengine.fixtures.network.TcpProxy;
import dengine.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Chunks and entries share a connection with heartbeats and with the checks that it is alive.
@Timeout(180)
@Tag("slow")
final class SlowLinkTest {
  private static final int MIB = 1 << 20;

  @TempDir Path directory;

  private final RestartableNodes nodes = new RestartableNodes();
  private final List<String> addresses = Stream.generate(TestPorts::address).limit(2).toList();
  private final int port = TestPorts.port();

  @AfterEach
  void stop() {
    nodes.stopAll();
  }

  @ParameterizedTest
  @CsvSource({"true, 24, 2", "false, 12, 1"})
  void aCatchUpCausesNeitherAnElectionNorRepeats(boolean bySnapshot, int mib, int mibPerSecond)
      throws IOException {
    try (TcpProxy link = TcpProxy.to(port)) {
      List.of(1, 2, 3).forEach(id -> start(id, link));
      nodes.awaitVoters(3);
      nodes.makeLeader(1);
      nodes.stop(3);
      EmbeddedEngine leader = nodes.get(1);
      for (int i = 0; i < 4 * mib; i++) {
        leader.client().put(Bytes.of("key" + i), Bytes.of(new byte[MIB / 4]));
      }
      if (bySnapshot) {
        var unused = leader.admin().createSnapshot();
      }
      link.mode(new LinkMode.Narrow((long) mibPerSecond * MIB));
      start(3, link);
      RestartableNodes.eventually(() -> nodes.get(3).status().leader() == 1);
      long term = leader.status().term();

      nodes.stop(2); // the leader now needs the responses of the node behind the link

      Awaitility.await()
          .atMost(Duration.ofMinutes(2))
          .failFast(() -> !leader.isLeader() || nodes.get(3).status().leader() != 1)
          .until(() -> nodes.get(3).status().appliedIndex() >= leader.status().commitIndex());
      assertThat(leader.status().term()).isEqualTo(term);
      // The leader replaces a connection that seems silent, and then sends its data again.
      assertThat(link.counters().forwardBytes()).isLessThan(4L * mib * MIB / 3);
    }
  }

  private void start(int id, TcpProxy link) {
    String members = "1=%s,2=%s,3=%s".formatted(addresses.get(0), addresses.get(1), link.address());
    var config =
        ServerConfig.builder()
            .set("cluster.node_id", String.valueOf(id))
            .set("cluster.initial_cluster", members)
            .set("cluster.listen_address", id == 3 ? "127.0.0.1:" + port : addresses.get(id - 1))
            .set("cluster.db_root_dir", directory.resolve("node-" + id).toString())
            .set("raft.election.election_timeout_min", "1500ms")
            .set("raft.general_raft_timeout_duration_in_ms", "40s")
            .set("raft.snapshot.retained_log_entries", "0");
    nodes.add(EmbeddedEngine.builder(config.build()).start());
  }
}
