package dengine.cli.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.api.Client;
import dengine.cli.CommandProcess;
import dengine.cli.Shell;
import dengine.cli.context.GrpcConnector;
import dengine.fixtures.process.ChildProcess;
import dengine.server.StandaloneEngine;
import dengine.server.config.ServerConfig;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Leases from the command line, with a server over the network.
final class LeaseCommandTest {

  private static final Duration LONG = Duration.ofSeconds(30);

  @TempDir Path directory;
  private final Shell shell = new Shell();
  private StandaloneEngine server;

  @BeforeEach
  void start() {
    server =
        StandaloneEngine.start(
            ServerConfig.builder()
                .set("cluster.db_root_dir", directory.resolve("data").toString())
                .set("cluster.listen_address", "127.0.0.1:0")
                .build());
    server.engine().waitReady(LONG);
    shell.connector = new GrpcConnector();
    shell.environment.put("DENGINE_ENDPOINTS", server.address());
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void keysEndWithTheirLease() {
    assertThat(shell.run("lease", "grant", "1h", "-o", "value")).isZero();
    String id = shell.out.strip();
    assertThat(id).matches("[1-9a-f][0-9a-f]*");
    assertThat(shell.run("put", "/w/a", "1", "--lease", id)).isZero();
    assertThat(shell.run("cas", "/w/b", "2", "--absent", "--lease", id)).isZero();

    assertThat(shell.run("lease", "status", id, "-o", "value")).isZero();
    assertThat(shell.out).isEqualTo("/w/a\n/w/b\n");
    assertThat(shell.run("lease", "renew", id)).isZero();
    assertThat(shell.out).isEqualTo("lease " + id + " renewed\n");
    assertThat(shell.run("lease", "revoke", id)).isZero();

    assertThat(shell.run("get", "/w/a")).isEqualTo(1);
    assertThat(shell.run("lease", "list", "-o", "value")).isZero();
    assertThat(shell.out).isEmpty();
  }

  @Test
  void theTimeThatAKeyHasLeftIsShown() {
    shell.run("put", "brief", "v", "--ttl", "1h");
    shell.run("put", "permanent", "v");

    assertThat(shell.run("ttl", "brief", "-o", "value")).isZero();

    assertThat(Long.parseLong(shell.out.strip())).isBetween(3_000_000L, 3_600_000L);
    assertThat(shell.run("ttl", "permanent")).isEqualTo(1);
  }

  @Test
  void leasesAreShownInHexadecimal() {
    assertThat(shell.run("lease", "grant", "90s", "--id", "ABC")).isZero();
    assertThat(shell.out).isEqualTo("LEASE  TTL\nabc    90s\n");
    shell.run("put", "k", "v", "--lease", "abc");

    shell.run("lease", "list");
    assertThat(shell.out).matches("LEASE  TTL  REMAINING\nabc    90s  [89][0-9]s\n");
    shell.run("lease", "list", "-o", "json");
    assertThat(shell.out)
        .matches("\\[\\{\"lease\":\"abc\",\"ttl_ms\":90000,\"remaining_ms\":[0-9]+}]\n");
    shell.run("lease", "status", "0abc");
    assertThat(shell.out).matches("LEASE  TTL  REMAINING\nabc    90s  [89][0-9]s\n\nKEY\nk\n");
    shell.run("lease", "status", "abc", "-o", "json");
    assertThat(shell.out).endsWith(",\"keys\":[{\"key\":\"k\"}]}\n");
  }

  @Test
  void whatIsWrongIsSaid() {
    assertThat(shell.run("lease", "grant", "10")).isEqualTo(2);
    assertThat(shell.err).contains("the unit is missing: write 10s or 10ms");
    for (String id : new String[] {"xyz", "0", "-1", "ffffffffffffffff", "12345678901234567"}) {
      assertThat(shell.run("lease", "revoke", "--", id)).as(id).isEqualTo(2);
      assertThat(shell.err)
          .startsWith("dengine: lease " + id + ": permitted: a hexadecimal number from 1 to 7fff");
    }
    for (String what : new String[] {"renew", "revoke", "status", "keep"}) {
      assertThat(shell.run("lease", what, "abc")).as(what).isEqualTo(1);
      assertThat(shell.err).startsWith("dengine: there is no lease abc: it has expired");
    }
    assertThat(shell.run("put", "k", "v", "--lease", "abc")).isEqualTo(3);
    assertThat(shell.err).startsWith("dengine: rejected: there is no lease abc");
    assertThat(shell.run("put", "k", "v", "--lease", "abc", "--ttl", "1s")).isEqualTo(2);
    assertThat(shell.err).contains("--ttl=TIME, --lease=ID are mutually exclusive");
    shell.run("lease", "grant", "1h", "--id", "abc");
    assertThat(shell.run("lease", "grant", "1h", "--id", "abc")).isEqualTo(3);
    assertThat(shell.err).contains("there is a lease abc already");
  }

  @Test
  @Tag("slow")
  void aKeptLeaseEndsWithItsProcess() throws Exception {
    Client client = server.engine().client();
    client.leases().grant(0xabc, Duration.ofSeconds(9));
    shell.run("put", "alive", "yes", "--lease", "abc");
    String[] command = {"lease", "keep", "abc", "-e", server.address()};
    try (ChildProcess keeper = CommandProcess.start(directory, command)) {
      // On a busy machine a process takes longer to start than the lease lasts.
      try (var meanwhile = Executors.newSingleThreadScheduledExecutor()) {
        var _ =
            meanwhile.scheduleWithFixedDelay(
                () -> client.leases().renew(0xabc), 1, 1, TimeUnit.SECONDS);
        keeper.awaitLine("keeping lease abc");
      }
      Duration before = remaining(client);
      await("a renewal").atMost(LONG).until(() -> remaining(client).compareTo(before) > 0);

      keeper.terminate();
      assertThat(keeper.awaitExit()).isZero();
    }
    assertThat(client.get("alive")).isEmpty();
  }

  private static Duration remaining(Client client) {
    return client.leases().status(0xabc).orElseThrow().remaining();
  }

  @Test
  void aTransactionWritesKeysOfALease() {
    shell.run("lease", "grant", "1h", "--id", "abc");
    shell.run("put", "/w/b", "2");
    shell.input =
        """
        lease("/w/b") = 0

        put /w/a 1 --lease abc
        touch /w/b --lease abc
        get /w/ --prefix
        """
            .getBytes(StandardCharsets.UTF_8);

    assertThat(shell.run("txn", "-o", "value")).isZero();

    assertThat(shell.out).isEqualTo("1\n2\n");
    shell.run("lease", "status", "abc", "-o", "value");
    assertThat(shell.out).isEqualTo("/w/a\n/w/b\n");
    shell.input = "\ndelete /w/ --prefix".getBytes(StandardCharsets.UTF_8);
    assertThat(shell.run("txn")).isZero();
    assertThat(shell.out).endsWith(", keys deleted by prefix: 2\n");
  }
}
