package dengine.storage;

import dengine.engine.spi.LogStore;
import dengine.engine.spi.MetaStore.Identity;
import dengine.engine.spi.SnapshotStore.Writing;
import dengine.engine.spi.StorageException;
import dengine.raft.Effect.Persist;
import dengine.raft.Entry;
import dengine.raft.HardState;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.RecoveredLog;
import dengine.raft.SnapshotPoint;
import dengine.storage.file.DiskErrors;
import dengine.storage.snapshot.FileSnapshotStore;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/// Makes data directories for new clusters from a backup, or from the one surviving node of an old
/// cluster.
///
/// The new directory has the id of the new cluster, so it refuses members of the old one. Every
/// configuration in its log and snapshot is replaced by the given members. The identity is written
/// last, when everything else is durable: a failure leaves nothing behind, and what a crash leaves
/// is no data directory yet and can be deleted.
public final class NewDirectory {

  private static final int COPIED_BYTES = 1 << 20;

  /// A restored cluster skips this many terms. Its entries then differ in their term from all of
  /// the old cluster, so a node that is given another backup later notices the contradiction.
  private static final long SKIPPED_TERMS = 1_000_000;

  /// How a restored cluster leaves out the indexes that the old one may have used after the backup.
  ///
  /// @param indexes how many to skip, 0 or more; the same for all members
  /// @param state adapts the state machine's bytes if they contain the index of their snapshot
  public record Gap(long indexes, UnaryOperator<InputStream> state) {

    /// The new log continues right after the backup.
    public static final Gap NONE = new Gap(0, UnaryOperator.identity());

    public Gap {
      if (indexes < 0) {
        throw new IllegalArgumentException("indexes = " + indexes + ", permitted: 0 or more");
      }
    }
  }

  /// The node and the cluster for which a directory is made.
  ///
  /// @param owner the node, in a cluster with an id that was not used before
  /// @param incarnation random, not 0
  /// @param members of the new cluster
  public record Founding(Identity owner, long incarnation, Membership members) {
    public Founding {
      if (incarnation == 0 || !members.isVoter(owner.nodeId()) || members.isJoint()) {
        throw new IllegalArgumentException(
            owner + " with incarnation " + incarnation + " cannot found a cluster of " + members);
      }
    }
  }

  private final StorageOptions options;
  private final Path directory;
  private final Founding founding;

  private NewDirectory(StorageOptions options, Path directory, Founding founding) {
    this.options = options;
    this.directory = directory;
    this.founding = founding;
  }

  /// Makes a node's directory for a new cluster from a snapshot file. Each member needs its own,
  /// made from the same file for the same members. When they are started they found the cluster
  /// like members with empty disks: only then do they agree on each other's disks.
  ///
  /// @param snapshot the file, which is verified while it is copied
  /// @param directory must not exist, or be empty
  /// @throws StorageException when the file is damaged, the directory is not empty, or the disk
  ///     refuses
  public static void restore(
      StorageOptions options, Path snapshot, Path directory, Founding founding) {
    restore(options, snapshot, directory, founding, Gap.NONE);
  }

  /// The same with a gap between the backup and the first entry of the new cluster.
  public static void restore(
      StorageOptions options, Path snapshot, Path directory, Founding founding, Gap gap) {
    NewDirectory made = new NewDirectory(options, directory, founding);
    try (SnapshotFile source = SnapshotFile.open(options.disk(), snapshot)) {
      made.make(engine -> made.restore(source, gap, engine));
    }
  }

  private void restore(SnapshotFile source, Gap gap, FileStorageEngine engine) {
    Membership members = founding.members().withoutDisks();
    SnapshotPoint point = copy(source, gap, members, engine.snapshotFiles());
    IdentityFile identity =
        new IdentityFile(
            founding.owner(), founding.incarnation(), Optional.empty(), Optional.of(members));
    long term = point.position().term() + SKIPPED_TERMS;
    engine.identityFile().establish(identity, log -> log.append(List.of(beginning(point, term))));
  }

  /// Makes the directory of a new cluster with one member from the directory of a surviving node,
  /// after the old cluster lost its majority for good. All entries of the survivor's log are kept
  /// and become committed; entries that only lost nodes had are lost. The old directory is fenced:
  /// it keeps its data, but no node starts on it.
  ///
  /// @param survivor the old directory; its node must not be running
  /// @param directory must not exist, or be empty
  /// @param founding must have one member
  /// @return empty if all went well; otherwise why the old directory could not be fenced in the
  ///     end. The new one is complete then, and the operator must not start a node on the old one
  /// @throws StorageException when the old directory is in use, damaged or cannot be fenced, the
  ///     new one is not empty, or the disk refuses
  public static Optional<StorageException> recover(
      StorageOptions options, Path survivor, Path directory, Founding founding) {
    if (founding.members().members().size() != 1) {
      throw new IllegalArgumentException(
          "a recovered cluster has one member, not " + founding.members());
    }
    NewDirectory made = new NewDirectory(options, directory, founding);
    try (OfflineDirectory source = OfflineDirectory.open(options.disk(), survivor)) {
      // Before anything is copied, which may take long: without a fence both directories could be
      // started.
      source.requireFenceable();
      if (source.inspect().owner().clusterId() == founding.owner().clusterId()) {
        throw new IllegalArgumentException("the new cluster needs another id than the old one");
      }
      made.make(engine -> made.copyAll(source, engine));
      return made.fence(survivor);
    }
  }

  /// Makes the directory; after a failure removes all of it, as remains would block the next
  /// attempt.
  private void make(Consumer<FileStorageEngine> content) {
    List<Path> missing = missing();
    requireEmpty();
    try (FileStorageEngine engine =
        FileStorageEngine.recover(directory, founding.owner(), options)) {
      content.accept(engine);
    } catch (RuntimeException failure) {
      discard(missing, failure);
      throw failure;
    }
  }

