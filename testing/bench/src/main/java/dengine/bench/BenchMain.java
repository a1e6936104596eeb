package dengine.bench;

import dengine.bench.etcd.EtcdCommand;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Report;
import dengine.bench.suite.ExpiryCost;
import dengine.bench.suite.FailoverCommand;
import dengine.bench.suite.GrpcThroughput;
import dengine.bench.suite.HeapUsage;
import dengine.bench.suite.IdleCpu;
import dengine.bench.suite.LocalReads;
import dengine.bench.suite.LogPreallocation;
import dengine.bench.suite.QuorumReads;
import dengine.bench.suite.RestartCommand;
import dengine.bench.suite.SecurityCost;
import dengine.bench.suite.SingleNodeWrites;
import dengine.bench.suite.SnapshotCost;
import dengine.bench.suite.ThreeNodeWrites;
import dengine.bench.suite.WatchCost;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/// What `testing/bench/run` starts: one subcommand for each benchmark. See `docs/performance.md`.
@Command(
    name = "testing/bench/run",
    description = "Measures this engine, each time against what the machine can do without it.",
    scope = ScopeType.INHERIT,
    showDefaultValues = true,
    exitCodeOnInvalidInput = BenchMain.EXIT_USAGE,
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {EtcdCommand.class, FailoverCommand.class, RestartCommand.class})
public final class BenchMain {

  static final int EXIT_USAGE = 64;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Show this help.")
  boolean help;

  @FunctionalInterface
  private interface Measurement {
    void run(BenchOptions options, Report report) throws Exception;
  }

  /// The benchmarks that `all` runs, in this order. `P…` are rows of the goals in
  /// `docs/performance.md`.
  private enum Benchmark {
    SINGLE("P1, P2: durable writes of one node, vs raw syncs.", SingleNodeWrites::run),
    THREE(
        "P3-P6, P19: writes of three nodes, vs one and vs a bare data path.", ThreeNodeWrites::run),
    LOCAL_READS("P7: lease and eventual reads, vs a map.", LocalReads::run),
    QUORUM_READS("P8, P9, P19: linearizable reads, vs hand-offs and writes.", QuorumReads::run),
    GRPC("P10, P11: clients over gRPC, vs empty calls.", GrpcThroughput::run),
    FILES("P14: preallocated log files, vs growing ones.", LogPreallocation::run),
    MEMORY("P15, P17, P18: collector pauses, heap and garbage.", HeapUsage::run),
    SNAPSHOT("P21: write latency during a snapshot, vs before.", SnapshotCost::run),
    EXPIRY("P22: write latency while a million keys expire, vs before.", ExpiryCost::run),
    WATCH("P23: writes with 10,000 watchers, vs none.", WatchCost::run),
    SECURITY("P24: calls with TLS and users, vs without.", SecurityCost::run),
    IDLE("P20: processor time of three idle nodes.", IdleCpu::run);

    private final String description;

    @SuppressWarnings("ImmutableEnumChecker") // method references without state
    private final Measurement measurement;

    Benchmark(String description, Measurement measurement) {
      this.description = description;
      this.measurement = measurement;
    }

    String command() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /// A subcommand that runs one benchmark, or all.
  @Command
  private static final class BenchmarkCommand implements Callable<Integer> {
    @Mixin BenchOptions options = new BenchOptions();

    @Option(
        names = "--report",
        paramLabel = "FILE",
        description = "Also write the tables to a file, as Markdown.")
    @Nullable Path report;

    private final List<Benchmark> benchmarks;
    private final String[] arguments;

    BenchmarkCommand(List<Benchmark> benchmarks, String[] arguments) {
      this.benchmarks = benchmarks;
      this.arguments = arguments;
    }

    @Override
    public Integer call() throws Exception {
      Report results = new Report("testing/bench/run " + String.join(" ", arguments));
      for (Benchmark benchmark : benchmarks) {
        System.out.printf("%s (load %.1f)%n", benchmark.command(), Report.load());
        benchmark.measurement.run(options, results);
      }
      results.finish(report);
      return 0;
    }
  }

  private BenchMain() {}

  /// Runs one benchmark, or all. Exit code 64 for a wrong argument.
  public static void main(String[] arguments) {
    CommandLine commandLine = new CommandLine(new BenchMain());
    List<Benchmark> all = List.of(Benchmark.values());
    add(commandLine, "all", "Every benchmark below: about fifteen minutes.", all, arguments);
    for (Benchmark each : all) {
      add(commandLine, each.command(), each.description, List.of(each), arguments);
    }
    System.exit(commandLine.setCaseInsensitiveEnumValuesAllowed(true).execute(arguments));
  }

  private static void add(
      CommandLine commandLine,
      String name,
      String description,
      List<Benchmark> benchmarks,
      String[] arguments) {
    CommandLine subcommand = new CommandLine(new BenchmarkCommand(benchmarks, arguments));
    subcommand.getCommandSpec().usageMessage().description(description);
    commandLine.addSubcommand(name, subcommand);
  }
}
