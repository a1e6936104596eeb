package dengine.storage;

import dengine.engine.identity.OwnDisk;
import dengine.engine.spi.LogStore.Recovered;
import dengine.engine.spi.MetaStore.Identity;
import dengine.engine.spi.MetaStore.Quarantine;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageException;
import dengine.raft.Entry;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.RecoveredLog;
import dengine.storage.file.BackgroundDeletion;
import dengine.storage.file.Disk;
import dengine.storage.file.DiskErrors;
import dengine.storage.file.StorageOptions;
import dengine.storage.log.CutTail;
import dengine.storage.log.ReadOnlyLog;
import dengine.storage.log.Segment;
import dengine.storage.snapshot.DamagedSnapshot;
import dengine.storage.snapshot.FileSnapshotStore;
import dengine.storage.snapshot.SnapshotFile;
import dengine.storage.snapshot.SnapshotNames;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/// Read-only access to a data directory that no node uses, for tools: nothing is repaired, removed
/// or written. Opening it verifies all checksums of the log.
///
/// No node can start on the directory while it is open here, unless this user cannot write to it.
/// Not thread-safe.
///
/// @hidden
@ApiStatus.Internal
@SuppressWarnings({"exports", "InvalidBlockTag"})
public final class OfflineDirectory implements AutoCloseable {

  /// A description of a data directory's contents.
  ///
  /// @param owner the node that it belongs to
  /// @param incarnation the random number that the directory was set up with
  /// @param founders the cluster's initial members, if the node took part in the bootstrap
  /// @param recovered the log as a node would find it
  /// @param files of the log, oldest first
  /// @param cut the incomplete tail that a node would truncate from the log
  /// @param snapshots those whose header and footer are intact, oldest first
  /// @param damaged the corrupt snapshots, newest first; their data is also in the intact ones and
  ///     the log, as far as the log reaches
  /// @hidden
  public record Inspection(
      Identity owner,
      long incarnation,
      Optional<Membership> founders,
      Recovered recovered,
      List<LogFile> files,
      Optional<CutTail> cut,
      List<Snapshot> snapshots,
      List<DamagedSnapshot> damaged) {}

  /// A log segment file.
  ///
  /// @param bytes its size
  /// @param after the end of the log when the file was started
  /// @hidden
  public record LogFile(Path path, long number, long bytes, Position after) {}

  private final Disk disk;
  private final Path directory;
  private final Optional<Closeable> lock;
  private final IdentityFile identity;
  private final ReadOnlyLog log;
  private final FileSnapshotStore snapshots;

  private OfflineDirectory(Disk disk, Path directory, List<Path> found, Optional<Closeable> lock) {
    this.disk = disk;
    this.directory = directory;
    this.lock = lock;
    if (!found.contains(directory.resolve(IdentityFile.NAME))) {
      DirectoryFence.rejectIfFenced(disk, directory, found);
    }
    identity = IdentityFile.read(disk, directory);
    StorageOptions options = StorageOptions.DEFAULT.withDisk(disk);
    BackgroundDeletion deletion = new BackgroundDeletion(directory, options);
    snapshots = new FileSnapshotStore(directory, identity.owner(), options, deletion, found);
    List<Path> files = FileStorageEngine.logFiles(found);
    FileStorageEngine.requireLog(disk, directory, files);
    log = new ReadOnlyLog(disk, directory, identity.owner(), files);
    try {
      RecoveredLog recovered = log.recovered().log();
      if (!snapshots.corruptSnapshots().isEmpty()
          && !SnapshotCoverage.isCovered(recovered, snapshots.list())) {
        throw snapshots.corruptSnapshots().getFirst().damage();
      }
      SnapshotCoverage.require(directory, recovered, snapshots);
    } catch (StorageException e) {
      log.close();
      throw e;
    }
  }

  /// Opens a directory.
  ///
  /// @throws StorageException when it is in use, corrupt, or written by another version
  public static OfflineDirectory open(Disk disk, Path directory) {
    Optional<Closeable> lock = Optional.empty();
    try {
      List<Path> found = disk.list(directory);
      lock = lock(disk, directory, found);
      return new OfflineDirectory(disk, directory, found, lock);
    } catch (IOException e) {
      lock.ifPresent(DiskErrors::closeAfter);
      throw DiskErrors.of("open", directory, 0, e);
    } catch (RuntimeException e) {
      lock.ifPresent(DiskErrors::closeAfter);
      throw e;
    }
  }

  /// Locks the directory. Without a `LOCK` file no node has ever used it: it is a copy, and needs
  /// no lock.
  private static Optional<Closeable> lock(Disk disk, Path directory, List<Path> found) {
    Path file = directory.resolve(FileStorageEngine.LOCK);
    if (!found.contains(file)) {
      return Optional.empty();
    }
    Optional<Closeable> lock;
    try {
      lock = disk.lock(file);
    } catch (IOException e) {
      return Optional.empty(); // this user cannot write to it, so no node of this user runs on it
    }
    if (lock.isEmpty()) {
      throw new StorageException.Locked(directory);
    }
    return lock;
  }