  /// The directory and its parents as far as they do not exist yet, deepest first.
  private List<Path> missing() {
    List<Path> missing = new ArrayList<>();
    Path at = directory.toAbsolutePath().normalize();
    while (at != null && isMissing(at)) {
      missing.add(at);
      at = at.getParent();
    }
    return missing;
  }

  private boolean isMissing(Path path) {
    try {
      options.disk().list(path);
      return false;
    } catch (NoSuchFileException e) {
      return true;
    } catch (IOException e) {
      return false; // it exists, but this user may not read it
    }
  }

  /// Removes what was made. The directory was empty before, so its files are ours, unless another
  /// process has taken it meanwhile. That process holds the lock, or it has finished and left an
  /// identity; ours has none, because the identity is written last.
  private void discard(List<Path> made, RuntimeException failure) {
    Disk disk = options.disk();
    try {
      Optional<Closeable> lock = disk.lock(directory.resolve(FileStorageEngine.LOCK));
      if (lock.isEmpty()) {
        return;
      }
      try (Closeable _ = lock.get()) {
        List<Path> files = disk.list(directory);
        if (files.contains(directory.resolve(IdentityFile.NAME))) {
          return;
        }
        for (Path file : files) {
          disk.delete(file);
        }
        disk.forceDirectory(directory);
      }
      for (Path path : made) {
        disk.delete(path);
      }
    } catch (IOException e) {
      // The remains do no harm: without an identity this is no data directory.
      failure.addSuppressed(e);
    }
  }

  private void requireEmpty() {
    Disk disk = options.disk();
    try {
      disk.createDirectory(directory);
      for (Path file : disk.list(directory)) {
        if (!file.equals(directory.resolve(FileStorageEngine.LOCK))) {
          throw new StorageException.NotEmpty(directory, file);
        }
      }
    } catch (IOException e) {
      throw DiskErrors.of("create", directory, 0, e);
    }
  }

  private void copyAll(OfflineDirectory source, FileStorageEngine engine) {
    RecoveredLog found = source.inspect().recovered().log();
    long term = source.inspect().recovered().hardState().term();
    Optional<SnapshotFile> newest = source.newestIntact();
    if (newest.isEmpty()) {
      establish(engine, log -> copyEntries(source, 1, found.lastIndex(), term, log));
      return;
    }
    try (SnapshotFile snapshot = newest.get()) {
      SnapshotPoint point = copy(snapshot, Gap.NONE, founding.members(), engine.snapshotFiles());
      Position position = point.position();
      boolean reached = position.equals(found.base()) || isIn(source, found, position);
      establish(
          engine,
          log -> {
            log.append(List.of(beginning(point, Math.max(term, position.term()))));
            if (reached) {
              copyEntries(source, position.index() + 1, found.lastIndex(), term, log);
            }
          });
    }
  }

  /// Whether the log has an entry with this index and term.
  private static boolean isIn(OfflineDirectory source, RecoveredLog log, Position position) {
    return position.index() > log.base().index()
        && position.index() <= log.lastIndex()
        && source
            .read(position.index(), position.index(), 0)
            .getFirst()
            .position()
            .equals(position);
  }

  /// Copies a snapshot into the new cluster. All copies for the same members are the same, byte for
  /// byte.
  private SnapshotPoint copy(
      SnapshotFile source, Gap gap, Membership members, FileSnapshotStore target) {
    SnapshotPoint old = source.snapshot().point();
    Position at =
        new Position(Math.addExact(old.position().index(), gap.indexes()), old.position().term());
    SnapshotPoint point = new SnapshotPoint(at, old.time(), members, 0);
    try (Writing writing = target.create(point, source.snapshot().createdMillis());
        InputStream stream = gap.state().apply(source.stream())) {
      stream.transferTo(writing.stream());
      writing.finish();
      return point;
    } catch (IOException e) {
      throw DiskErrors.of("copying a snapshot", directory, source.snapshot().bytes(), e);
    }
  }

  /// The change that lets the new log begin right after the snapshot.
  private static Persist beginning(SnapshotPoint point, long term) {
    return new Persist(1, Optional.of(new HardState(term, 0)), 0, List.of(), Optional.of(point));
  }

  private void copyEntries(
      OfflineDirectory source, long from, long last, long term, LogStore target) {
    target.append(List.of(new Persist(1, Optional.of(new HardState(term, 0)), 0, List.of())));
    long next = from;
    while (next <= last) {
      List<Entry> entries =
          source.read(next, last, COPIED_BYTES).stream().map(this::withMembers).toList();
      target.append(List.of(new Persist(1, Optional.empty(), 0, entries)));
      next += entries.size();
    }
  }

  /// Replaces the members in an entry that holds a configuration.
  private Entry withMembers(Entry entry) {
    return entry.kind() == Entry.Kind.MEMBERSHIP
        ? new Entry(
            entry.index(), entry.term(), entry.time(), entry.kind(), founding.members().encode())
        : entry;
  }

  private void establish(FileStorageEngine engine, Consumer<LogStore> content) {
    IdentityFile identity =
        new IdentityFile(
            founding.owner(),
            founding.incarnation(),
            Optional.of(founding.members()),
            Optional.empty());
    engine.identityFile().establish(identity, content);
  }

  private Optional<StorageException> fence(Path survivor) {
    try {
      DirectoryFence.put(options.disk(), survivor, directory);
      return Optional.empty();
    } catch (StorageException e) {
      return Optional.of(e);
    }
  }
}
