package dengine.engine.spi;

import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.jetbrains.annotations.ApiStatus;

/// The snapshots of one node. A snapshot exists from the moment that its complete contents and its
/// final name are durable (rule C5). A crash before that leaves a partial file, which the store
/// deletes or completes, and never treats as a snapshot.
///
/// A snapshot is one file, or a manifest with [SnapshotParts]. To peers, both are one sequence of
/// bytes. Support for parts is optional.
///
/// A node calls the store from several threads concurrently: one takes snapshots, one sends and
/// receives them, one restores them, and any thread may list them. Each returned object is used by
/// one thread at a time. A failure is a [StorageException] and aborts only that operation: a node
/// without disk space for a snapshot continues without one.
public interface SnapshotStore {

  /// A finished snapshot.
  ///
  /// @param point where it was taken
  /// @param bytes length of its file, or of its manifest and all parts
  /// @param fingerprint the fingerprint of its contents; two files with the same position and
  ///     fingerprint are the same
  /// @param createdMillis the wall-clock time when the snapshot was taken, for operators and
  ///     age-based policies
  record Snapshot(SnapshotPoint point, long bytes, long fingerprint, long createdMillis) {}

  /// All snapshots, oldest first.
  List<Snapshot> list();

  /// The newest snapshot.
  default Optional<Snapshot> latest() {
    List<Snapshot> all = list();
    return all.isEmpty() ? Optional.empty() : Optional.of(all.getLast());
  }

  /// Creates a snapshot under a temporary name.
  ///
  /// @throws StorageException if the disk operation fails
  Writing create(SnapshotPoint point) throws StorageException;

  /// Creates a snapshot that consists of parts.
  ///
  /// @param throttle wraps each stream to which a part is written or copied
  /// @return empty (the default) if this store does not support parts
  default Optional<WritingParts> createParts(
      SnapshotPoint point, UnaryOperator<OutputStream> throttle) throws StorageException {
    return Optional.empty();
  }

  /// Checks that there is space to write this many bytes. The default does nothing.
  ///
  /// @throws StorageException.DiskFull if there is not
  default void requireSpace(long bytes) throws StorageException {}

  /// Creates a copy of a state that was found to be wrong, for an operator to examine. It replaces
  /// the previous such copy, and is never listed as a snapshot.
  ///
  /// @return empty (the default) if this store keeps no evidence
  /// @throws StorageException if the disk operation fails
  default Optional<Writing> createEvidence(SnapshotPoint point) throws StorageException {
    return Optional.empty();
  }

  /// Opens a snapshot's file and checks it as far as possible without reading all of it.
  ///
  /// @throws StorageException if there is no such snapshot, or if it is corrupt
  Reading open(Position position) throws StorageException;

  /// Starts to receive a snapshot, or continues a partly received one. The received part of any
  /// other snapshot is deleted.
  ///
  /// @param wanted what the sender offers
  /// @throws StorageException.DiskFull if there is not enough free space; nothing was written
  Receiving receive(Snapshot wanted) throws StorageException;

  /// Deletes all but the newest snapshots. An open one stays readable until it is closed.
  ///
  /// @param count how many to keep, at least 1
  void retain(int count) throws StorageException;

  /// A snapshot that is being written.
  interface Writing extends AutoCloseable {

    /// The stream that the state machine writes to. It buffers, and adds checksums.
    OutputStream stream();

    /// Completes the snapshot: syncs the contents, gives the file its name, and syncs that.
    Snapshot finish() throws StorageException;

    /// Deletes the file unless [#finish] succeeded.
    @Override
    void close() throws StorageException;
  }

  /// A snapshot whose parts are being added.
  interface WritingParts extends SnapshotParts.Writer, AutoCloseable {

    /// Completes the snapshot: makes the parts durable, and then their manifest.
    ///
    /// @param format see [SnapshotParts#format]
    Snapshot finish(String format) throws StorageException;

    /// Deletes the new parts unless [#finish] succeeded.
    @Override
    void close() throws StorageException;
  }

  /// An open snapshot.
  interface Reading extends AutoCloseable {

    /// The snapshot's metadata.
    Snapshot snapshot();

    /// The parts; empty (the default) if the snapshot is one file.
    default Optional<SnapshotParts> parts() {
      return Optional.empty();
    }

    /// The bytes of this snapshot that a later one cannot reuse; all of them by default.
    default long rewrittenBytes() {
      return snapshot().bytes();
    }

    /// Reads the whole snapshot and verifies its checksums.
    ///
    /// @param cancelled asked regularly; once it is true, the rest is not verified
    /// @throws StorageException.Corrupt if it is corrupt
    default void verify(BooleanSupplier cancelled) throws IOException {
      try (InputStream state = stream()) {
        byte[] buffer = new byte[64 << 10];
        while (!cancelled.getAsBoolean() && state.read(buffer) >= 0) {
          // Reading verifies the checksums.
        }
      }
    }

    /// Reads raw bytes from the file, or from the manifest followed by all parts.
    ///
    /// @param length the maximum bytes; fewer are returned only at the end of the file
    byte[] read(long offset, int length) throws StorageException;

    /// The state as [StateMachine.View#writeTo] writes it, from the beginning. The stream verifies
    /// the whole snapshot before it reports the end. In a single file, it also verifies each block
    /// before it returns any byte of it.
    ///
    /// @throws StorageException.Corrupt as an unchecked exception from `read`, naming file and
    ///     offset
    InputStream stream() throws IOException;

    /// The length of a backup; empty (the default) if only writing one can tell.
    ///
    /// @param stateBytes the length of the filtered state of [#parts], if it is known; otherwise
    ///     their converter is asked. A single file is taken to lose nothing to the filter
    /// @hidden
    @ApiStatus.Internal
    @SuppressWarnings({"exports", "InvalidBlockTag"})
    default OptionalLong backupBytes(OptionalLong stateBytes, BooleanSupplier cancelled)
        throws IOException {
      return OptionalLong.empty();
    }

    @Override
    void close() throws StorageException;
  }

  /// A snapshot that is being received.
  interface Receiving extends AutoCloseable {

    /// Number of received bytes, which is the offset of the next chunk. They are durable when
    /// [#receive] returns. Of the bytes that [#write] adds later, a power failure may remove the
    /// last few MiB.
    long received();

    /// The [format][SnapshotParts#format] of the parts, once their manifest has arrived; empty (the
    /// default) until then, and for a single file.
    default Optional<String> format() {
      return Optional.empty();
    }

    /// Appends the next chunk. [#received] may advance further, past parts that this node has.
    ///
    /// @param offset the offset of the chunk; must be [#received]
    void write(long offset, byte[] bytes) throws StorageException;

    /// Verifies the whole file and completes the snapshot as [Writing#finish] does.
    ///
    /// @throws StorageException.Corrupt if the file is not what the sender offered; it is deleted
    ///     then
    Snapshot finish() throws StorageException;

    /// Keeps the received part, so that a later transfer can continue it.
    @Override
    void close() throws StorageException;
  }
}
