package dengine.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.cli.context.CommandContext;
import dengine.cli.context.ExitCode;
import dengine.cli.context.GrpcConnector;
import dengine.cli.dev.DevFolder;
import dengine.cli.dev.DevNode;
import dengine.fixtures.TestPorts;
import dengine.fixtures.process.ChildProcess;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// `dengine dev` and `dengine server` with real processes.
@Timeout(value = 240, unit = TimeUnit.SECONDS)
final class DevTest {

  private static final Pattern NODE =
      Pattern.compile(
          "([1-9]) +(127\\.0\\.0\\.1:\\d+) +(\\d+) +(http://127\\.0\\.0\\.1:\\d+/metrics)");

  private static final String SETTING = "raft.read_consistency.clock_drift_bound=0.04";

  @TempDir Path scratch;
  private String out = "";

  @Test
  @Tag("slow")
  void aClusterSurvivesItsLeaderAndLeavesNothingBehind() throws Exception {
    try (ChildProcess dev = CommandProcess.start(scratch, "dev", "--set", SETTING)) {
      dev.awaitLine("Ctrl-C stops the cluster");
      Map<String, Long> nodes = nodes(dev.seen());
      assertThat(nodes).hasSize(3);
      for (URI metrics : metrics(dev.seen())) {
        // Two nodes elect a leader, so the third may still be starting.
        await().untilAsserted(() -> assertThat(page(metrics)).contains("dengine_raft_term"));
      }

      assertThat(run("put", "greeting", "hello")).isZero();
      assertThat(run("get", "greeting")).isZero();
      assertThat(out).isEqualTo("hello\n");
      assertThat(run("status", "-o", "value")).isZero();
      long leader = nodes.get(out.strip());

      ProcessHandle.of(leader).orElseThrow().destroyForcibly();
      assertThat(dev.awaitLine("exited with code"))
          .contains("start it again with: '/opt/d engine/bin/dengine' server --config ")
          .endsWith("/dengine.toml --set " + SETTING);
      assertThat(run("put", "greeting", "still here", "--timeout", "30s")).isZero();
      assertThat(run("scan", "-o", "value", "--timeout", "30s")).isZero();
      assertThat(out).isEqualTo("still here\n");
      run("status");
      assertThat(out).contains("unreachable (");

      CommandProcess.interrupt(dev);
      assertThat(dev.awaitExit()).isZero();
      for (long node : nodes.values()) {
        assertThat(ProcessHandle.of(node).map(ProcessHandle::isAlive).orElse(false)).isFalse();
      }
      assertThat(remains()).isEmpty();
      assertThat(run("get", "greeting", "-e", String.join(",", nodes.keySet()), "-t", "500ms"))
          .isEqualTo(ExitCode.UNAVAILABLE);
    }
  }

  @Test
  @Tag("slow")
  void aKeptDirectoryContinuesWithItsDataAndNodesDieWithTheirParent() throws Exception {
    Path kept = scratch.resolve("kept");
    String[] command = {"dev", "--nodes", "1", "--dir", kept.toString()};
    Map<String, Long> first;
    try (ChildProcess dev = CommandProcess.start(scratch, command)) {
      dev.awaitLine("Ctrl-C stops the cluster");
      first = nodes(dev.seen());
      assertThat(run("put", "greeting", "hello")).isZero();
      CommandProcess.interrupt(dev);
      assertThat(dev.awaitExit()).isZero();
    }

    try (ChildProcess dev = CommandProcess.start(scratch, "dev", "-d", kept.toString())) {
      dev.awaitLine("Ctrl-C stops the cluster");
      Map<String, Long> second = nodes(dev.seen());
      assertThat(second.keySet()).isEqualTo(first.keySet());
      assertThat(run("get", "greeting")).isZero();

      ProcessHandle node = ProcessHandle.of(second.values().iterator().next()).orElseThrow();
      dev.kill();
      node.onExit().get(60, TimeUnit.SECONDS);
    }

    try (ChildProcess dev =
        CommandProcess.start(scratch, "dev", "-d", kept.toString(), "-n", "3")) {
      assertThat(dev.awaitLine("holds a cluster of 1 nodes")).contains("omit --nodes");
      assertThat(dev.awaitExit()).isEqualTo(ExitCode.USAGE);
    }
  }

