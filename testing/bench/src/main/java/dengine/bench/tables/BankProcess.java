package dengine.bench.tables;

import dengine.bench.measure.Comparison;
import dengine.bench.measure.Sample;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// A child process that runs loads on request: [BankNodesMain], or the Go program in
/// `testing/etcd-clients/go-client/stm`.
///
/// The order `WORK IN_FLIGHT ACCOUNTS MILLIS` gets the response `OPERATIONS NANOS P99_NANOS
/// MAX_NANOS`.
record BankProcess(ChildProcess process) implements AutoCloseable {

  /// Begins each response. Other lines are those of the log.
  static final String RESPONSE = "=> ";

  private static final Duration PATIENCE = Duration.ofHours(1);

  /// One run of a load.
  record Slot(Sample sample, double longestMillis) {}

  /// @param classPath of the engine, which takes precedence over this program's
  static BankProcess start(String classPath, String heap, String... arguments) {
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
                BankNodesMain.class.getName()));
    command.addAll(List.of(arguments));
    return new BankProcess(Launcher.program(command).inheritErrors().start());
  }

  String order(String line) {
    process.send(line);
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

  Slot run(String work, int inFlight, int accounts, Duration time) {
    Duration before = process.cpuTime();
    double[] figures =
        Stream.of(
                order("%s %d %d %d".formatted(work, inFlight, accounts, time.toMillis()))
                    .split(" ", -1))
            .mapToDouble(Double::parseDouble)
            .toArray();
    double cpuMicros = process.cpuTime().minus(before).toNanos() / 1e3 / figures[0];
    return new Slot(
        new Sample(figures[0] / figures[1] * 1e9, 0, cpuMicros, figures[2] / 1e6),
        figures[3] / 1e6);
  }

  Comparison.Load load(String work, int inFlight, int accounts) {
    return time -> run(work, inFlight, accounts, time).sample;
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
