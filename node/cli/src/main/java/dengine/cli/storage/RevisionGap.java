package dengine.cli.storage;

import dengine.cli.context.CommandException;
import dengine.cli.context.PathCheck;
import dengine.engine.identity.TimedIndex;
import dengine.kv.state.StateHeader;
import dengine.storage.snapshot.SnapshotFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// Chooses the first revision of a cluster that `snapshot restore`, `recover` or `import` creates.
/// That is the time in microseconds. No cluster writes as fast as that grows, so it exceeds the
/// revisions and fencing tokens of the old cluster, and of every cluster that was restored earlier.
public final class RevisionGap {

  /// Leaves revisions exact in languages whose numbers are doubles, even after several restores.
  private static final long MAX = 1_000_000_000_000_000L;

  @Option(
      names = "--bump-revision",
      paramLabel = "N",
      description =
          "Skip at least N revisions. Revisions continue from the"
              + " current time in microseconds, so this is needed only if the old ones are ahead of"
              + " the clock. 0 skips none, and revisions, fencing tokens, ids and event numbers"
              + " may then repeat.")
  @Nullable Long revisions;

  /// Whether the user has chosen an amount.
  public boolean isExplicit() {
    return revisions != null;
  }

  /// Whether the user wants all numbers to continue without a gap.
  boolean isOff() {
    return isExplicit() && atLeast() == 0;
  }

  /// The amount that the user has chosen; 0 for none.
  long atLeast() {
    long count = revisions == null ? 0 : revisions;
    if (count < 0 || count > MAX) {
      throw CommandException.usage("--bump-revision " + count + ": permitted: 0 to " + MAX);
    }
    return count;
  }

  /// The number of revisions to skip after the old cluster's last known one.
  public long after(long revision, Instant now) {
    if (isOff()) {
      return 0;
    }
    long first = ChronoUnit.MICROS.between(Instant.EPOCH, now);
    if (first < TimedIndex.MIN) {
      throw CommandException.usage(
          "revisions continue from the current time, but the clock shows %s; set the clock"
              .formatted(now));
    }
    if (first <= revision && !isExplicit()) {
      throw CommandException.usage(
          ("revisions continue from the time of the restore, %s, but the old revision %d is ahead"
                  + " of it. Correct the clock; if it is right, pass --bump-revision"
                  + " 1000000000000, and a larger number for each further attempt")
              .formatted(now, revision));
    }
    return Math.max(first - revision, atLeast());
  }

  /// Whether the key-value store wrote this snapshot.
  static boolean isOfStore(SnapshotFile snapshot) {
    try (InputStream state = snapshot.stream()) {
      return StateHeader.read(state).isPresent();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the snapshot: " + PathCheck.reason(e), e);
    }
  }
}
