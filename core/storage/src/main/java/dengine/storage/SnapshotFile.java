package dengine.storage;

import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageException;
import dengine.storage.file.DiskErrors;
import dengine.storage.snapshot.SnapshotHeader;
import dengine.storage.snapshot.SnapshotInputStream;
import dengine.storage.snapshot.SnapshotOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;

/// A snapshot file, in a data directory or in a backup.
///
/// Opening a file verifies its header and footer; [#stream] and [#verify] verify everything. The
/// file is only read. Any thread may use it; each stream belongs to one thread.
public final class SnapshotFile implements SnapshotStore.Reading {

  private final Disk.File file;
  private final Path path;
  private final SnapshotHeader header;
  private final int headerBytes;
  private final Snapshot snapshot;

  private SnapshotFile(Disk.File file, Path path, SnapshotHeader header, Snapshot snapshot) {
    this.file = file;
    this.path = path;
    this.header = header;
    this.headerBytes = header.encode().length;
    this.snapshot = snapshot;
  }

  /// Opens a snapshot's file.
  ///
  /// @throws StorageException when the file does not exist, is corrupt, or was written by another
  ///     version
  public static SnapshotFile open(Disk disk, Path path) {
    Disk.File file = null;
    try {
      file = disk.openToRead(path);
      SnapshotHeader header = SnapshotHeader.read(file, path);
      SnapshotInputStream.Footer footer = footer(file, path, header);
      return new SnapshotFile(file, path, header, footer.snapshot(header));
    } catch (IOException e) {
      DiskErrors.closeAfter(file);
      throw DiskErrors.of("open", path, 0, e);
    } catch (RuntimeException e) {
      DiskErrors.closeAfter(file);
      throw e;
    }
  }

  /// Reads the footer. If it is damaged, reads the whole file to report where the damage begins.
  private static SnapshotInputStream.Footer footer(Disk.File file, Path path, SnapshotHeader header)
      throws IOException {
    try {
      return SnapshotInputStream.readFooter(file, path, header);
    } catch (StorageException.Corrupt e) {
      new SnapshotInputStream(file, path, header).verifyRest();
      throw e;
    }
  }

  /// The id of the cluster in which the snapshot was taken.
  public long clusterId() {
    return header.clusterId();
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
  public byte[] readState(long offset, int length) {
    ByteBuffer state = ByteBuffer.allocate(length);
    while (state.hasRemaining()) {
      long at = offset + state.position();
      long block = at / SnapshotInputStream.BLOCK_BYTES;
      long inBlock = (block + 1) * SnapshotInputStream.BLOCK_BYTES - at;
      long inFile = headerBytes + (block + 1) * SnapshotInputStream.OVERHEAD_BYTES + at;
      byte[] part = read(inFile, (int) Math.min(inBlock, state.remaining()));
      if (part.length == 0) {
        throw new StorageException.Corrupt(path, inFile, "the snapshot is truncated");
      }
      state.put(part);
    }
    return state.array();
  }

  @Override
  public Snapshot export(OutputStream out, SnapshotStore.StateFilter filter) throws IOException {
    try (InputStream state = stream()) {
      var copy = new SnapshotOutputStream(header, bytes -> append(bytes, out), () -> {});
      filter.copy(state, copy);
      return copy.finish();
    } catch (UncheckedIOException ofDestination) {
      throw ofDestination.getCause();
    } catch (IOException e) {
      throw DiskErrors.of("read", path, 0, e);
    }
  }

  private static void append(ByteBuffer bytes, OutputStream out) {
    try {
      out.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Verifies the whole file.
  ///
  /// @throws StorageException.Corrupt when the file is corrupt
  public void verify() {
    try {
      new SnapshotInputStream(file, path, header).verifyRest();
    } catch (IOException e) {
      throw DiskErrors.of("read", path, 0, e);
    }
  }

  @Override
  public void close() {
    try {
      file.close();
    } catch (IOException e) {
      throw DiskErrors.of("close", path, 0, e);
    }
  }
}
