package dengine.storage.snapshot;

import dengine.api.lock.BargingLock;
import dengine.api.log.SafeLogger;
import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.StorageException;
import dengine.storage.file.BackgroundDeletion;
import dengine.storage.file.Disk;
import dengine.storage.file.DiskErrors;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// The files of a directory's parts, with reference counts. Each manifest on disk, each open
/// snapshot and each unfinished one holds its parts, and a part that nothing holds is deleted.
///
/// A file gets a part's name only after its contents are durable, and never changes afterwards.
/// Thread-safe. Names change under the lock, so that the deletion of a part cannot remove a file
/// that another thread has just written for the same part.
final class PartFiles {

  private static final System.Logger LOGGER = SafeLogger.of("dengine.storage");

  private static final class Usage {
    int holders;
    boolean exists;
    boolean corrupt;

    /// Whether there is a file with the first bytes of the part, from a transfer.
    boolean partlyReceived;
  }

  private final BargingLock lock = new BargingLock();
  private final Disk disk;
  private final Path directory;
  private final BackgroundDeletion deletion;
  private final Map<SnapshotPart, Usage> parts = new HashMap<>();
  private long temporaryNames;

  PartFiles(Disk disk, Path directory, BackgroundDeletion deletion) {
    this.disk = disk;
    this.directory = directory;
    this.deletion = deletion;
  }

  Path path(SnapshotPart part) {
    return directory.resolve(SnapshotNames.part(part));
  }

  /// Where a part is received.
  Path partialPath(SnapshotPart part) {
    return directory.resolve(SnapshotNames.partialPart(part));
  }

  /// An unused name, whose file the next start deletes.
  Path temporaryPath() {
    try (var held = lock.hold()) {
      return directory.resolve(SnapshotNames.temporaryPart(++temporaryNames));
    }
  }

  /// Holds the parts of a manifest that was found at startup.
  void recover(List<SnapshotPart> listed, Set<Path> found) {
    try (var held = lock.hold()) {
      hold(listed);
      for (SnapshotPart part : listed) {
        usage(part).exists = found.contains(path(part));
        usage(part).partlyReceived = found.contains(partialPath(part));
      }
    }
  }

  /// The files of parts that nothing holds, which a crash has left behind.
  List<Path> unused(List<Path> found) {
    try (var held = lock.hold()) {
      Set<Path> used = new HashSet<>();
      for (SnapshotPart part : parts.keySet()) {
        used.add(path(part));
        used.add(partialPath(part));
      }
      return found.stream().filter(it -> SnapshotNames.isPart(it) && !used.contains(it)).toList();
    }
  }

  /// Keeps the files of these parts, including those that are added later.
  void hold(Collection<SnapshotPart> held) {
    try (var locked = lock.hold()) {
      held.forEach(part -> parts.computeIfAbsent(part, unused -> new Usage()).holders++);
    }
  }

  private Usage usage(SnapshotPart held) {
    return Objects.requireNonNull(parts.get(held), "the part is not held");
  }

  /// Whether a held part has a file that is not known to be corrupt.
  boolean has(SnapshotPart held) {
    try (var locked = lock.hold()) {
      return usage(held).exists && !usage(held).corrupt;
    }
  }

  /// Whether [#has] is true after reading the whole file.
  boolean hasIntact(SnapshotPart held) {
    if (!has(held)) {
      return false;
    }
    try (var in = new PartInputStream(disk, path(held), held, this::markCorrupt)) {
      in.verify(() -> false);
      return true;
    } catch (StorageException unreadable) {
      return false; // the caller gets the part from a peer instead
    }
  }

  /// The next snapshot that contains this part replaces its file.
  void markCorrupt(SnapshotPart part) {
    try (var held = lock.hold()) {
      Usage usage = parts.get(part);
      if (usage != null) {
        usage.corrupt = true;
      }
    }
  }

  /// The file of a held part was deleted, so the next snapshot has to add it again.
  void markMissing(SnapshotPart held) {
    try (var locked = lock.hold()) {
      usage(held).exists = false;
    }
  }

  /// The size of all files.
  long bytes() {
    try (var held = lock.hold()) {
      long bytes = 0;
      for (Map.Entry<SnapshotPart, Usage> part : parts.entrySet()) {
        boolean hasFile = part.getValue().exists || part.getValue().partlyReceived;
        bytes += hasFile ? part.getKey().bytes() : 0;
      }
      return bytes;
    }
  }

  /// Renames a synced file to a held part. The name is not durable yet.
  void adopt(Path file, SnapshotPart held) {
    try (var locked = lock.hold()) {
      try {
        disk.rename(file, path(held));
      } catch (IOException e) {
        throw DiskErrors.of("rename", file, 0, e);
      }
      usage(held).exists = true;
      usage(held).corrupt = false;
    }
  }

  /// Creates a held part as a hard link, and returns whether that was possible. A corrupt part may
  /// be a link to this very file, so it has to be copied, which verifies it.
  boolean link(Path file, SnapshotPart held) {
    try (var locked = lock.hold()) {
      Usage usage = usage(held);
      try {
        if (usage.exists || !disk.link(file, path(held))) {
          return false;
        }
      } catch (IOException e) {
        throw DiskErrors.of("link", file, 0, e);
      }
      usage.exists = true;
      usage.corrupt = false;
      return true;
    }
  }

  boolean isPartlyReceived(SnapshotPart held) {
    try (var locked = lock.hold()) {
      return usage(held).partlyReceived;
    }
  }

  void setPartlyReceived(SnapshotPart held, boolean partly) {
    try (var locked = lock.hold()) {
      usage(held).partlyReceived = partly;
    }
  }

  /// Undoes [#hold]. The deletion of a manifest must be durable before its parts are released
  /// (rule C12).
  void release(Collection<SnapshotPart> held) {
    List<Path> retired = new ArrayList<>();
    try (var locked = lock.hold()) {
      for (SnapshotPart part : held) {
        Usage usage = usage(part);
        if (--usage.holders == 0) {
          parts.remove(part);
          if (usage.exists) {
            retire(path(part), retired);
          }
          if (usage.partlyReceived) {
            retire(partialPath(part), retired);
          }
        }
      }
    }
    retired.forEach(deletion::delete);
  }

  private void retire(Path file, List<Path> retired) {
    try {
      deletion.retireAs(file, temporaryPath()).ifPresent(retired::add);
    } catch (IOException e) {
      LOGGER.log(
          System.Logger.Level.WARNING,
          "could not delete a file, will retry at the next start: " + file,
          e);
    }
  }
}
