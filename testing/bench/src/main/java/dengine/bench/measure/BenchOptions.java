package dengine.bench.measure;

import dengine.raft.RaftOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/// The flags of a benchmark.
public final class BenchOptions {

  @Option(
      names = "--slots",
      paramLabel = "N",
      description = "Measured slots of each side. Recorded figures have 5 or more.")
  private int slots = 5;

  @Option(names = "--slot-seconds", paramLabel = "S", description = "The length of a slot.")
  private double slotSeconds = 1;

  @Option(
      names = "--warm-up-seconds",
      paramLabel = "S",
      description = "How long each side runs before its first slot.")
  private double warmUpSeconds = 2;

  @Option(
      names = "--dir",
      paramLabel = "PATH",
      converter = ExistingDirectory.class,
      description = "Where data directories are made and removed again: the disk that is measured.")
  private Path dir = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(
      names = "--in-jvm",
      description = "Followers run in this process, not in their own: for quick looks only.")
  private boolean inJvm;

  @Option(names = "--keys", paramLabel = "N", description = "Different keys that are written.")
  private int keys = 100_000;

  @Option(
      names = "--election-seconds",
      paramLabel = "S",
      showDefaultValue = Help.Visibility.NEVER,
      description =
          "The election timeout. A longer one keeps a leader on a machine that is busy with "
              + "something else. Default: the engine's.")
  private double electionSeconds = RaftOptions.DEFAULT.electionTimeout().toMillis() / 1e3;

  /// Rejects a path that is not a directory.
  static final class ExistingDirectory implements ITypeConverter<Path> {
    @Override
    public Path convert(String value) {
      Path path = Path.of(value);
      if (!Files.isDirectory(path)) {
        throw new TypeConversionException(value + " is not a directory");
      }
      return path;
    }
  }

  /// Reads flags without a command, for processes that benchmarks start.
  public static BenchOptions parse(String... flags) {
    BenchOptions options = new BenchOptions();
    new CommandLine(options).parseArgs(flags);
    return options;
  }

  /// How many slots of each side are measured.
  public int slots() {
    return slots;
  }

  /// The length of a slot.
  public Duration slot() {
    return duration(slotSeconds);
  }

  /// The length of all slots of one side.
  public Duration measuredTime() {
    return slot().multipliedBy(slots);
  }

  /// How long each side runs before its first slot.
  public Duration warmUp() {
    return duration(warmUpSeconds);
  }

  /// Where data directories are made.
  public Path dir() {
    return dir;
  }

  /// Whether followers run in this process.
  public boolean inJvm() {
    return inJvm;
  }

  /// How many different keys are written.
  public int keys() {
    return keys;
  }

  /// The election timeout of the clusters.
  public Duration election() {
    return duration(electionSeconds);
  }

  private static Duration duration(double seconds) {
    return Duration.ofMillis(Math.round(seconds * 1000));
  }
}
