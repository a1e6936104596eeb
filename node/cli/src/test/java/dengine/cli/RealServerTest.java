package dengine.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.ReadPolicy;
import dengine.api.Scan;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.cli.context.GrpcConnector;
import dengine.client.GrpcClient;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.fixtures.TestPorts;
import dengine.fixtures.process.ChildProcess;
import dengine.recipes.DistributedLock;
import dengine.recipes.Holding;
import dengine.server.StandaloneEngine;
import dengine.server.config.ServerConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The commands against a server over the network.
final class RealServerTest {

  private static final Duration LONG = Duration.ofSeconds(30);

  private static final String[] BRIEF_BENCH = {
    "bench", "-s", "1", "--warm-up", "0", "-c", "4", "-k", "50", "-o", "json"
  };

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
                .set("monitoring.http_address", "127.0.0.1:0")
                .set("limits.max_value_size", "1KiB")
                .set("storage.history.enable", "false")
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
  void everyStoreCommandDoesItsWork() {
    assertThat(shell.run("put", "user/1", "Ada")).isZero();
    assertThat(shell.run("cas", "user/2", "Grace", "--absent")).isZero();
    assertThat(shell.run("cas", "user/2", "Hopper", "--expect", "Ada")).isEqualTo(1);
    assertThat(shell.run("get", "user/1", "user/2", "--policy", "lease")).isZero();
    assertThat(shell.out).isEqualTo("Ada\nGrace\n");
    assertThat(shell.run("delete", "user/1")).isZero();
    assertThat(shell.run("get", "user/1", "-p", "eventual")).isEqualTo(1);
    assertThat(shell.run("scan", "user/", "-o", "value", "--keys")).isZero();
    assertThat(shell.out).isEqualTo("user/2\n");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void readsOfAtLeastARevisionWaitUntilTheServerHasIt(boolean unary) {
    GrpcClient.Builder builder = GrpcClient.builder(server.address()).deadline(LONG);
    try (GrpcClient client = (unary ? builder.unary() : builder).connect()) {
      Bytes key = Bytes.of("stock");
      long next = client.put(key, Bytes.of("old")) + 1;
      AsyncClient later = client.atLeast(next).async();
      var one = later.get(key, ReadPolicy.EVENTUAL);
      var many = later.getMany(List.of(key), ReadPolicy.EVENTUAL);
      var page = later.scan(Scan.prefix(key).policy(ReadPolicy.EVENTUAL));
      assertThat(client.get(key, ReadPolicy.EVENTUAL)).as("others do not wait").isPresent();

      client.put(key, Bytes.of("new"));

      assertThat(one.join().map(KeyValue::text)).contains("new");
      assertThat(many.join().revision()).isGreaterThanOrEqualTo(next);
      assertThat(page.join().entries()).extracting(KeyValue::text).containsExactly("new");
    }
  }

  @Test
  @Tag("slow")
  void aWatchThatARemoteApplicationLostEndsOnTheServerUnlessItHasAListener() {
    try (GrpcClient client = GrpcClient.builder(server.address()).deadline(LONG).connect()) {
      CompletableFuture<WatchEvent> heard = new CompletableFuture<>();
      client.watch("heard").listen(heard::complete);
      client.watch("lost").revision();

      await()
          .pollInterval(Duration.ofMillis(300))
          .until(
              () -> {
                System.gc();
                return server.engine().watchActivity().watchers() == 1;
              });

      client.put("heard", "still");
      assertThat(heard).succeedsWithin(LONG).isInstanceOf(WatchEvent.Change.class);
    }
  }

  @Test
  void programsRunWhileALockIsHeld() throws Exception {
    Path seen = directory.resolve("seen");
    String script = "echo $DENGINE_FENCING_TOKEN > \"$0\"; exit 7";

    assertThat(shell.run("lock", "--ttl", "1h", "a job", "sh", "-c", script, seen.toString()))
        .isEqualTo(7);
    long token = Long.parseLong(Files.readString(seen).strip());
    assertThat(token).isPositive();

    try (Holding held = DistributedLock.of(server.engine().client(), "a job").lock()) {
      assertThat(held.fencingToken()).isGreaterThan(token);
      assertThat(shell.run("lock", "--wait", "0s", "a job", "false")).isEqualTo(1);
      assertThat(shell.err).isEqualTo("dengine: the lock \"a job\" is taken\n");
    }
    assertThat(shell.run("elect", "-w", "30s", "workers", "me", "/no/such/program")).isEqualTo(2);
    assertThat(shell.err).contains("/no/such/program");
    assertThat(shell.run("elect", "workers", "me", "true")).isZero();
    assertThat(shell.run("lock", "a job", "--", "true")).isZero();
    assertThat(shell.run("elect", "workers")).isEqualTo(2);
    assertThat(shell.run("lock", "a job", "--wait", "1s", "true")).isEqualTo(2);
    assertThat(shell.err).contains("options come before the name");
    assertThat(shell.run("lock", "-w", "soon", "a job")).isEqualTo(2);
    assertThat(shell.run("lock", "-w", "30", "a job")).isEqualTo(2);
    assertThat(shell.err).contains("--wait 30: the unit is missing");
    assertThat(server.engine().client().scan(Scan.prefix("/")).entries())
        .as("left behind")
        .isEmpty();
  }

  /// Otherwise the next one would have to wait until the time to live is over.
  @Test
  @Tag("slow")
  void aSignalEndsTheProgramAndGivesTheLockBack() throws Exception {
    String script =
        "(trap 'echo ended; exit 0' TERM; echo begun; for i in $(seq 600); do sleep 0.1; done); :";
    String[] command = {"lock", "-e", server.address(), "--ttl", "1h", "a job", "sh", "-c", script};
    try (ChildProcess holder = CommandProcess.start(directory, command)) {
      holder.awaitLine("begun");
      String[] second = {"lock", "-e", server.address(), "--ttl", "1h", "a job"};
      try (ChildProcess waiting = CommandProcess.start(directory, second)) {
        await().until(() -> participants() == 2);
        waiting.terminate();
        assertThat(waiting.awaitExit()).isZero();
      }
      assertThat(participants()).isEqualTo(1);

      holder.terminate();
      holder.awaitLine("ended");
      assertThat(holder.awaitExit()).isEqualTo(143);
    }
    assertThat(participants()).isZero();
  }

  /// Otherwise it would keep running at the same time as the next holder.
  @Test
  @Tag("slow")
  void aProgramThatIgnoresTheLossOfItsLockIsKilled() throws Exception {
    Path begun = directory.resolve("begun");
    Path finished = directory.resolve("finished");
    // Many subshells, because any one that is killed after its `sleep` may write the file.
    String script =
        "trap '' TERM; " + "(sleep 20; : > \"$1\") & ".repeat(40) + "touch \"$0\"; wait";
    String[] command = {
      "lock", "--ttl", "2s", "a job", "sh", "-c", script, begun.toString(), finished.toString()
    };
    CompletableFuture<Integer> code = CompletableFuture.supplyAsync(() -> shell.run(command));
    await().until(() -> Files.exists(begun));

    server.engine().client().deleteRange(KeyRange.prefix("/locks/"));

    assertThat(code.get()).isEqualTo(1);
    assertThat(finished).doesNotExist();
    assertThat(shell.err)
        .isEqualTo("dengine: lost the lock \"a job\": its key was deleted or has expired\n");
  }

  private int participants() {
    return server.engine().client().scan(Scan.prefix("/locks/")).entries().size();
  }

  @Test
  void transactionDoesAllOrTheOther() {
    String election = "ver(\"leader\") = \"0\"\r\n\r\nput leader 'it is me'\r\n\r\nget leader\r\n";
    shell.input = election.getBytes(StandardCharsets.UTF_8);

    assertThat(shell.run("txn")).isZero();
    assertThat(shell.out).startsWith("succeeded at revision ");

    assertThat(shell.run("txn", "-", "-o", "value")).isEqualTo(1);
    assertThat(shell.out).isEqualTo("it is me\n");
  }

  @Test
  void aValueOverTheServersLimitIsRejectedWithTheLimit() {
    // one that a request holds, and one that no request of this server does
    for (int size : new int[] {1025, 5 << 20}) {
      shell.input = new byte[size];
      String settings =
          size == 1025
              ? "(limits.max_value_size)"
              : "(limits.max_request_size, and limits.max_value_size if it is set)";

      assertThat(shell.run("put", "k", "-")).isEqualTo(3);

      assertThat(shell.err)
          .isEqualTo(
              "dengine: rejected: value bytes = "
                  + size
                  + ", permitted: 0 to 1024 "
                  + settings
                  + "\n");
    }
    assertThat(shell.run("put", "k".repeat(5000), "v")).isEqualTo(3);
    assertThat(shell.err).contains("key bytes = 5000, permitted: 1 to 4096 (limits.max_key_size)");

    shell.input = new byte[1025];
    assertThat(shell.run("put", "k".repeat(5000), "-")).isEqualTo(3);
    assertThat(shell.err).contains("key bytes = 5000");
    assertThat(shell.run("cas", "k", "v", "--expect", "x".repeat(1025))).isEqualTo(3);
    assertThat(shell.err).contains("expected bytes = 1025, permitted: 0 to 1024");
  }

  @Test
  void anImpossibleTransferSaysWhyAndANeedlessOneSaysSo() {
    // One timeout covers several calls, which are slow while the JVM is loading its classes.
    assertThat(shell.run("transfer", "1", "-o", "value", "--timeout", "60s")).isZero();
    assertThat(shell.out).isEqualTo("1\n");
    assertThat(shell.err).isEqualTo("dengine: node 1 is already the leader\n");

    assertThat(shell.run("transfer", "7")).isEqualTo(3);
    assertThat(shell.err)
        .isEqualTo("dengine: rejected: node 7 is not a member of the cluster; the voters are 1\n");
    assertThat(shell.run("transfer")).isEqualTo(3);
    assertThat(shell.err).contains("node 1 is the only voter");
  }

  @Test
  void aHistoricalWatchWithPreviousValuesIsRejectedForTheValuesAndNotForTheHistory() {
    // Not by the command, which ends its session at a revision of its own.
    server.engine().client().put("k", "previous");
    String revision = String.valueOf(server.engine().client().put("k", "v"));

    assertThat(shell.run("watch", "k", "--from", revision, "--prev")).isEqualTo(3);

    long next = Long.parseLong(revision) + 1;
    assertThat(shell.err)
        .startsWith(
            "dengine: rejected: from revision = %s with previous values, permitted: >= %d; "
                .formatted(revision, next))
        .contains("watch without previous values")
        .doesNotContain("gone");
    assertThat(shell.run("watch", "k", "--from", revision, "-n", "1")).isZero();
  }

  @Test
  @Tag("medium")
  void pastRevisionsCannotBeReadWithoutAHistory() {
    assertThat(shell.run("put", "k", "old", "-o", "value")).isZero();
    String revision = shell.out.strip();
    shell.run("put", "k", "new");

    assertThat(shell.run("get", "k", "--revision", revision)).isEqualTo(3);

    assertThat(shell.err)
        .startsWith("dengine: rejected: this node keeps no history")
        .contains("storage.history.enable");
  }

  @Test
  void statusShowsTheNode() {
    assertThat(shell.run("status")).isZero();

    assertThat(shell.out).containsPattern("1 +" + server.address() + " +leader +1 +");
  }

  @Test
  void lifecycleShowsWhoLeads() {
    assertThat(shell.run("lifecycle", "--ready", "--timeout", "30s")).isZero();
    assertThat(shell.out).contains("serving     node 1  leader     term 1  leader 1 at ");
    assertThat(shell.run("lifecycle", "--all", "--ready", "-o", "value")).isZero();
    assertThat(shell.out).isEqualTo("1\n");
  }

  @Test
  void topShowsWhatTheNodeHasAndDoes() {
    assertThat(shell.run("top", "--count", "1")).isZero();
    assertThat(shell.out).containsPattern(server.address() + " +leader .* none +0 +0 +- +0%\n");

    server.engine().admin().createSnapshot();
    try (Client client = shell.connector.connect(List.of(server.address()), LONG);
        Watch _ = client.watchPrefix(Bytes.of("/"), WatchOptions.DEFAULT)) {
      assertThat(shell.run("top", "--count", "1", "-o", "json")).isZero();
    }

    assertThat(shell.out)
        .containsPattern("\"log_entries\":[1-9]")
        .containsPattern("\"snapshot_index\":[1-9]")
        .containsPattern("\"snapshot_bytes\":[1-9]")
        .contains("\"watches\":1", "\"requests_per_second\":null");
  }

  @Test
  @Tag("medium")
  void aServerThatIsGoneIsUnavailable() {
    server.close();

    assertThat(shell.run("get", "k", "--timeout", "500ms")).isEqualTo(5);
    assertThat(shell.err).hasLineCount(1).contains(server.address() + " (DENGINE_ENDPOINTS)");
    shell.runUntil(
        code -> {
          assertThat(code).isEqualTo(5);
          assertThat(shell.out).contains("unreachable (no connection)");
        },
        "status");
  }

  @Test
  void anAddressForHttpIsRecognized() {
    String http = server.httpAddress().orElseThrow();

    shell.runUntil(
        code -> {
          assertThat(code).isEqualTo(5);
          assertThat(shell.err)
              .contains(http + ": responds, but not with gRPC: this may be the HTTP address");
        },
        "get",
        "k",
        "-e",
        http);
    shell.runUntil(
        code -> {
          assertThat(code).isEqualTo(5);
          assertThat(shell.out).contains("unreachable (responds, but not with gRPC");
        },
        "status",
        "-e",
        http);
  }

  @Test
  @Tag("slow")
  void anEmbeddedEngineShowsItsStatusAndServesNoClients() throws IOException {
    String address = TestPorts.address();
    EngineConfig config =
        EngineConfig.of(1, List.of(MemberAddress.voter(1, address)), directory.resolve("embedded"));
    try (EmbeddedEngine engine = EmbeddedEngine.start(config)) {
      engine.waitReady(LONG);
      shell.runUntil(
          code -> {
            assertThat(code).isZero();
            assertThat(shell.out).isEqualTo(address + "\n");
          },
          "status",
          "-e",
          address,
          "-o",
          "value");
      shell.runUntil(
          code -> {
            assertThat(code).isEqualTo(5);
            assertThat(shell.err).contains("does not serve clients: it is an embedded engine");
          },
          "get",
          "k",
          "-e",
          address);
    }
  }

  @Test
  @Tag("slow")
  void benchMeasuresAServer() {
    assertThat(shell.run(BRIEF_BENCH)).isZero();
    assertThat(shell.out)
        .contains("\"ops\":\"put\"")
        .containsPattern("\"succeeded\":[1-9]")
        .containsPattern("\"fsync_per_second\":[1-9]")
        .contains("\"p99.9\":");
  }

  @Test
  @Tag("slow")
  void benchMeasuresUnaryCallsReadsAndAnEmbeddedEngine() {
    assertThat(shell.run(with(BRIEF_BENCH, "--unary", "--ops", "mixed"))).isZero();
    assertThat(shell.run(with(BRIEF_BENCH, "--embedded", directory.resolve("own").toString())))
        .isZero();
    assertThat(shell.run("bench", "-s", "1", "--warm-up", "0", "--ops", "get", "-k", "9")).isZero();
    assertThat(shell.out).contains("latency p99.9").contains("disk alone");
    assertThat(shell.run("bench", "-c", "0")).isEqualTo(2);
    assertThat(shell.err).isEqualTo("dengine: --clients = 0, permitted: 1 to 10000\n");
  }

  private static String[] with(String[] arguments, String... more) {
    String[] all = Arrays.copyOf(arguments, arguments.length + more.length);
    System.arraycopy(more, 0, all, arguments.length, more.length);
    return all;
  }
}
