package dengine.cli.storage;

import dengine.cli.context.CommandException;
import dengine.cli.context.PathCheck;
import dengine.kv.StateHeader;
import dengine.kv.access.RestoreMark;
import dengine.kv.access.StateCopy;
import dengine.storage.NewDirectory;
import dengine.storage.SnapshotFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The option of `snapshot restore`, `recover` and `import` that keeps the new cluster from reusing
/// the old one's revisions, and so its fencing tokens.
public final class RevisionGap {

  /// Enough for 100,000 writes per second during more than 100 days.
  private static final long DEFAULT = 1_000_000_000_000L;

  /// Leaves revisions exact in languages whose numbers are doubles, even after several restores.
  private static final long MAX = 1_000_000_000_000_000L;

  @Option(
      names = "--bump-revision",
      paramLabel = "N",
      description =
          "Skip N revisions, so that no revision or fencing token of the old cluster is issued"
              + " again. N must exceed the number of revisions that were lost, and be the same for"
              + " all members. Default: "
              + DEFAULT
              + ", or 0 for an application's own state machine.")
  @Nullable Long revisions;

  /// Whether the user has chosen the amount.
  public boolean isExplicit() {
    return revisions != null;
  }

  /// The number of revisions to skip after the state of a key-value store.
  public long revisions() {
    long count = revisions == null ? DEFAULT : revisions;
    if (count < 0 || count > MAX) {
      throw CommandException.usage("--bump-revision " + count + ": permitted: 0 to " + MAX);
    }
    return count;
  }

  /// The gap to leave after the state of a key-value store.
  NewDirectory.Gap afterStore() {
    long count = revisions();
    return count == 0
        ? NewDirectory.Gap.NONE
        : new NewDirectory.Gap(count, (from, to) -> RestoreMark.skipRevisions(count, from, to));
  }

  /// The gap to leave after this backup.
  NewDirectory.Gap after(SnapshotFile backup) {
    // We cannot know whether another state machine's snapshot contains its index.
    if (!isOfStore(backup)) {
      return new NewDirectory.Gap(isExplicit() ? revisions() : 0, InputStream::transferTo);
    }
    // A file from a data directory has history and a backup has none. Members must start alike.
    return revisions() == 0 ? new NewDirectory.Gap(0, StateCopy::forBackup) : afterStore();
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