  @Test
  void aKeptClusterDoesNotStartWhileOneOfItsPortsIsInUse() throws Exception {
    Path kept = scratch.resolve("kept");
    DevNode first = DevFolder.withoutDefaultPorts(kept).prepare(3).getFirst();

    try (var _ = new ServerSocket(first.port(), 1, InetAddress.getLoopbackAddress());
        ChildProcess dev = CommandProcess.start(scratch, "dev", "-d", kept.toString())) {
      assertThat(dev.awaitLine("node 1")).contains(first.address(), "no node was started");
      assertThat(dev.awaitExit()).isEqualTo(ExitCode.NODE_STOPPED);
    }
    assertThat(first.logFile()).doesNotExist();
  }

  /// This code tells `dev` to stop the other nodes, see [DevPortsTest].
  @Test
  @Tag("slow")
  void aServerWhosePortIsTakenExitsWithItsOwnCode() throws Exception {
    String[] command = {"server", "--dir", scratch.resolve("data").toString(), "--listen"};
    try (ServerSocket taken = silentPort();
        ChildProcess server =
            CommandProcess.start(scratch, with(command, "127.0.0.1:" + taken.getLocalPort()))) {
      assertThat(server.awaitExit()).isEqualTo(ExitCode.ADDRESS_TAKEN);
    }
  }

  @Test
  @Tag("slow")
  void keptDirectoryWithUsersStartsAgain() throws Exception {
    Path secret = Files.writeString(scratch.resolve("secret"), "correct horse");
    String[] command = {"dev", "--nodes", "1", "--dir", scratch.resolve("kept").toString()};
    try (ChildProcess dev = CommandProcess.start(scratch, command)) {
      dev.awaitLine("Ctrl-C stops the cluster");
      assertThat(run("user", "add", "root", "--new-password-file", secret.toString())).isZero();
      assertThat(run("user", "grant", "root", "admin")).isZero();
      assertThat(run("auth", "enable")).isZero();
      CommandProcess.interrupt(dev);
      assertThat(dev.awaitExit()).isZero();
    }

    try (ChildProcess dev = CommandProcess.start(scratch, command)) {
      assertThat(dev.awaitLine("Data and logs")).startsWith("Authentication is enabled");
      dev.awaitLine("Ctrl-C stops the cluster");
      assertThat(run("put", "k", "v", "--user", "root", "--password-file", secret.toString()))
          .isZero();
    }
  }

  /// The smoke test of a real server process, so it stays in the first tier.
  @Test
  @Tag("slow")
  void aServerLogsOneLinePerEventAndEndsWithZeroWhenAsked() throws Exception {
    Path data = scratch.resolve("data");
    try (ChildProcess server =
        CommandProcess.start(
            scratch, "server", "--dir", data.toString(), "--listen", "127.0.0.1:0")) {
      String started = server.awaitLine("event=started");
      assertThat(started).matches("ts=\\S+Z level=INFO thread=main logger=StandaloneEngine .*");
      server.awaitLine("event=members node=1");

      try (ChildProcess other =
          CommandProcess.start(
              scratch, "server", "--dir", data.toString(), "--listen", "127.0.0.1:0")) {
        assertThat(other.awaitLine("dengine: ")).contains("is in use by another engine");
        assertThat(other.awaitExit()).isEqualTo(ExitCode.NODE_STOPPED);
      }

      server.terminate();
      assertThat(server.awaitExit()).isZero();
      assertThat(server.awaitOutput().getLast())
          .matches("ts=\\S+Z level=INFO thread=\\S+ logger=StandaloneEngine event=stopped node=1");
    }
  }

