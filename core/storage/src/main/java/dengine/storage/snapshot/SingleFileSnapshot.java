package dengine.storage.snapshot;

import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageException;
import dengine.storage.file.Disk;
import dengine.storage.file.DiskErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// A snapshot that is one file, as every backup is.
final class SingleFileSnapshot implements StoredSnapshot {

  private final Disk.File file;
  private final Path path;
  private final SnapshotHeader header;
  private final Snapshot snapshot;
  private final Consumer<StoredSnapshot> onClose;
  private final AtomicBoolean closed = new AtomicBoolean();

  SingleFileSnapshot(
      Disk.File file, Path path, SnapshotHeader header, Consumer<StoredSnapshot> onClose)
      throws IOException {
    this.file = file;
    this.path = path;
    this.header = header;
    this.snapshot = footer().snapshot(header);
    this.onClose = onClose;
  }

  /// Reads the footer. If it is corrupt, reads the whole file to report where that begins.
  private SnapshotInputStream.Footer footer() throws IOException {
    try {
      return SnapshotInputStream.readFooter(file, path, header);
    } catch (StorageException.Corrupt e) {
      new SnapshotInputStream(file, path, header).verifyRest();
      throw e;
    }
  }

  @Override
  public SnapshotHeader header() {
    return header;
  }

  @Override
  public Path path() {
    return path;
  }

  @Override
  public Snapshot snapshot() {
    return snapshot;
  }

  @Override
  public byte[] read(long offset, int length) {
    if (offset < 0 || length < 0) {
      throw new IllegalArgumentException(length + " bytes from " + offset);
    }
    ByteBuffer bytes = ByteBuffer.allocate(Math.clamp(snapshot.bytes() - offset, 0, length));
    try {
      int read = file.read(bytes, offset);
      return read == bytes.capacity() ? bytes.array() : Arrays.copyOf(bytes.array(), read);
    } catch (IOException e) {
      throw DiskErrors.of("read", path, 0, e);
    }
  }

  @Override
  public InputStream stream() throws IOException {
    return new SnapshotInputStream(file, path, header);
  }

  @Override
  public OptionalLong backupBytes(OptionalLong stateBytes, BooleanSupplier cancelled) {
    return OptionalLong.of(snapshot.bytes());
  }

  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    try {
      file.close();
    } catch (IOException e) {
      throw DiskErrors.of("close", path, 0, e);
    } finally {
      onClose.accept(this);
    }
  }
}
