package dengine.storage.snapshot;

import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageException;
import dengine.storage.file.Disk;
import dengine.storage.file.DiskErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// A snapshot file, in a data directory or in a backup. In a data directory, the file may be a
/// manifest, which is read together with the parts next to it.
///
/// Opening a file verifies its header and footer; [#stream] and [#verify] verify everything. The
/// file is only read. Any thread may use it; each stream belongs to one thread.
public final class SnapshotFile implements SnapshotStore.Reading {

  private final StoredSnapshot stored;

  private SnapshotFile(StoredSnapshot stored) {
    this.stored = stored;
  }

  /// Opens a snapshot's file.
  ///
  /// @throws StorageException when the file does not exist, is corrupt, or was written by another
  ///     version
  public static SnapshotFile open(Disk disk, Path path) {
    return new SnapshotFile(StoredSnapshot.open(disk, path));
  }

  /// The id of the cluster in which the snapshot was taken.
  public long clusterId() {
    return stored.header().clusterId();
  }

  @Override
  public Snapshot snapshot() {
    return stored.snapshot();
  }

  @Override
  public Optional<SnapshotParts> parts() {
    return stored.parts();
  }

  @Override
  public long rewrittenBytes() {
    return stored.rewrittenBytes();
  }

  @Override
  public byte[] read(long offset, int length) {
    return stored.read(offset, length);
  }

  @Override
  public InputStream stream() throws IOException {
    return stored.stream();
  }

  /// Verifies the whole snapshot.
  ///
  /// @throws StorageException.Corrupt when it is corrupt
  public void verify() {
    verify(() -> false);
  }

  @Override
  public void verify(BooleanSupplier cancelled) {
    try {
      stored.verify(cancelled);
    } catch (IOException e) {
      throw DiskErrors.of("read", stored.path(), 0, e);
    }
  }

  @Override
  public void close() {
    stored.close();
  }
}
