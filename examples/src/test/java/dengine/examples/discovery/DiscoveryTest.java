package dengine.examples.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.examples.Programs;
import dengine.server.StandaloneEngine;
import dengine.server.config.ServerConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Instances appear and disappear in the directory, with an embedded engine and with a server.
@Timeout(120)
final class DiscoveryTest {

  private static final String[] TOLD = {
    "shop is at [10.0.0.1:80, 10.0.0.2:80]", "shop is at [10.0.0.1:80]"
  };

  @TempDir Path directory;

  @Test
  @Tag("slow")
  void exampleRunsWithAnEmbeddedEngine() throws Exception {
    String printed = Programs.run(directory, DiscoveryExample.class.getName(), List.of());

    assertThat(printed.lines().filter(line -> line.startsWith("shop"))).containsExactly(TOLD);
  }

  @Test
  @Tag("slow")
  void exampleRunsAgainstAServer() throws Exception {
    ServerConfig config =
        ServerConfig.builder()
            .set("cluster.db_root_dir", directory.resolve("server").toString())
            .set("cluster.listen_address", "127.0.0.1:0")
            .build();
    try (StandaloneEngine server = StandaloneEngine.start(config)) {
      server.engine().waitReady(Duration.ofSeconds(30));

      String printed =
          Programs.run(directory, DiscoveryExample.class.getName(), List.of(server.address()));

      assertThat(printed.lines().filter(line -> line.startsWith("shop"))).containsExactly(TOLD);
    }
  }
}
