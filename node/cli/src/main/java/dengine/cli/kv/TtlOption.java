package dengine.cli.kv;

import dengine.api.TimeToLive;
import dengine.cli.context.TimeWithUnit;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;

/// The mutually exclusive options `--ttl` and `--lease`, which set when a written key expires.
final class TtlOption {

  static final String TTL = "--ttl";
  static final String LEASE = "--lease";

  @ArgGroup End end = new End();

  /// What ends the key; neither for one that stays.
  static final class End {
    @Option(
        names = TTL,
        paramLabel = "TIME",
        description =
            "Delete the key after this time, such as 500ms, 10s or 48h. The unit is required.")
    @Nullable String ttl;

    @Option(
        names = LEASE,
        paramLabel = "ID",
        description =
            "Attach the key to this lease, so that it is deleted with the lease. See"
                + " 'dengine lease'.")
    @Nullable String lease;
  }

  /// The time to live; empty if the key does not expire.
  Optional<Duration> duration() {
    return Optional.ofNullable(end.ttl)
        .map(text -> read(TTL, text))
        .or(() -> Optional.ofNullable(end.lease).map(text -> read(LEASE, text)));
  }

  /// The time to live that one of the options says.
  static Duration read(String option, String text) {
    return option.equals(LEASE)
        ? TimeToLive.of(LeaseId.parse(text))
        : TimeWithUnit.parse(option, text);
  }
}
