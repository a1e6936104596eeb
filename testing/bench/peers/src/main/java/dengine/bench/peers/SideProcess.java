package dengine.bench.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import dengine.bench.measure.Report;
import dengine.bench.peers.nodes.Side;
import dengine.bench.peers.nodes.SideMain;
import dengine.bench.peers.nodes.Slot;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
          "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
          "--add-opens=java.base/java.util.zip=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED");

  private static final Duration TIMEOUT = Duration.ofMinutes(20);
  private static final int EXIT_BY_CTRL_C = 130;
  private static final int LOG_LINES_SHOWN = 40;

  private final Side side;
  private final ChildProcess process;
  private final Path log;
  private volatile boolean killed;

  private SideProcess(Side side, ChildProcess process, Path log) {
    this.side = side;
    this.process = process;
    this.log = log;
  }

  /// Starts the process, and suspends it until its first turn.
  static SideProcess start(Side side, String classPath, Path data, Path buffers) {
    List<String> options = new ArrayList<>(JAVA_OPTIONS);
    // Libraries unpack native code into the one and write logs into the other.
    options.add("-Djava.io.tmpdir=" + data);
    options.add("-Duser.home=" + data);
    Stream.of(System.getProperty("dengine.peers.options", "").split("\\s+"))
        .filter(option -> !option.isEmpty())
        .forEach(options::add);
    options.add("-cp");
    options.add(classPath);
    Path log = data.resolve("stderr.log");
    ChildProcess process =
        Launcher.java(
                options, SideMain.class.getName(), side.name(), data.toString(), buffers.toString())
            .directory(data)
            .errorsTo(log)
            .start();
    process.signal("STOP");
    return new SideProcess(side, process, log);
  }

  /// Loads the side for this long, once its nodes are steady. It is suspended between its
  /// turns, because an idle engine would still poll, compile and collect garbage.
  Slot run(int inFlight, Duration time) throws IOException {
    if (!process.isAlive()) {
      throw ended();
    }
    Duration cpuBefore = process.cpuTime();
    long start = System.nanoTime();
    process.signal("CONT");
    process.send(inFlight + " " + time);
    Slot slot = awaitSlot();
    process.signal("STOP");
    // Idle cores suggest that a setting limits the engine, or that it waits for the disk.
    long cpuPercent =
        100 * process.cpuTime().minus(cpuBefore).toNanos() / (System.nanoTime() - start);
    System.err.printf(
        "%s, %d in flight: %s/s, %d%% CPU%n",
        side, inFlight, Report.rate(slot.perSecond()), cpuPercent);
    if (slot.failed() > 0) {
      System.err.printf(
          "%s: %d commands failed, the last with: %s%n", side, slot.failed(), slot.lastFailure());
    }
    return slot;
  }

  /// Returns when the process has ended. Works on a suspended one too.
  void kill() {
    killed = true;
    process.kill();
  }

  private Slot awaitSlot() throws IOException {
    while (true) {
      Optional<String> line = process.nextLine(TIMEOUT);
      if (line.isEmpty()) {
        throw ended();
      } else if (line.get().startsWith(Slot.PREFIX)) {
        return Slot.parse(line.get());
      }
      System.err.println(side + ": " + line.get()); // from the JVM itself
    }
  }

  private IOException ended() throws IOException {
    int code = process.awaitExit();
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
