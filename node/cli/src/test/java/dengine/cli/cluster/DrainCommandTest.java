package dengine.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.cli.Shell;
import dengine.cli.context.GrpcConnector;
import dengine.fixtures.TestPorts;
import dengine.server.StandaloneEngine;
import dengine.server.config.ServerConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DrainCommandTest {

  private final Shell shell = new Shell();

  @Test
  void onlyAPersistentDrainSurvivesARestart(@TempDir Path directory) {
    String address = TestPorts.address();
    ServerConfig config =
        ServerConfig.builder()
            .set("cluster.db_root_dir", directory.toString())
            .set("cluster.listen_address", address)
            .build();
    shell.connector = new GrpcConnector();
    shell.environment.put("DENGINE_ENDPOINTS", address);
    List<Boolean> drainedAtStart = new ArrayList<>();

    for (String option : List.of("", " --persist", "", " --end", "")) {
      try (StandaloneEngine server = StandaloneEngine.start(config)) {
        drainedAtStart.add(server.engine().admin().isDraining());
        server.engine().waitReady(Duration.ofMinutes(1));
        assertThat(shell.run(("drain 1 -t1m" + option).split(" ", -1))).as(shell.err).isZero();
      }
    }

    assertThat(drainedAtStart).containsExactly(false, false, true, true, false);
  }

  @Test
  void aNodeGoesOutOfServiceAndBack() {
    assertThat(shell.run("drain", "4")).isZero();
    assertThat(shell.out).isEqualTo("node 4 is out of service\n");
    assertThat(shell.run("drain", "4", "--end")).isZero();
    assertThat(shell.out).isEqualTo("node 4 is back in service\n");
    assertThat(shell.drained).containsExactly("h:4 out", "h:4 back");

    assertThat(shell.run("drain", "5")).isEqualTo(2);
    assertThat(shell.err).contains("node 5 is not a member", "1, 2, 3, 4");
    assertThat(shell.drained).hasSize(2);
  }
}
