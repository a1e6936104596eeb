package dengine.bench.tables;

import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Report;
import dengine.engine.file.PortableFiles;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Measures how long an import takes, and how much it slows down a service's commands.
@Command(name = "import", description = "An import and the traffic during it, vs another build.")
public final class ImportCommand implements Callable<Integer> {

  /// The accounts that exist before the first import, for the transfers.
  private static final int BUSY_ROWS = 1000;

  @Mixin BenchOptions options = new BenchOptions();

  @Option(
      names = "--baseline",
      required = true,
      paramLabel = "CHECKOUT",
      description = "A checkout of another version, built with mvn package.")
  @Nullable Path baseline;

  @Option(names = "--store", paramLabel = "STORE", split = ",", description = "Our stores.")
  List<String> stores = List.of("memory", "rocksdb");

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      split = ",",
      description = "Concurrent transfers during an import; 0 for an idle service.")
  List<Integer> loads = List.of(0, 1, 16);

  private final Report report = new Report("testing/bench/run import");

  /// For picocli.
  public ImportCommand() {}

  @Override
  public Integer call() throws Exception {
    Path checkout = Objects.requireNonNull(baseline);
    Path jars = checkout.resolve("testing/bench/target/lib");
    if (!Files.isDirectory(jars)) {
      System.err.println(jars + " is not a directory; build the baseline with mvn package");
      return 64;
    }
    for (String store : stores) {
      Path directory = Files.createTempDirectory(options.dir(), "dengine-bench-");
      try (var other = new Bank(jars + "/*:", checkout + "/bin/dengine", store, directory);
          var ours = new Bank("", System.getProperty("dengine.launcher"), store, directory)) {
        other.warmUp();
        ours.warmUp();
        for (int inFlight : loads) {
          compare(store, inFlight, other, ours);
        }
      } finally {
        PortableFiles.deleteTree(directory);
      }
    }
    report.finish(null);
    return 0;
  }

  private void compare(String store, int inFlight, Bank other, Bank ours) throws IOException {
    List<Result> ofOther = new ArrayList<>();
    List<Result> ofOurs = new ArrayList<>();
    for (int round = 0; round < options.slots(); round++) {
      ofOther.add(other.measure(inFlight));
      ofOurs.add(ours.measure(inFlight));
    }
    String title = "%s, %d in flight, ".formatted(store, inFlight);
    add(title + "baseline", ofOther);
    add(title + "this build", ofOurs);
  }

  private void add(String title, List<Result> results) {
    double rows = Comparison.median(results.stream().mapToDouble(Result::rowsPerSecond).toArray());
    double traffic = Comparison.median(results.stream().mapToDouble(Result::traffic).toArray());
    report.add(title + ": imported rows", rows, "per second");
    if (!Double.isNaN(traffic)) {
      report.add(title + ": transfers during the writes", 100 * traffic, "% of the usual rate");
    }
  }

  /// @param traffic the rate of transfers relative to their usual rate, or NaN for an idle service
  private record Result(double rowsPerSecond, double traffic) {}

  /// Three nodes in one JVM, and the command line of the same build.
  private final class Bank implements AutoCloseable {
    private final String addresses = LoadProcess.addresses(3);
    private final String launcher;
    private final Path file;
    private final LoadProcess nodes;
    private int rows = BUSY_ROWS;

    Bank(String classPath, String launcher, String store, Path parent) throws IOException {
      Path directory = Files.createTempDirectory(parent, "bank-");
      this.launcher = launcher;
      file = directory.resolve("accounts.jsonl");
      nodes =
          LoadProcess.start(
              BankNodesMain.class,
              classPath,
              "4g",
              "tools",
              store,
              directory.toString(),
              addresses,
              "1,2,3");
    }

    void warmUp() throws IOException {
      var _ = nodes.order("open 0 " + BUSY_ROWS);
      var _ = measure(0);
      var _ = transfer(16, options.warmUp());
    }

    Result measure(int inFlight) throws IOException {
      Files.write(
          file,
          IntStream.range(rows, rows + options.keys()).mapToObj(ImportCommand::line).toList());
      rows += options.keys();
      Result result = inFlight == 0 ? new Result(importFile(), Double.NaN) : underLoad(inFlight);
      String count = nodes.order("count");
      if (!count.equals(String.valueOf(rows))) {
        throw new IllegalStateException(count + " rows instead of " + rows);
      }
      return result;
    }

    private Result underLoad(int inFlight) {
      double before = transfer(inFlight, options.slot());
      var during =
          CompletableFuture.supplyAsync(
              () -> nodes.order("growth %s %s %s".formatted(inFlight, BUSY_ROWS, rows)),
              task -> Thread.ofPlatform().start(task));
      double rowsPerSecond = importFile();
      double transfers = Double.parseDouble(during.orTimeout(1, TimeUnit.MINUTES).join());
      double usual = Math.max(before, transfer(inFlight, options.slot()));
      return new Result(rowsPerSecond, transfers / usual);
    }

    /// Returns the rows per second of the whole command.
    private double importFile() {
      long start = System.nanoTime();
      var command =
          Launcher.program(
              launcher,
              "service",
              "import",
              "bank",
              file.toString(),
              "--endpoints=" + addresses,
              "--timeout=60s");
      try (ChildProcess process = command.start()) {
        if (!process.exitsWithin(LoadProcess.PATIENCE) || process.awaitExit() != 0) {
          throw new IllegalStateException("the import has failed: " + process.awaitOutput());
        }
      }
      return options.keys() * 1e9 / (System.nanoTime() - start);
    }

    private double transfer(int inFlight, Duration time) {
      return nodes.run("leader", inFlight, BUSY_ROWS, time).sample().perSecond();
    }

    @Override
    public void close() {
      nodes.close();
    }
  }

  private static String line(int number) {
    return """
      {"table":"accounts","key":"%s","value":{"owner":"owner %s","balance":1}}\
      """
        .formatted(Accounts.name(number), number);
  }
}
