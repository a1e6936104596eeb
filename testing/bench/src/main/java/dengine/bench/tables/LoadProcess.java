package dengine.bench.tables;

import dengine.bench.measure.Comparison;
import dengine.bench.measure.Sample;
import dengine.fixtures.TestPorts;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A child process that runs loads on request: one of this package's main classes, or the Go
/// program in `testing/compatibility/etcd-clients/go-client/stm`.
///
/// The order `WORK IN_FLIGHT ROWS MILLIS` gets the response `OPERATIONS NANOS P99_NANOS MAX_NANOS`,
/// which the number of failed operations may follow.
public record LoadProcess(ChildProcess process) implements AutoCloseable {

  /// Begins each response. Other lines are those of the log.
  static final String RESPONSE = "=> ";

  static final Duration PATIENCE = Duration.ofHours(1);

  /// As in `bin/dengine`, less inlining shortens the warm-up on few CPUs.
  public static final List<String> INLINING =
      Runtime.getRuntime().availableProcessors() <= 4
          ? List.of("-XX:FreqInlineSize=50", "-XX:InlineSmallCode=500")
          : List.of();

  /// One run of a load.
  record Slot(Sample sample, double longestMillis, double seconds) {}

  /// Free addresses, separated by commas.
  public static String addresses(int nodes) {
    return Stream.generate(TestPorts::address).limit(nodes).collect(Collectors.joining(","));
  }

  /// @param classPath of the engine, which takes precedence over this program's
  static LoadProcess start(Class<?> main, String classPath, String heap, String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                Launcher.jdkTool("java"),
                "-Xmx" + heap,
                "-XX:+UseCompactObjectHeaders",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-cp",
                classPath + System.getProperty("java.class.path"),
                main.getName()));
    command.addAll(1, INLINING);
    command.addAll(List.of(arguments));
    return new LoadProcess(Launcher.program(command).inheritErrors().start());
  }

  public String order(String line) {
    process.send(line);
    return awaitResponse(line);
  }

  /// Has several processes execute an order at the same time, and returns their responses.
  public static List<String> orderAll(List<LoadProcess> all, String line) {
    all.forEach(each -> each.process.send(line));
    return all.stream().map(each -> each.awaitResponse(line)).toList();
  }

  private String awaitResponse(String line) {
    while (true) {
      String next =
          process
              .nextLine(PATIENCE)
              .orElseThrow(() -> new IllegalStateException("no response to " + line));
      if (next.startsWith(RESPONSE)) {
        return next.substring(RESPONSE.length());
      }
      if (next.contains("ERROR") || next.contains("Exception")) {
        System.err.println(next);
      }
    }
  }

  Slot run(String work, int inFlight, int rows, Duration time) {
    return measure("%s %d %d %d".formatted(work, inFlight, rows, time.toMillis()));
  }

  Slot measure(String line) {
    Duration before = process.cpuTime();
    double[] figures =
        Stream.of(order(line).split(" ", -1)).mapToDouble(Double::parseDouble).toArray();
    double cpuMicros = process.cpuTime().minus(before).toNanos() / 1e3 / figures[0];
    long failed = figures.length > 4 ? (long) figures[4] : 0;
    return new Slot(
        new Sample(figures[0] / figures[1] * 1e9, failed, cpuMicros, figures[2] / 1e6),
        figures[3] / 1e6,
        figures[1] / 1e9);
  }

  Comparison.Load load(String work, int inFlight, int rows) {
    return time -> run(work, inFlight, rows, time).sample;
  }

  /// Resident memory without mapped files, in MB.
  double residentMegabytes() throws IOException {
    String status = Files.readString(Path.of("/proc", String.valueOf(process.pid()), "status"));
    return Long.parseLong(status.replaceAll("(?s).*RssAnon:\\s+(\\d+).*", "$1")) * 1024 / 1e6;
  }

  @Override
  public void close() {
    process.kill();
  }
}
