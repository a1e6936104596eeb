package dengine.storage;

import dengine.engine.file.PortableFiles;
import dengine.storage.snapshot.SnapshotNames;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// Tells the entries of a data directory that a node reads, replaces or deletes from those that it
/// leaves alone, such as a volume's `lost+found`. Only names count, because the other entries may
/// be unreadable.
final class DataFiles {

  /// Includes the files of the key-value store. `docs/internals/disk-formats.md` lists them all.
  private static final Pattern NAMED =
      Pattern.compile(
          "(LOCK|IDENTITY|RECOVERED|PROBE|ACCESS|DRAINED|COMMITTED|ORIGIN|QUARANTINE|NOSTATE"
              + "|OUTCOMES|SCHEMAS|PEERS|STORAGE|RESTORED)"
              + "(\\.tmp|\\.new|\\.recovered)?|evidence\\.snap|state|(recovery|restore)\\.tmp");

  private static final List<String> SUFFIXES =
      List.of(".seg", ".wal", PortableFiles.GARBAGE_SUFFIX);

  private DataFiles() {}

  /// Whether a node would take this entry for its own.
  static boolean includes(Path entry) {
    String name = String.valueOf(entry.getFileName());
    return NAMED.matcher(name).matches()
        || SUFFIXES.stream().anyMatch(name::endsWith)
        || SnapshotNames.position(entry).isPresent()
        || SnapshotNames.isWriting(entry)
        || SnapshotNames.isPartial(entry)
        || SnapshotNames.isPart(entry);
  }
}
