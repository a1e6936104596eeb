package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.api.Bytes;
import dengine.api.ClusterMember;
import dengine.api.DEngineException;
import dengine.api.ReadPolicy;
import dengine.fixtures.TestPorts;
import dengine.server.config.ServerConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Three servers that come back with their data at other addresses, all at once.
@Timeout(120)
@Tag("slow")
final class MovedClusterTest {

  private static final Duration LONG = Duration.ofSeconds(30);

  @TempDir Path directory;
  private final List<StandaloneEngine> servers = new ArrayList<>();

  @AfterEach
  void stop() {
    servers.forEach(StandaloneEngine::close);
    servers.clear();
  }

  @Test
  void membersFindEachOtherByTheirConfigurationAndRecordWhereTheyAreNow() {
    List<String> free = Stream.generate(TestPorts::address).limit(6).toList();
    List<String> moved = free.subList(3, 6);
    start(free.subList(0, 3));
    await()
        .ignoreExceptionsInstanceOf(DEngineException.class)
        .until(() -> leader().engine().client().put("before", "the move") > 0);
    stop();

    start(moved);

    await().untilAsserted(() -> servers.forEach(server -> knows(server, moved)));
  }

  private static void knows(StandaloneEngine server, List<String> addresses) {
    assertThat(server.engine().admin().members())
        .extracting(ClusterMember::address)
        .isEqualTo(addresses);
    assertThat(server.engine().client().get(Bytes.of("before"), ReadPolicy.EVENTUAL)).isPresent();
  }

  private StandaloneEngine leader() {
    return servers.get(servers.getFirst().engine().waitReady(LONG).id() - 1);
  }

  private void start(List<String> addresses) {
    for (int id = 1; id <= addresses.size(); id++) {
      servers.add(
          StandaloneEngine.start(
              ServerConfig.builder()
                  .set("cluster.node_id", Integer.toString(id))
                  .set("cluster.cluster_id", "c0ffee")
                  .set("cluster.db_root_dir", directory.resolve("node-" + id).toString())
                  .set("cluster.listen_address", addresses.get(id - 1))
                  .set("cluster.initial_cluster", "1=%s,2=%s,3=%s".formatted(addresses.toArray()))
                  .build()));
    }
  }
}
