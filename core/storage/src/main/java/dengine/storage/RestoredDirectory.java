package dengine.storage;

import dengine.engine.spi.LogStore;
import dengine.engine.spi.LogStore.Recovered;
import dengine.engine.spi.MetaStore.Identity;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageException;
import dengine.raft.Effect.Persist;
import dengine.raft.RecoveredLog;
import dengine.raft.SnapshotPoint;
import dengine.storage.file.Disk;
import dengine.storage.file.DiskErrors;
import dengine.storage.file.StorageOptions;
import dengine.storage.log.SegmentFiles;
import dengine.storage.snapshot.SnapshotNames;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Adapts a directory that [NewDirectory] has written to the node that first starts on it. The tool
/// knows neither that node's settings nor its application's storage.
final class RestoredDirectory {

  /// An empty file, which exists until the restored node has stopped waiting for other members.
  static final String MARKER = "RESTORED";

  /// A complete data directory inside this one, which is about to replace it.
  static final String SUCCESSOR = "restore.tmp";

  private static final int BATCH_BYTES = 1 << 20;

  private RestoredDirectory() {}

  /// Whether the directory has been restored, and no node has led on it yet.
  static boolean isUnused(Disk disk, Path directory) {
    return has(disk, directory, MARKER)
        && has(disk, directory, IdentityFile.NAME)
        && !has(disk, directory, StorageFile.NAME)
        && IdentityFile.read(disk, directory).clusterIdentity() == 0;
  }

  /// Whether a file exists in a directory that may not.
  static boolean has(Disk disk, Path directory, String name) {
    return list(disk, directory).contains(directory.resolve(name));
  }

  private static List<Path> list(Disk disk, Path directory) {
    try {
      return disk.list(directory);
    } catch (NoSuchFileException missing) {
      return List.of();
    } catch (IOException e) {
      throw DiskErrors.of("opening the data directory", directory, 0, e);
    }
  }

  /// Lets a complete successor replace the directory's log, snapshot and identity, and deletes an
  /// incomplete one. Continues after a crash: the old identity is the last file to go, and the new
  /// one the last to arrive.
  static void promoteSuccessor(Disk disk, Path directory) {
    Path successor = directory.resolve(SUCCESSOR);
    if (!has(disk, directory, MARKER)
        || (!has(disk, directory, SUCCESSOR) && list(disk, successor).isEmpty())) {
      return;
    }
    Closeable lock = FileStorageEngine.lock(disk, directory);
    try {
      if (has(disk, successor, IdentityFile.NAME)) {
        if (has(disk, directory, IdentityFile.NAME)) {
          deleteAll(disk, directory, contentOf(disk, directory));
          SmallFiles.delete(disk, directory, IdentityFile.NAME);
        }
        moveAll(disk, contentOf(disk, successor), directory);
        moveAll(disk, List.of(successor.resolve(IdentityFile.NAME)), directory);
      }
      deleteAll(disk, successor, disk.list(successor));
      if (has(disk, directory, SUCCESSOR)) {
        deleteAll(disk, directory, List.of(successor));
      }
    } catch (IOException e) {
      throw DiskErrors.of("replacing the restored files", directory, 0, e);
    } finally {
      FileStorageEngine.release(lock);
    }
  }

  /// The files that are bound to the cluster's id, except for the identity.
  private static List<Path> contentOf(Disk disk, Path directory) throws IOException {
    return disk.list(directory).stream()
        .filter(it -> SegmentFiles.number(it).isPresent() || SnapshotNames.position(it).isPresent())
        .toList();
  }

  private static void deleteAll(Disk disk, Path directory, List<Path> files) throws IOException {
    for (Path file : files) {
      disk.delete(file);
    }
    disk.forceDirectory(directory);
  }

  private static void moveAll(Disk disk, List<Path> files, Path directory) throws IOException {
    for (Path file : files) {
      disk.rename(file, directory.resolve(String.valueOf(file.getFileName())));
    }
    disk.forceDirectory(directory);
    disk.forceDirectory(directory.resolve(SUCCESSOR));
  }

  /// Copies an unused directory's log into an application's storage, and its snapshot too if the
  /// application stores those.
  ///
  /// @return what the application's log now holds; empty if there was nothing to copy
  static Optional<Recovered> moveInto(
      CustomStorage custom, Path directory, Identity expected, StorageOptions options) {
    if (!isUnused(options.disk(), directory)) {
      return Optional.empty();
    }
    if (!CustomStorageEngine.isEmpty(custom)) {
      throw new StorageException.Inconsistent(
          ("%s has just been restored, but the custom storage already has data. Move that data"
                  + " aside, and start the node again")
              .formatted(directory));
    }
    try (FileStorageEngine restored = FileStorageEngine.open(directory, expected, options)) {
      Recovered found = restored.log().recovered();
      Optional<SnapshotPoint> base =
          restored.snapshots().latest().map(SnapshotStore.Snapshot::point);
      if (base.isPresent() && custom.snapshots().isPresent()) {
        copy(base.get(), restored.snapshots(), custom.snapshots().get());
      }
      custom
          .log()
          .append(List.of(new Persist(1, Optional.of(found.hardState()), 0, List.of(), base)));
      copy(found.log(), restored.log(), custom.log());
      custom.log().force();
      new StorageFile(custom.snapshots().isPresent(), found.hardState().term())
          .write(options.disk(), directory);
      return Optional.of(found);
    } catch (IOException e) {
      throw DiskErrors.of("copying the restored snapshot", directory, 0, e);
    }
  }

  private static void copy(SnapshotPoint point, SnapshotStore from, SnapshotStore to)
      throws IOException {
    try (SnapshotStore.Reading reading = from.open(point.position());
        InputStream state = reading.stream();
        SnapshotStore.Writing writing = to.create(point)) {
      state.transferTo(writing.stream());
      writing.finish();
    }
  }

  private static void copy(RecoveredLog range, LogStore from, LogStore to) {
    for (long next = range.base().index() + 1; next <= range.lastIndex(); ) {
      var entries = from.read(next, range.lastIndex(), BATCH_BYTES);
      to.append(List.of(new Persist(1, Optional.empty(), 0, entries)));
      next += entries.size();
    }
  }
}
