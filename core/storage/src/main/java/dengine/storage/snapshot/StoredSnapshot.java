package dengine.storage.snapshot;

import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageException;
import dengine.storage.file.Disk;
import dengine.storage.file.DiskErrors;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/// An open snapshot on disk, which is either one file or a manifest with parts. Any thread may use
/// it; each stream belongs to one thread.
public interface StoredSnapshot extends SnapshotStore.Reading {

  /// Opens a snapshot, and verifies the header and footer of its file, or its whole manifest.
  ///
  /// @param onUnreadable is told of each part that a read finds to be missing or corrupt
  /// @param onClose is called once, after the snapshot has been closed
  /// @throws StorageException when the file does not exist, is corrupt, or was written by another
  ///     version
  static StoredSnapshot open(
      Disk disk, Path path, Consumer<SnapshotPart> onUnreadable, Consumer<StoredSnapshot> onClose) {
    Disk.File file = null;
    try {
      file = disk.openToRead(path);
      SnapshotHeader header = SnapshotHeader.read(file, path);
      if (!header.hasParts()) {
        return new SingleFileSnapshot(file, path, header, onClose);
      }
      Manifest manifest = Manifest.read(file, path);
      file.close();
      return new ManifestSnapshot(disk, path, manifest, onUnreadable, onClose);
    } catch (IOException e) {
      DiskErrors.closeAfter(file);
      throw DiskErrors.of("open", path, 0, e);
    } catch (RuntimeException e) {
      DiskErrors.closeAfter(file);
      throw e;
    }
  }

  /// Opens a snapshot that no store keeps track of.
  static StoredSnapshot open(Disk disk, Path path) {
    return open(disk, path, unused -> {}, unused -> {});
  }

  SnapshotHeader header();

  /// The snapshot's file, or its manifest.
  Path path();
}
