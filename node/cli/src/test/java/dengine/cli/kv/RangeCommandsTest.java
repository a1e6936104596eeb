package dengine.cli.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.cli.Shell;
import dengine.cli.context.GrpcConnector;
import dengine.server.StandaloneEngine;
import dengine.server.config.ServerConfig;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Range reads and historical reads, with a server that keeps a history.
final class RangeCommandsTest {

  private static StandaloneEngine server;
  private final Shell shell = new Shell();

  @BeforeAll
  static void start(@TempDir Path directory) {
    server =
        StandaloneEngine.start(
            ServerConfig.builder()
                .set("cluster.db_root_dir", directory.resolve("data").toString())
                .set("cluster.listen_address", "127.0.0.1:0")
                .set("storage.history.enable", "true")
                .build());
    server.engine().waitReady(Duration.ofSeconds(30));
    for (String key : new String[] {"/j/b", "/j/a", "/j/c", "/k"}) {
      server.engine().client().put(key, "of " + key);
    }
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void connect() {
    shell.connector = new GrpcConnector();
    shell.environment.put("DENGINE_ENDPOINTS", server.address());
  }

  private String keys(String... options) {
    String[] command = new String[options.length + 4];
    System.arraycopy(new String[] {"scan", "--keys", "-o", "value"}, 0, command, 0, 4);
    System.arraycopy(options, 0, command, 4, options.length);
    assertThat(shell.run(command)).as(shell.err).isZero();
    return shell.out.strip().replace('\n', ' ');
  }

  @Test
  void aRangeIsReadInAnyOrder() {
    assertThat(keys("/j/", "--reverse")).isEqualTo("/j/c /j/b /j/a");
    assertThat(keys("/j/", "--order", "mod")).isEqualTo("/j/b /j/a /j/c");
    assertThat(keys("--from", "/j/b", "--end", "/k")).isEqualTo("/j/b /j/c");
    assertThat(keys("/j/", "--end", "/z")).isEqualTo("/j/a /j/b /j/c");
    assertThat(shell.err).isEmpty();

    assertThat(keys("/j/", "--order", "create", "--reverse", "--limit", "1")).isEqualTo("/j/c");
    assertThat(shell.err).isEqualTo("dengine: showing 1 of 3 keys: see --limit\n");

    assertThat(shell.run("scan", "/j/", "--end", "/j/")).isEqualTo(2);
    assertThat(shell.err).contains("its end must come after /j/");
    assertThat(shell.run("scan", "--order", "size")).isEqualTo(2);
    assertThat(shell.run("scan", "--reverse", "--limit", "0")).isEqualTo(2);
  }

  @Test
  void keysAreCounted() {
    assertThat(shell.run("scan", "/j/", "--count", "-o", "value")).isZero();
    assertThat(shell.out).isEqualTo("3\n");
    shell.run("scan", "--count");
    assertThat(shell.out).matches("KEYS  REVISION\n4     [0-9]+\n");
    shell.run("scan", "/k", "--count", "-o", "json");
    assertThat(shell.out).matches("\\{\"revision\":[0-9]+,\"count\":1}\n");
  }

  @Test
  void pastRevisionsCanBeRead() {
    shell.run("put", "past/1", "old");
    shell.run("put", "past/2", "old too", "-o", "value");
    String revision = shell.out.strip();
    shell.run("put", "past/1", "new");
    shell.run("delete", "past/2");

    assertThat(shell.run("get", "past/1", "past/2", "--revision", revision)).isZero();
    assertThat(shell.out).isEqualTo("old\nold too\n");
    shell.run("scan", "past/", "--revision", revision, "-o", "json");
    assertThat(shell.out).startsWith("{\"revision\":" + revision + ",").contains("\"old\"");
    assertThat(keys("past/", "--revision", revision)).isEqualTo("past/1 past/2");
    shell.run("delete", "past/1");

    assertThat(shell.run("compact", revision)).isZero();
    assertThat(shell.run("get", "past/1", "--revision", revision)).isZero();
    String earlier = Long.toString(Long.parseLong(revision) - 1);
    assertThat(shell.run("get", "past/1", "--revision", earlier)).isEqualTo(3);
    assertThat(shell.err).contains("older revisions are no longer in the history");
    assertThat(shell.run("compact", "1000000")).isEqualTo(3);

    assertThat(shell.run("get", "past/1", "--revision", "1000000")).isEqualTo(3);
    assertThat(shell.err).contains("revision = 1000000, permitted: 0 to ");
    assertThat(shell.run("get", "past/1", "--revision", "-1")).isEqualTo(3);
  }

  @Test
  void aPrefixIsDeletedAtOnceButNeverAnEmptyOne() {
    shell.run("put", "gone/1", "v");
    shell.run("put", "gone/2", "v");

    assertThat(shell.run("delete", "", "--prefix")).isEqualTo(2);
    assertThat(shell.run("delete", "gone/", "--prefix", "-o", "json")).isZero();

    assertThat(shell.out).matches("\\{\"revision\":[0-9]+,\"deleted\":2}\n");
    assertThat(keys()).isEqualTo("/j/a /j/b /j/c /k");
  }

  @Test
  void aReadWaitsForARevision() {
    assertThat(shell.run("get", "/k", "-p", "eventual", "--at-least", "1")).isZero();

    for (String command : new String[] {"get", "scan"}) {
      assertThat(
              shell.run(
                  command, "/k", "-p", "eventual", "--at-least", "1000000", "--timeout", "300ms"))
          .isEqualTo(5);
    }
  }

  @Test
  void aWatchTakesARange() {
    shell.run("put", "zz-outside", "v");
    shell.run("put", "zy-inside", "v");
    shell.run("delete", "zz-outside"); // the server is that of all tests here
    shell.run("delete", "zy-inside");

    assertThat(shell.run("watch", "zx", "--end", "zz", "--from", "1", "-n", "1")).isZero();

    assertThat(shell.out).contains("zy-inside");
    assertThat(shell.run("watch", "zx", "--end", "zz", "--prefix")).isEqualTo(2);
  }
}
