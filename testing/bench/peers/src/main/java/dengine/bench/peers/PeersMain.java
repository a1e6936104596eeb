package dengine.bench.peers;

import dengine.bench.measure.Comparison;
import dengine.bench.peers.nodes.Side;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/// What `testing/bench/peers/run` starts.
@Command(
    name = "testing/bench/peers/run",
    description = {
      "Compares the embedded engine with other Raft engines for Java.",
      "Each side is three nodes in one process, and gets asynchronous writes of 8-byte keys and "
          + "256-byte values to 10,000 keys. The sides take turns; the others are suspended "
          + "meanwhile. The defaults take about six minutes and several gigabytes of disk."
    },
    footer = {
      "",
      "Sides:",
      "  ours              d-engine as it comes: syncs, TCP",
      "  jraft             SOFAJRaft: syncs, TCP",
      "  jgroups           jgroups-raft: syncs, TCP",
      "  aeron             Aeron Cluster: syncs, UDP",
      "  microraft-sqlite  MicroRaft with its SQLite store: syncs, no sockets",
      "  ours-memory       d-engine: files, but no write waits for a sync; no sockets",
      "  microraft         MicroRaft: no files, no sockets"
    },
    showDefaultValues = true,
    sortOptions = false,
    exitCodeOnInvalidInput = PeersMain.EXIT_USAGE)
public final class PeersMain implements Callable<Integer> {

  static final int EXIT_USAGE = 64;

  private static final int MAX_SLOTS = 1000;
  private static final int MAX_IN_FLIGHT = 10_000;
  private static final int MAX_SECONDS = 600;

  @Option(
      names = "--sides",
      paramLabel = "SIDE",
      split = ",",
      showDefaultValue = Help.Visibility.NEVER,
      description = "The sides that run, in this order. Default: all.")
  private List<Side> sides = List.of(Side.values());

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      split = ",",
      defaultValue = "100,1000",
      description = "Writes that are under way at a time. Each number is a load of its own.")
  private List<Integer> loads = List.of();

  @Option(
      names = "--slots",
      paramLabel = "N",
      description = "Measured slots of each side under each load.")
  private int slots = 5;

  @Option(names = "--slot-seconds", paramLabel = "S", description = "The length of a slot.")
  private double slotSeconds = 2;

  @Option(
      names = "--warm-up-seconds",
      paramLabel = "S",
      description = "How long each side runs before its first slot, all loads together.")
  private double warmUpSeconds = 15;

  @Option(
      names = "--dir",
      paramLabel = "PATH",
      description = "Where data directories are made and removed again: the disk that is measured.")
  private Path dir = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help.")
  boolean help;

  private PeersMain() {}

  /// Runs the comparison. Exit code 64 for a wrong argument, 1 if a side fails.
  public static void main(String[] arguments) {
    System.exit(
        new CommandLine(new PeersMain())
            .registerConverter(Side.class, PeersMain::side)
            .setParameterExceptionHandler(
                (wrong, _) -> {
                  System.err.println("peers: " + wrong.getMessage() + " (see --help)");
                  return EXIT_USAGE;
                })
            .execute(arguments));
  }

  private static Side side(String name) {
    for (Side side : Side.values()) {
      if (side.toString().equals(name)) {
        return side;
      }
    }
    throw new TypeConversionException("'" + name + "' is none of " + List.of(Side.values()));
  }

  @Override
  public Integer call() throws Exception {
    checkFlags();
    try (Workspace workspace = Workspace.in(dir)) {
      new Results(sides, loads, measure(workspace)).print();
      return 0;
    } catch (IOException failure) {
      System.err.println("peers: " + failure.getMessage());
      return 1;
    }
  }

  private void checkFlags() {
    requireEachOnce("--sides", sides);
    requireEachOnce("--in-flight", loads);
    loads.forEach(inFlight -> requireWithin("--in-flight", inFlight, 1, MAX_IN_FLIGHT));
    requireWithin("--slots", slots, 1, MAX_SLOTS);
    requireWithin("--slot-seconds", slotSeconds, 0.1, MAX_SECONDS);
    requireWithin("--warm-up-seconds", warmUpSeconds, 0, MAX_SECONDS);
    require(
        Files.isDirectory(dir) && Files.isWritable(dir),
        "--dir = " + dir + ", permitted: a directory that can be written to");
  }

  private void requireEachOnce(String flag, List<?> values) {
    require(
        !values.isEmpty() && Set.copyOf(values).size() == values.size(),
        flag + " = " + values + ", permitted: one or more values, each once");
  }

  private void requireWithin(String flag, Number value, Number least, Number most) {
    require(
        value.doubleValue() >= least.doubleValue() && value.doubleValue() <= most.doubleValue(),
        flag + " = " + value + ", permitted: " + least + " to " + most);
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new CommandLine.ParameterException(new CommandLine(this), otherwise);
    }
  }

  private Comparison measure(Workspace workspace) throws Exception {
    Comparison comparison = new Comparison();
    for (Side side : sides) {
      SideProcess process = workspace.start(side);
      for (int inFlight : loads) {
        comparison.add(Results.name(side, inFlight), time -> process.run(inFlight, time));
      }
    }
    return comparison.run(duration(warmUpSeconds / loads.size()), slots, duration(slotSeconds));
  }

  private static Duration duration(double seconds) {
    return Duration.ofMillis(Math.round(seconds * 1000));
  }
}
