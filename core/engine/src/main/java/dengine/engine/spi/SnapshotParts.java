package dengine.engine.spi;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.jetbrains.annotations.ApiStatus;

/// The contents of a snapshot that consists of immutable files, called parts. The next snapshot
/// reuses the parts that it has in common with this one, so its cost depends on what has changed,
/// and not on the size of the state. See [StateMachine#writesParts].
///
/// Valid while its snapshot is open.
public interface SnapshotParts {

  /// The format in which the parts, one after the other, are the bytes that
  /// [StateMachine.View#writeTo] writes. Every node can restore it.
  String STREAM = "stream";

  /// A reserved name. In any format, a first part with this name has the bytes that a wrapper, such
  /// as a `Replica`, writes before those of its state machine.
  String PREFIX = "prefix";

  /// [#STREAM], or the name of a state machine's own format, for which there is a [Converter].
  String format();

  /// The parts, in the order in which they were added.
  List<SnapshotPart> list();

  /// Reads a part. The caller closes the stream, which throws [StorageException.Corrupt] instead of
  /// reporting its end if the part's length or checksum is wrong.
  InputStream open(SnapshotPart part);

  /// The file of a part, to read or to create a hard link to. It must never be changed.
  Path file(SnapshotPart part);

  /// The first part, if it is named [#PREFIX].
  default Optional<SnapshotPart> prefix() {
    return list().stream().limit(1).filter(part -> part.name().equals(PREFIX)).findAny();
  }

  /// The parts of the wrapped state machine.
  default SnapshotParts withoutPrefix() {
    return prefix().isEmpty() ? this : new LaterParts(this);
  }

  /// Writes the bytes of a part.
  @FunctionalInterface
  interface Content {
    /// Writes the whole part. Does not close the stream.
    void writeTo(OutputStream out) throws IOException;
  }

  /// Adds parts to a new snapshot, which can have up to 1,000,000. Not thread-safe.
  interface Writer {

    /// A good size for parts whose boundaries the state machine can choose. It does not change
    /// while the node runs.
    int preferredBytes();

    /// Adds a part that every snapshot has to write again. The next snapshot waits until the log
    /// has grown by the size of these parts, unless the user has set the thresholds.
    void write(String name, Content content) throws IOException;

    /// Adds a part, and writes it only if the node does not have it yet.
    ///
    /// @throws StorageException.Corrupt if the content does not match the length and checksum
    void add(SnapshotPart part, Content content) throws IOException;

    /// Adds an existing file, unless the node has the part already. The file gets a second hard
    /// link if possible, and is copied otherwise.
    ///
    /// @param file must be durable, and must never change. It may be deleted after this call
    /// @throws StorageException.Corrupt if the file was read, and does not match the length and
    ///     checksum
    void link(SnapshotPart part, Path file) throws IOException;
  }

  /// Reads parts in a state machine's own format as a stream. Backups, offline tools and a node
  /// that changes to another store need that. Register it for [java.util.ServiceLoader].
  interface Converter {

    /// The format that this converter reads.
    String format();

    /// Returns the bytes that [StateMachine.View#writeTo] would have written for this state. The
    /// caller closes the stream, and does so before it closes the snapshot.
    ///
    /// @param parts without a [#PREFIX]
    /// @param index of the last entry that the snapshot covers
    /// @param term of that entry
    /// @param time the cluster time of that entry
    InputStream stream(SnapshotParts parts, long index, long term, long time) throws IOException;

    /// The length of the state in a backup; empty (the default) if only reading [#stream] can tell.
    ///
    /// @hidden
    @ApiStatus.Internal
    @SuppressWarnings({"exports", "InvalidBlockTag"})
    default OptionalLong backupBytes(
        SnapshotParts parts, long index, long term, long time, BooleanSupplier cancelled)
        throws IOException {
      return OptionalLong.empty();
    }
  }
}