  /// Describes the content of the directory.
  public Inspection inspect() {
    List<LogFile> files = new ArrayList<>();
    for (Segment segment : log.segments()) {
      Segment.Header header = segment.header();
      files.add(
          new LogFile(segment.path(), header.number(), header.capacity(), header.start().last()));
    }
    return new Inspection(
        identity.owner(),
        identity.incarnation(),
        identity.initialMembers(),
        log.recovered(),
        List.copyOf(files),
        log.cut(),
        snapshots.list(),
        snapshots.corruptSnapshots());
  }

  /// Reads entries from the log, see [dengine.engine.spi.LogStore#read].
  ///
  /// @throws StorageException.OutOfRange when `from` is not in the log
  public List<Entry> read(long from, long upTo, long maxBytes) {
    return log.read(from, upTo, maxBytes);
  }

  /// Verifies every snapshot in full. The log was verified when the directory was opened.
  ///
  /// @throws StorageException.Corrupt when a snapshot is corrupt
  /// @throws StorageException.Inconsistent if the node has quarantined its own data
  public void verify() {
    requireTrusted();
    for (Path path : SnapshotNames.newestFirst(DiskErrors.listOrThrow(disk, directory))) {
      try (SnapshotFile file = SnapshotFile.open(disk, path)) {
        file.verify();
      }
    }
  }

  /// Rejects a quarantined directory, whose node has detected that its own data is wrong, and one
  /// whose node has discarded its state.
  ///
  /// @throws StorageException.Inconsistent with the node's reason
  public void requireTrusted() {
    requireNoQuarantine(any -> true);
  }

  /// Like [#requireTrusted], but accepts an older copy. Its data is correct as far as it goes.
  public void requireRecoverable() {
    requireNoQuarantine(quarantine -> !quarantine.reason().startsWith(OwnDisk.OLDER_COPY));
  }

  private void requireNoQuarantine(Predicate<Quarantine> isObstacle) {
    requireState();
    QuarantineFile.read(disk, directory)
        .filter(isObstacle)
        .ifPresent(
            quarantine -> {
              throw new StorageException.Inconsistent(
                  ("the node in %s is out of service because %s. Recover a cluster from it"
                          + " only if it has data that no other node and no backup has. To do so,"
                          + " delete the file %s in it and run `dengine recover`. Otherwise,"
                          + " replace the node")
                      .formatted(directory, quarantine.reason(), QuarantineFile.NAME));
            });
  }

  private void requireState() {
    if (!SnapshotCoverage.isCovered(log.recovered().log(), snapshots.list())) {
      throw new StorageException.Inconsistent(
          ("the node in %s has discarded its state to free space for the leader's snapshot, and"
                  + " has not received that yet. Start it so that it catches up. To recover a"
                  + " cluster, use another node or a backup")
              .formatted(directory));
    }
  }

  /// Checks that this directory can be fenced.
  ///
  /// @throws StorageException.CannotBeFenced if it cannot
  void requireFenceable() {
    if (lock.isEmpty()
        && DiskErrors.listOrThrow(disk, directory)
            .contains(directory.resolve(FileStorageEngine.LOCK))) {
      throw new StorageException.CannotBeFenced(
          directory, "its " + FileStorageEngine.LOCK + " cannot be opened for writing");
    }
    DirectoryFence.requirePossible(disk, directory);
  }

  /// The newest snapshot that passes full verification. Newer, corrupt ones are skipped if the log
  /// contains their data. The caller closes it.
  ///
  /// @throws StorageException.Corrupt when some data exists only in a corrupt snapshot
  public Optional<SnapshotFile> newestIntact() {
    requireState();
    RecoveredLog found = log.recovered().log();
    List<Snapshot> left = new ArrayList<>(snapshots.list());
    List<DamagedSnapshot> corrupt = new ArrayList<>(snapshots.corruptSnapshots());
    @Nullable SnapshotFile intact = null;
    while (intact == null && !left.isEmpty()) {
      Position position = left.getLast().point().position();
      SnapshotFile file =
          SnapshotFile.open(disk, directory.resolve(SnapshotNames.finished(position)));
      try {
        file.verify();
        intact = file;
      } catch (StorageException.Corrupt e) {
        file.close();
        corrupt.add(new DamagedSnapshot(position, e));
        left.removeLast();
      }
    }
    for (DamagedSnapshot one : corrupt) {
      if (SnapshotCoverage.isNewest(one, left) && !SnapshotCoverage.isRedundant(one, found, left)) {
        if (intact != null) {
          intact.close();
        }
        throw one.damage();
      }
    }
    return Optional.ofNullable(intact);
  }

  @Override
  public void close() {
    try {
      log.close();
    } finally {
      lock.ifPresent(DiskErrors::closeAfter);
    }
  }
}
