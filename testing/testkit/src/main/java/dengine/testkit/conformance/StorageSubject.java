package dengine.testkit.conformance;

import dengine.engine.spi.MetaStore.Identity;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.StorageException;
import java.nio.file.Path;
import java.util.Set;
import java.util.random.RandomGenerator;

/// Adapts your storage engine to the conformance suite. Use [#onDisk] for an engine that keeps its
/// files in a directory.
public interface StorageSubject {

  /// A kind of fault that the subject can inject. Each ability enables more checks.
  enum Ability {
    /// [Place#afterKill].
    KILL,
    /// [Place#afterPowerCut].
    POWER_CUT,
    /// [Place#damage].
    DAMAGE,
    /// [Place#failNext].
    FAILURE
  }

  /// The faults that this subject's storage locations can inject.
  Set<Ability> abilities();

  /// Whether the snapshot store [supports parts][dengine.engine.spi.SnapshotStore#createParts]. If
  /// so, the suite also checks the rules for parts.
  default boolean supportsParts() {
    return false;
  }

  /// Creates an empty storage location.
  ///
  /// @param directory an existing empty directory, which the subject may ignore
  Place place(Path directory);

  /// Returns a subject for an engine that keeps its files in one directory on the local disk. It
  /// supports process kills and corruption. Power loss and sync failures need a simulated disk.
  static StorageSubject onDisk(Opener opener) {
    return new DirectorySubject(opener, false);
  }

  /// Like [#onDisk], for an engine that [supports parts][#supportsParts].
  static StorageSubject onDiskWithParts(Opener opener) {
    return new DirectorySubject(opener, true);
  }

  /// Opens an engine in a directory.
  @FunctionalInterface
  interface Opener {
    /// See [Place#open].
    StorageEngine open(Path directory, Identity identity);
  }

  /// A storage location that holds the data of one node.
  interface Place {

    /// Opens an engine. Any previous engine has been closed, unless the check is testing that a
    /// location in use is rejected.
    ///
    /// @throws StorageException if the engine cannot be opened
    StorageEngine open(Identity identity) throws StorageException;

    /// Returns a copy of the data that would remain if the process were killed now. The open engine
    /// keeps running.
    default Place afterKill() {
      throw new UnsupportedOperationException("KILL is not supported by this subject");
    }

    /// Returns a copy of the data that might remain after a power loss now.
    ///
    /// @param random decides what happens to data that was not synced
    default Place afterPowerCut(RandomGenerator random) {
      throw new UnsupportedOperationException("POWER_CUT is not supported by this subject");
    }

    /// Corrupts the stored data by flipping one bit. Called only while no engine is open.
    default void damage(RandomGenerator random) {
      throw new UnsupportedOperationException("DAMAGE is not supported by this subject");
    }

    /// Makes the open engine's next write or sync fail. Later ones succeed.
    default void failNext() {
      throw new UnsupportedOperationException("FAILURE is not supported by this subject");
    }
  }
}
