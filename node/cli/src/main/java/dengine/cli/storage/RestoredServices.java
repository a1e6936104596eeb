package dengine.cli.storage;

import dengine.cli.context.CommandContext;
import dengine.cli.context.CommandException;
import dengine.embedded.tools.CopiedServices;
import dengine.kv.access.RestoreMark;
import dengine.storage.NewDirectory;
import dengine.storage.SnapshotFile;
import java.util.List;
import picocli.CommandLine.Option;

/// The option of `snapshot restore` that pauses services. It finds them while the state is copied,
/// and tells the user which of them will run.
final class RestoredServices {
  @Option(
      names = "--paused",
      description =
          "Pause the timers and consumers of all services in the backup, until 'dengine service"
              + " resume'. Use it for drills and for staging, and for all members alike.")
  boolean pauses;

  private final CopiedServices services = new CopiedServices();
  private boolean readsRows;

  /// How to copy this backup.
  NewDirectory.Gap gapAfter(SnapshotFile backup, RevisionGap gap) {
    if (!RevisionGap.isOfStore(backup)) {
      if (pauses) {
        throw CommandException.usage(
            "--paused: only services with tables can be paused, but this backup is of a service"
                + " with plain fields or of a custom state machine; nothing was done. Restore it"
                + " without --paused, and start the application without its consumers");
      }
      return gap.after(backup);
    }
    // Members compare their first index, so they form no cluster if only some of them are paused.
    long count = gap.revisions() + (pauses ? 1 : 0);
    readsRows = count > 0;
    return readsRows
        ? new NewDirectory.Gap(
            count,
            (from, to) ->
                RestoreMark.skipRevisions(
                    count, from, to, (key, value) -> services.copy(key, value, pauses)))
        : gap.after(backup);
  }

  /// Says what happens when the application starts on the copy.
  void report(CommandContext context) {
    List<String> paused = services.paused();
    List<String> running = services.running();
    if (!paused.isEmpty()) {
      context.report(
          ("the timers and consumers of %s are paused; to resume them, set monitoring.data_tools"
                  + " and run `dengine service resume SERVICE`")
              .formatted(String.join(", ", paused)));
    } else if (pauses) {
      context.report("the backup has no services, so nothing is paused");
    }
    if (!running.isEmpty() || !readsRows) {
      context.report(
          ("warning: the timers and consumers of %s will run as soon as the application starts,"
                  + " and may repeat side effects such as mails; for a drill or for staging,"
                  + " restore services with tables with --paused")
              .formatted(readsRows ? String.join(", ", running) : "any service in this backup"));
    }
  }
}