  @Test
  @Tag("slow")
  void aServerThatIsStoppedWhileItWaitsToJoinSaysSo() throws Exception {
    String[] command = {"server", "--dir", scratch.resolve("data").toString(), "--node-id", "4"};
    try (ServerSocket seed = silentPort();
        ChildProcess server =
            CommandProcess.start(
                scratch,
                with(
                    command,
                    "--listen",
                    TestPorts.address(),
                    "--set",
                    "cluster.join=127.0.0.1:" + seed.getLocalPort()));
        Socket _ = seed.accept()) {
      server.terminate();

      assertThat(server.awaitExit()).isZero();
      assertThat(server.awaitOutput()).contains("dengine: stopped before the node had started");
    }
  }

  @Test
  @Tag("slow")
  void aClusterThatStartsGrowsAndStopsLogsNoWarnings() throws Exception {
    Path kept = scratch.resolve("kept");
    String[] joins = {"server", "--dir", scratch.resolve("joins").toString(), "--node-id", "4"};
    try (ChildProcess dev = CommandProcess.start(scratch, "dev", "--dir", kept.toString())) {
      dev.awaitLine("Ctrl-C stops the cluster");
      String seed = nodes(dev.seen()).keySet().iterator().next();

      try (ChildProcess fourth =
          CommandProcess.start(
              scratch,
              with(joins, "--listen", TestPorts.address(), "--set", "cluster.join=" + seed))) {
        fourth.awaitLine("event=started node=4");
        fourth.terminate();
        assertThat(fourth.awaitExit()).isZero();
        assertThat(fourth.awaitOutput())
            .noneMatch(DevTest::isWarning)
            .last()
            .asString()
            .endsWith(" event=stopped node=4");
      }
      CommandProcess.interrupt(dev);
      assertThat(dev.awaitExit()).isZero();
    }

    for (int id = 1; id <= 3; id++) {
      assertThat(Files.readAllLines(kept.resolve("node-" + id).resolve("node.log")))
          .noneMatch(DevTest::isWarning)
          .last()
          .asString()
          .endsWith(" event=stopped node=" + id);
    }
  }

  /// Accepts connections and never responds.
  private static ServerSocket silentPort() throws IOException {
    ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    socket.setSoTimeout(120_000);
    return socket;
  }

  /// Ignores the warnings that appear when the test machine pauses for seconds.
  private static boolean isWarning(String line) {
    return line.contains("level=WARN")
        && !line.contains("no keepalive response")
        && !line.contains("event=no-leader");
  }

  private static String[] with(String[] arguments, String... more) {
    return Stream.concat(Stream.of(arguments), Stream.of(more)).toArray(String[]::new);
  }

  private int run(String... arguments) {
    ByteArrayOutputStream stdout = new ByteArrayOutputStream();
    int code =
        Cli.run(
            new CommandContext(
                InputStream.nullInputStream(),
                new PrintStream(stdout, true, StandardCharsets.UTF_8),
                System.err,
                Map.of("XDG_STATE_HOME", scratch.toString()),
                new GrpcConnector()),
            arguments);
    out = stdout.toString(StandardCharsets.UTF_8);
    return code;
  }

  private static List<URI> metrics(List<String> lines) {
    return lines.stream()
        .map(NODE::matcher)
        .filter(Matcher::matches)
        .map(node -> URI.create(node.group(4)))
        .toList();
  }

  private static String page(URI where) throws IOException, InterruptedException {
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(HttpRequest.newBuilder(where).build(), HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  private static Map<String, Long> nodes(List<String> lines) {
    Map<String, Long> nodes = new TreeMap<>();
    for (String line : lines) {
      Matcher node = NODE.matcher(line);
      if (node.matches()) {
        nodes.put(node.group(2), Long.valueOf(node.group(3)));
      }
    }
    return nodes;
  }

  private List<Path> remains() throws IOException {
    try (Stream<Path> files = Files.walk(scratch)) {
      return files
          .filter(Files::isRegularFile)
          .filter(file -> !file.getFileName().toString().startsWith("hsperf"))
          .toList();
    }
  }
}
