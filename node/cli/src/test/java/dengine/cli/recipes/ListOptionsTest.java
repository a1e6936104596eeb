package dengine.cli.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Client;
import dengine.cli.Shell;
import dengine.cli.context.GrpcConnector;
import dengine.recipes.DistributedLock;
import dengine.recipes.LeaderElection;
import dengine.recipes.ProcessId;
import dengine.server.StandaloneEngine;
import dengine.server.config.ServerConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ListOptionsTest {
  private final Shell shell = new Shell();

  @Test
  void holdersAndWaitersAreListedInArrivalOrderWithTheirProcess(@TempDir Path directory) {
    ServerConfig config =
        ServerConfig.builder()
            .set("cluster.db_root_dir", directory.toString())
            .set("cluster.listen_address", "127.0.0.1:0")
            .build();
    try (StandaloneEngine server = StandaloneEngine.start(config)) {
      server.engine().waitReady(Duration.ofSeconds(60));
      shell.connector = new GrpcConnector();
      shell.environment.put("DENGINE_ENDPOINTS", server.address());
      Client client = server.engine().client();
      String self = ProcessId.current().host() + " " + ProcessHandle.current().pid();
      Duration ttl = Duration.ofHours(1);
      try (var held = DistributedLock.of(client, "a/b").withTimeToLive(ttl).lock();
          var leads = LeaderElection.of(client, "workers").withTimeToLive(ttl).campaign("me")) {
        long old = client.put("/locks/a%2Fb/older-client", "\n");
        long last = client.put("/locks/a%2Fb/7@web-2:id", "job");
        client.put("/locks/not-a-lock", "");

        assertThat(rows("lock", "-t", "60s", "--list"))
            .containsExactly(
                "a/b holder " + self + " " + held.fencingToken(),
                "a/b waiter 1 - - " + old + " 0x0a",
                "a/b waiter 2 web-2 7 " + last + " job");
        assertThat(rows("lock", "-t", "60s", "--list", "a")).isEmpty();
        assertThat(rows("elect", "-t", "60s", "--list"))
            .containsExactly("workers leader " + self + " " + leads.fencingToken() + " me");
        assertThat(shell.run("lock", "-t", "60s", "--list", "-o", "json", "a/b")).isZero();
        assertThat(shell.out)
            .containsIgnoringWhitespaces("\"position\":2,\"host\":\"web-2\",\"pid\":7");

        // etcd's locks may be nested. Siblings are independent, and both block their parent.
        long x = client.put("/locks/jobs/x/1", "");
        long y = client.put("/locks/jobs/y/2", "");
        long parent = client.put("/locks/jobs/3", "");
        assertThat(rows("lock", "-t", "60s", "--list", "jobs"))
            .containsExactly(
                "jobs waiter 2 - - " + parent, "jobs/x holder - - " + x, "jobs/y holder - - " + y);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "lock, NAME is missing",
    "elect --observe, NAME is missing",
    "lock -o json job, needs --list",
    "lock --list job true, takes no PROGRAM",
    "lock job --list, options come before",
    "elect workers --list, options come before",
    "elect workers --observe, options come before",
    "elect --list --observe, takes neither"
  })
  void misplacedArgumentsAreRejected(String command, String message) {
    assertThat(shell.run(command.split(" ", -1))).isEqualTo(2);
    assertThat(shell.err).contains(message);
  }

  private List<String> rows(String... command) {
    assertThat(shell.run(command)).isZero();
    return shell.out.lines().skip(1).map(line -> line.replaceAll(" +", " ")).toList();
  }
}
