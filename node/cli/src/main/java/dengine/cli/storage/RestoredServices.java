package dengine.cli.storage;

import dengine.cli.context.CommandContext;
import dengine.cli.context.CommandException;
import dengine.kv.access.RestoreMark;
import dengine.kv.rows.RowSpace;
import dengine.storage.NewDirectory;
import dengine.storage.SnapshotFile;
import dengine.tables.runner.Header;
import dengine.tables.schema.Schema;
import dengine.tables.state.Keys;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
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

  private final List<String> paused = new ArrayList<>();
  private final List<String> running = new ArrayList<>();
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
            count, (from, to) -> RestoreMark.skipRevisions(count, from, to, this::copy))
        : gap.after(backup);
  }

  private byte[] copy(byte[] key, byte[] value) {
    int start = RowSpace.MARKER.length();
    int end = start;
    while (end < key.length && key[end] != 0) {
      end++;
    }
    if (key.length != end + 2) {
      return value;
    }
    String service = new String(key, start, end - start, StandardCharsets.UTF_8);
    if (key[end + 1] == Keys.SCHEMA && Schema.decode(value).isDropped()) {
      paused.remove(service);
      running.remove(service);
    }
    if (key[end + 1] != Keys.HEADER) {
      return value;
    }
    (pauses || Header.of(value).summary().isPaused() ? paused : running).add(service);
    return pauses ? Header.paused(value) : value;
  }

  /// Says what happens when the application starts on the copy.
  void report(CommandContext context) {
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
