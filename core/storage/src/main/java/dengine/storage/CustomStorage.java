package dengine.storage;

import dengine.engine.spi.LogStore;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.MetaStore.Identity;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.StorageException;
import dengine.storage.file.StorageOptions;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import org.jetbrains.annotations.ApiStatus;

/// The parts of a node's storage that an application supplies: the log, and optionally the
/// snapshots. Everything else is in the node's data directory, which also records that it belongs
/// with these parts.
///
/// A node's builder creates this object in its method `storage`. Tests can open one directly.
///
/// @param log closed together with the node
/// @param snapshots empty for the built-in files in the data directory
public record CustomStorage(LogStore log, Optional<SnapshotStore> snapshots) {

  /// Throws [NullPointerException] if a part is null.
  public CustomStorage {
    Objects.requireNonNull(log, "log");
    Objects.requireNonNull(snapshots, "snapshots");
  }

  /// A custom log, with the built-in snapshot files.
  public static CustomStorage of(LogStore log) {
    return new CustomStorage(log, Optional.empty());
  }

  /// A custom log and custom snapshots.
  public static CustomStorage of(LogStore log, SnapshotStore snapshots) {
    return new CustomStorage(log, Optional.of(snapshots));
  }

  /// Combines these parts with a data directory, as a node does. Closes the log if that fails.
  ///
  /// @param expected the node that the directory must belong to
  /// @throws StorageException if the directory is in use or corrupt, or belongs to another node or
  ///     to other storage
  public StorageEngine open(Path directory, Identity expected) {
    try {
      return open(directory, expected, StorageOptions.DEFAULT);
    } catch (RuntimeException failure) {
      try (LogStore unused = log) {
        throw failure;
      }
    }
  }

  /// Like [#open(Path, Identity)], but leaves the log open after a failure.
  ///
  /// @hidden
  @ApiStatus.Internal
  @SuppressWarnings({"exports", "InvalidBlockTag"})
  public StorageEngine open(Path directory, Identity expected, StorageOptions options) {
    return CustomStorageEngine.open(this, directory, expected, options);
  }

  /// Copies the identity and the records of a storage engine that was written for release 0.8.0 or
  /// earlier into the node's data directory. The node must then get that engine's log and
  /// snapshots. Does nothing if `old` is new, or if the directory already has its identity.
  ///
  /// @throws StorageException if the directory is in use, or has the data of another node
  public static void migrate(MetaStore old, Path directory) {
    MetaStoreMigration.run(old, directory, StorageOptions.DEFAULT);
  }
}
