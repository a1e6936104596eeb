package dengine.bench.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import dengine.bench.peers.nodes.Side;
import dengine.bench.peers.nodes.SideMain;
import dengine.bench.peers.nodes.Slot;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// The process of one side, which runs [SideMain]. The main thread uses it; any thread may kill it.
final class SideProcess {

  /// The same for every side. The opened packages are for Aeron.
  private static final List<String> JAVA_OPTIONS =
      List.of(
          "-Xmx3g",
          "-XX:+ExitOnOutOfMemoryError",
          "-XX:-UsePerfData", // a killed process would leave that file behind
          "-Djava.net.preferIPv4Stack=true",
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
          "--add-opens=java.base/java.util.zip=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED");

  private static final int EXIT_BY_CTRL_C = 130;
  private static final int LOG_LINES_SHOWN = 40;

  private final Side side;
  private final Process process;
  private final Path log;
  private final PrintStream input;
  private final BufferedReader output;
  private volatile boolean killed;

  private SideProcess(Side side, Process process, Path log) {
    this.side = side;
    this.process = process;
    this.log = log;
    this.input = new PrintStream(process.getOutputStream(), true, UTF_8);
    this.output = process.inputReader(UTF_8);
  }

  static SideProcess start(Side side, Path data, Path buffers) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JAVA_OPTIONS);
    // Libraries unpack native code into the one and write logs into the other.
    command.add("-Djava.io.tmpdir=" + data);
    command.add("-Duser.home=" + data);
    Stream.of(System.getProperty("dengine.peers.options", "").split("\\s+"))
        .filter(option -> !option.isEmpty())
        .forEach(command::add);
    command.add("-cp");
    command.add(System.getProperty(side.isOurs() ? "java.class.path" : "dengine.peers.class.path"));
    command.addAll(
        List.of(SideMain.class.getName(), side.name(), data.toString(), buffers.toString()));
    Path log = data.resolve("stderr.log");
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(data.toFile()).redirectError(log.toFile());
    return new SideProcess(side, builder.start(), log);
  }

  Side side() {
    return side;
  }

  /// Has the side write for this long, once its nodes are steady. Reports failed writes.
  Slot run(int inFlight, Duration time) throws IOException, InterruptedException {
    input.println(inFlight + " " + time);
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      if (line.startsWith(Slot.PREFIX)) {
        Slot slot = Slot.parse(line);
        if (slot.failed() > 0) {
          System.err.printf(
              "%s: %d writes failed, the first with: %s%n",
              side, slot.failed(), slot.firstFailure());
        }
        return slot;
      }
      System.err.println(side + ": " + line); // from the virtual machine itself
    }
    throw ended();
  }

  /// Stops all its threads: an idle engine would still poll, compile and collect.
  void suspend() throws IOException, InterruptedException {
    signal("STOP");
  }

  void resume() throws IOException, InterruptedException {
    signal("CONT");
  }

  /// Returns when the process has ended. Works on a suspended one too.
  void kill() {
    killed = true;
    process.toHandle().destroyForcibly();
    process.onExit().join();
  }

  private void signal(String name) throws IOException, InterruptedException {
    if (!process.isAlive()) {
      throw ended();
    }
    // Every shell has a kill of its own; not every machine has the program.
    Process kill = new ProcessBuilder("sh", "-c", "kill -s " + name + " " + process.pid()).start();
    if (kill.waitFor() != 0) {
      throw new IOException("could not send SIG" + name + " to the process of " + side);
    }
  }

  private IOException ended() throws IOException, InterruptedException {
    int code = process.waitFor();
    if (killed || code == EXIT_BY_CTRL_C) {
      return new IOException("interrupted");
    }
    List<String> lines = new String(Files.readAllBytes(log), UTF_8).lines().toList();
    List<String> last = lines.subList(Math.max(0, lines.size() - LOG_LINES_SHOWN), lines.size());
    return new IOException(
        "%s ended with exit code %d; --sides can leave it out. Its last output:%n%s"
            .formatted(side, code, String.join("\n", last)));
  }
}
