package dengine.cli.recipes;

import dengine.cli.context.TimeWithUnit;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// How long to wait for something, and how long it outlives this process.
final class HoldOptions {

  @Option(
      names = {"-w", "--wait"},
      paramLabel = "TIME",
      description = "Give up after this time, such as 0s or 1m. Default: wait as long as it takes.")
  @Nullable String wait;

  @Option(
      names = "--ttl",
      paramLabel = "TIME",
      description = "How long others wait if this process dies. Default: ${DEFAULT-VALUE}.")
  String ttl = "10s";

  @Option(
      names = "--kill-after",
      paramLabel = "TIME",
      description =
          "If what it holds is lost, the program gets SIGTERM, and SIGKILL this much later."
              + " Default: a tenth of --ttl.")
  @Nullable String killAfter;

  /// By default what remains of the time to live when a holder that is cut off gives up.
  Duration grace() {
    return killAfter == null
        ? timeToLive().dividedBy(10)
        : TimeWithUnit.parse("--kill-after", killAfter);
  }

  Optional<Duration> longestWait() {
    return Optional.ofNullable(wait)
        .map(time -> time.matches("0+[a-z]*") ? Duration.ZERO : TimeWithUnit.parse("--wait", time));
  }

  Duration timeToLive() {
    return TimeWithUnit.parse("--ttl", ttl);
  }
}
