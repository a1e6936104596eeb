package dengine.storage.snapshot;

import dengine.engine.spi.SnapshotStore.Receiving;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A transfer of either kind of snapshot. An offer does not say which it is, so this keeps the
/// first bytes in memory until they turn out to begin a single file, or are a complete manifest.
/// Belongs to one thread.
final class IncomingSnapshot implements Receiving {

  private final Snapshot wanted;
  private final Path path;
  private final Supplier<Receiving> singleFile;
  private final Function<Manifest, Receiving> parts;
  private final Runnable onClose;
  private ByteBuffer start = ByteBuffer.allocate(0);
  private @Nullable Manifest manifest;
  private @Nullable Receiving rest;
  private boolean ended;

  /// @param singleFile starts to receive a single file
  /// @param parts starts to receive the parts of a manifest
  IncomingSnapshot(
      Snapshot wanted,
      Path path,
      Supplier<Receiving> singleFile,
      Function<Manifest, Receiving> parts,
      Runnable onClose) {
    this.wanted = wanted;
    this.path = path;
    this.singleFile = singleFile;
    this.parts = parts;
    this.onClose = onClose;
  }

  /// Continues a single file.
  void resume(Receiving file) {
    rest = file;
  }

  /// Continues after a manifest.
  void resume(Manifest complete) {
    manifest = complete;
    rest = parts.apply(complete);
  }

  @Override
  public long received() {
    return rest == null ? start.limit() : rest.received();
  }

  @Override
  public Optional<String> format() {
    return Optional.ofNullable(manifest).map(Manifest::format);
  }

  @Override
  public void write(long offset, byte[] bytes) {
    requireOpen();
    if (offset != received() || bytes.length > wanted.bytes() - offset) {
      throw new IllegalArgumentException(
          "received %d bytes at offset %d, but expected the bytes from %d to %d"
              .formatted(bytes.length, offset, received(), wanted.bytes()));
    }
    if (rest != null) {
      rest.write(offset, bytes);
      return;
    }
    append(bytes);
    ended = true; // stays so after a failure
    Receiving next = classify();
    ended = false;
    if (next != null) {
      next.write(0, Arrays.copyOf(start.array(), start.limit()));
      start = ByteBuffer.allocate(0);
    }
  }

  private void append(byte[] bytes) {
    int length = start.limit();
    if (start.capacity() - length < bytes.length) {
      start = ByteBuffer.wrap(Arrays.copyOf(start.array(), 2 * length + bytes.length));
    }
    start.limit(length + bytes.length).put(length, bytes);
  }

  /// Starts to receive the rest, if enough has arrived to know how.
  private @Nullable Receiving classify() {
    if (start.limit() < SnapshotHeader.PREFIX_BYTES) {
      return null;
    }
    if (!SnapshotHeader.hasParts(start)) {
      rest = singleFile.get();
      return rest;
    }
    int length = Manifest.length(start, path);
    if (length <= start.limit()) {
      resume(Manifest.decode(Arrays.copyOf(start.array(), length), path));
    }
    return rest;
  }

  @Override
  public Snapshot finish() {
    requireOpen();
    if (rest != null) {
      return rest.finish();
    }
    if (received() != wanted.bytes()) {
      throw new IllegalStateException(
          path + " has " + received() + " of " + wanted.bytes() + " bytes");
    }
    ended = true;
    throw new StorageException.Corrupt(path, 0, "the received snapshot is truncated");
  }

  @Override
  public void close() {
    ended = true;
    try {
      if (rest != null) {
        rest.close();
      }
    } finally {
      onClose.run();
    }
  }

  private void requireOpen() {
    if (ended) {
      throw new IllegalStateException("the snapshot " + path + " is finished, failed or closed");
    }
  }
}
