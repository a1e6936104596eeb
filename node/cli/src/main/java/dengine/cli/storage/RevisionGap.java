package dengine.cli.storage;

import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.PathCheck;
import dengine.kv.StateHeader;
import dengine.storage.Disk;
import dengine.storage.NewDirectory;
import dengine.storage.SnapshotFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The option of `snapshot restore` that keeps the new cluster from reusing revisions, and so
/// fencing tokens, that the old one issued after the backup.
final class RevisionGap {

  /// Enough for 100,000 writes per second during more than 100 days.
  private static final long DEFAULT = 1_000_000_000_000L;

  /// Leaves revisions exact in languages whose numbers are doubles, even after several restores.
  private static final long MAX = 1_000_000_000_000_000L;

  @Option(
      names = "--bump-revision",
      paramLabel = "N",
      description =
          "Continue N revisions above the backup, so that no revision or fencing token of the old"
              + " cluster is issued again. Must be the same for all members. Default: "
              + DEFAULT
              + ", or 0 for the backup of an application's own state machine.")
  @Nullable Long revisions;

  /// The gap to leave after this backup.
  NewDirectory.Gap after(Path backup) {
    if (revisions != null && (revisions < 0 || revisions > MAX)) {
      throw new CommandException(
          ExitCode.USAGE, "--bump-revision " + revisions + ": permitted: 0 to " + MAX);
    }
    Optional<StateHeader> header = header(backup);
    // We cannot know whether another state machine's snapshot contains its index.
    long count = revisions != null ? revisions : header.isPresent() ? DEFAULT : 0;
    return new NewDirectory.Gap(
        count,
        state -> {
          try {
            return header.isEmpty() ? state : header.get().skipRevisions(count, state);
          } catch (IOException e) {
            throw cannotRead(backup, e);
          }
        });
  }

  private static Optional<StateHeader> header(Path backup) {
    try (SnapshotFile file = SnapshotFile.open(Disk.system(), backup);
        InputStream state = file.stream()) {
      return StateHeader.read(state);
    } catch (IOException e) {
      throw cannotRead(backup, e);
    }
  }

  private static UncheckedIOException cannotRead(Path backup, IOException e) {
    return new UncheckedIOException("cannot read " + backup + ": " + PathCheck.reason(e), e);
  }
}
