package dengine.storage;

import dengine.engine.file.PortableFiles;
import dengine.engine.identity.TimedIndex;
import dengine.engine.spi.LogStore;
import dengine.engine.spi.MetaStore.Identity;
import dengine.engine.spi.SnapshotStore.Writing;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StorageException;
import dengine.raft.ClusterVersion;
import dengine.raft.Effect.Persist;
import dengine.raft.Entry;
import dengine.raft.HardState;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import dengine.storage.file.Disk;
import dengine.storage.file.DiskErrors;
import dengine.storage.file.StorageOptions;
import dengine.storage.snapshot.SnapshotFile;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jetbrains.annotations.ApiStatus;

/// Creates data directories for new clusters from a backup, or from the one surviving node of an
/// old cluster.
///
/// The new directory has the id of the new cluster, so it rejects members of the old one. Every
/// configuration in its log and snapshot is replaced by the given members, but keeps its cluster
/// version. The identity is written last, when everything else is durable: a failure leaves nothing
/// behind, and what a crash leaves is not a data directory yet and can be deleted.
///
/// The directory may exist, as long as it holds no files of a node. Other entries, such as a
/// volume's `lost+found`, are never read or deleted.
///
/// @hidden
@ApiStatus.Internal
@SuppressWarnings({"exports", "InvalidBlockTag"})
public final class NewDirectory {

  /// Exists inside the new directory while a survivor's log is applied.
  private static final String SCRATCH = "recovery.tmp";

  /// Terms from here on stand for a time in seconds. They must not get ahead of the clock, or a
  /// later restore of an older backup would begin below them.
  private static final long MIN_TIMED_TERM = TimeUnit.MICROSECONDS.toSeconds(TimedIndex.MIN);

  /// A new cluster skips at least this many terms if they do not stand for a time yet. Its entries
  /// then differ in their term from all of the old cluster, so a node that is given another backup
  /// later notices the contradiction, and terms remain usable as fencing tokens.
  private static final long SKIPPED_TERMS = 1_000_000;

  /// How a new cluster skips the indexes that the old one may have used for writes that are lost.
  ///
  /// @param indexes how many to skip, 0 or more
  /// @param state copies the state, and adapts it if it contains the index of its snapshot
  /// @hidden
  public record Gap(long indexes, StateCopier state) {

    /// The new log continues right after the backup.
    public static final Gap NONE = new Gap(0, InputStream::transferTo);

    /// Throws [IllegalArgumentException] if `indexes` is negative.
    public Gap {
      if (indexes < 0) {
        throw new IllegalArgumentException("indexes = " + indexes + ", permitted: 0 or more");
      }
    }
  }

  /// Copies the bytes of a state machine's snapshot.
  ///
  /// @hidden
  @FunctionalInterface
  public interface StateCopier {
    /// Reads `from` to its end. Closes neither stream.
    void copy(InputStream from, OutputStream to) throws IOException;
  }

  /// Writes the bytes of a state machine's snapshot.
  ///
  /// @hidden
  @FunctionalInterface
  public interface StateWriter {
    /// Writes the whole state. Does not close the stream.
    void writeTo(OutputStream out) throws IOException;
  }

  /// The bootstrap configuration: the node and the cluster for which a directory is created.
  ///
  /// @param owner the node, in a cluster with an id that was not used before
  /// @param incarnation random, not 0
  /// @param members of the new cluster
  /// @hidden
  public record Founding(Identity owner, long incarnation, Membership members) {
    /// Throws [IllegalArgumentException] if `incarnation` is 0, the owner is not a voter, or the
    /// membership is joint.
    public Founding {
      if (incarnation == 0 || !members.isVoter(owner.nodeId()) || members.isJoint()) {
        throw new IllegalArgumentException(
            owner
                + " with incarnation "
                + incarnation
                + " cannot bootstrap a cluster of "
                + members);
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

  /// Creates a node's directory for a new cluster from a snapshot file.
  ///
  /// The tools restore a single member. Releases up to 0.8.0 could restore several, whose
  /// directories must still form their cluster, so the simulator creates those too.
  ///
  /// @param snapshot the file, which is verified while it is copied
  /// @param directory must not hold files of a node
  /// @throws StorageException when the file is corrupt, the directory holds such files, or an I/O
  ///     error occurs
  public static void restore(
      StorageOptions options, Path snapshot, Path directory, Founding founding) {
    restore(options, snapshot, directory, founding, Gap.NONE);
  }

  /// Restores a snapshot file, and leaves an index gap before the new cluster's first entry.
  public static void restore(
      StorageOptions options, Path snapshot, Path directory, Founding founding, Gap gap) {
    NewDirectory made = new NewDirectory(options, directory, founding);
    try (SnapshotFile source = SnapshotFile.open(options.disk(), snapshot)) {
      SnapshotPoint old = source.snapshot().point();
      Membership members = founding.members().withVersion(old.membership().version());
      made.make(
          engine ->
              made.establishRestored(
                  engine, made.copy(source, gap, members.withoutDisks(), engine)));
    }
  }

  /// Like [#restore], but from a state that a tool has built, for example from the data of another
  /// system.
  ///
  /// @param index the index that the state has reached, at least 1
  /// @param time its cluster time in milliseconds
  public static void create(
      StorageOptions options,
      Path directory,
      Founding founding,
      long index,
      long time,
      StateWriter state) {
    NewDirectory made = new NewDirectory(options, directory, founding);
    SnapshotPoint point =
        new SnapshotPoint(new Position(index, 1), time, founding.members().withoutDisks(), 0);
    made.make(engine -> made.establishRestored(engine, made.write(point, 0, state, engine)));
  }

  private void establishRestored(FileStorageEngine engine, SnapshotPoint point) {
    IdentityFile identity =
        new IdentityFile(
            founding.owner(),
            founding.incarnation(),
            Optional.empty(),
            Optional.of(point.membership()));
    Persist start = beginning(point, point.position().term());
    establish(engine, identity, log -> log.append(List.of(start)));
  }

  private void establish(
      FileStorageEngine engine, IdentityFile identity, Consumer<LogStore> content) {
    if (founding.members().members().size() == 1) {
      SmallFiles.touch(options.disk(), directory, RestoredDirectory.MARKER);
    }
    engine.identityFile().establish(identity, content);
  }

  /// Prepares a directory for a start. Finishes a [#reassign] that a crash has interrupted.
  ///
  /// @return whether a restore or a recovery has created it, and the other members have yet to join
  public static boolean awaitsMembers(StorageOptions options, Path directory) {
    RestoredDirectory.promoteSuccessor(options.disk(), directory);
    return RestoredDirectory.has(options.disk(), directory, RestoredDirectory.MARKER)
        && RestoredDirectory.has(options.disk(), directory, IdentityFile.NAME);
  }

  /// Gives a restored directory the cluster id of its node's settings, which the other members have
  /// too. Every file depends on that id, so this copies the data. Does nothing if the directory has
  /// that id, belongs to another node, or has been used.
  ///
  /// @return whether the directory was changed
  public static boolean reassign(StorageOptions options, Path directory, Founding founding) {
    Disk disk = options.disk();
    if (!RestoredDirectory.isUnused(disk, directory)) {
      return false;
    }
    Identity owner = IdentityFile.read(disk, directory).owner();
    if (owner.equals(founding.owner()) || owner.nodeId() != founding.owner().nodeId()) {
      return false;
    }
    var made = new NewDirectory(options, directory.resolve(RestoredDirectory.SUCCESSOR), founding);
    try (OfflineDirectory source = OfflineDirectory.open(disk, directory);
        SurvivorData data = new SurvivorData(source)) {
      made.make(engine -> made.copyLog(data, Instant.EPOCH, engine));
    }
    RestoredDirectory.promoteSuccessor(disk, directory);
    return true;
  }

  /// Creates the directory of a new cluster with one member from the directory of a surviving node,
  /// after the old cluster permanently lost its quorum. All entries of the survivor's log are kept
  /// and become committed; entries that only lost nodes had are lost. The old directory is fenced:
  /// it keeps its data, but no node starts on it.
  ///
  /// @param survivor the old directory; its node must not be running
  /// @param directory must not hold files of a node
  /// @param founding must have one member
  /// @return empty on success; otherwise why the old directory could not be fenced in the last
  ///     step. In that case the new one is complete, and the operator must not start a node on the
  ///     old one
  /// @throws StorageException when the old directory is in use, corrupt or cannot be fenced, the
  ///     new one holds such files, or an I/O error occurs
  public static Optional<StorageException> recover(
      StorageOptions options, Path survivor, Path directory, Founding founding) {
    return recover(options, survivor, directory, founding, Instant.EPOCH);
  }

  /// Recovers from a surviving node without an index gap. Terms continue from a time in seconds.
  public static Optional<StorageException> recover(
      StorageOptions options, Path survivor, Path directory, Founding founding, Instant now) {
    return recover(
        options,
        survivor,
        directory,
        founding,
        (made, data, engine) -> made.copyLog(data, now, engine));
  }

  /// Recovers from a surviving node, and leaves an index gap between the survivor's last entry and
  /// the first one of the new cluster. A log cannot have a gap, so the survivor's entries are
  /// applied to a state machine, and the new cluster starts from a snapshot of it.
  ///
  /// @param machine creates an empty state machine that supports snapshots. Its argument is a
  ///     scratch directory on the real file system. Both are disposed of when the state is written
  /// @throws IllegalArgumentException if the survivor has neither a snapshot nor an entry
  public static Optional<StorageException> recover(
      StorageOptions options,
      Path survivor,
      Path directory,
      Founding founding,
      Gap gap,
      Function<Path, StateMachine> machine) {
    return recover(
        options,
        survivor,
        directory,
        founding,
        (made, data, engine) -> made.applyLog(data, gap, machine, engine));
  }

  private interface Recovery {
    void run(NewDirectory made, SurvivorData data, FileStorageEngine engine);
  }

  private static Optional<StorageException> recover(
      StorageOptions options, Path survivor, Path directory, Founding founding, Recovery recovery) {
    if (founding.members().members().size() != 1) {
      throw new IllegalArgumentException(
          "a recovered cluster must have exactly one member, not " + founding.members());
    }
    NewDirectory made = new NewDirectory(options, directory, founding);
    try (OfflineDirectory source = OfflineDirectory.open(options.disk(), survivor)) {
      // Before anything is copied, which may take long: without a fence both directories could be
      // started.
      source.requireFenceable();
      source.requireRecoverable();
      if (source.inspect().owner().clusterId() == founding.owner().clusterId()) {
        throw new IllegalArgumentException("the new cluster's id must differ from the old one");
      }
      try (SurvivorData data = new SurvivorData(source)) {
        made.make(engine -> recovery.run(made, data, engine));
      }
      return made.fence(survivor);
    }
  }

  /// Makes the directory; after a failure removes all of it, as remains would block the next
  /// attempt.
  private void make(Consumer<FileStorageEngine> content) {
    List<Path> missing = missing();
    requireNoData();
    try (FileStorageEngine engine =
        FileStorageEngine.recover(directory, founding.owner(), options)) {
      content.accept(engine);
    } catch (RuntimeException | Error failure) {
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

  /// Removes what was made. The directory had no data files before, so they are ours, unless
  /// another process has taken it meanwhile. That process holds the lock, or it has finished and
  /// left an identity; ours has none, because the identity is written last.
  private void discard(List<Path> made, Throwable failure) {
    Disk disk = options.disk();
    try {
      Optional<Closeable> lock = disk.lock(directory.resolve(FileStorageEngine.LOCK));
      if (lock.isEmpty()) {
        return;
      }
      try (Closeable unused = lock.get()) {
        List<Path> files = disk.list(directory).stream().filter(DataFiles::includes).toList();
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

  private void requireNoData() {
    Disk disk = options.disk();
    try {
      disk.createDirectory(directory);
      for (Path file : disk.list(directory)) {
        if (DataFiles.includes(file)
            && !file.equals(directory.resolve(FileStorageEngine.LOCK))
            && !PortableFiles.isBeingDeleted(file)) {
          throw new StorageException.NotEmpty(directory, file);
        }
      }
    } catch (IOException e) {
      throw DiskErrors.of("create", directory, 0, e);
    }
  }

  private void copyLog(SurvivorData data, Instant now, FileStorageEngine engine) {
    Membership members = founding.members().withVersion(data.firstVersion());
    Optional<SnapshotPoint> point =
        data.snapshot().map(file -> copy(file, Gap.NONE, members, engine));
    establishRecovered(
        engine,
        members,
        data.lastVersion(),
        log -> {
          log.append(List.of(beginning(point, data.term(), now.getEpochSecond())));
          data.entries(entries -> log.append(List.of(withMembers(entries))));
        });
  }

  /// Replaces the members in the entries that hold a configuration.
  private Persist withMembers(List<Entry> entries) {
    List<Entry> replaced = new ArrayList<>();
    for (Entry entry : entries) {
      if (entry.kind() == Entry.Kind.MEMBERSHIP) {
        ClusterVersion version = Membership.decode(entry.payload()).version();
        byte[] members = founding.members().withVersion(version).encode();
        replaced.add(new Entry(entry.index(), entry.term(), entry.time(), entry.kind(), members));
      } else {
        replaced.add(entry);
      }
    }
    return new Persist(1, Optional.empty(), 0, replaced);
  }

  private void applyLog(
      SurvivorData data, Gap gap, Function<Path, StateMachine> machines, FileStorageEngine engine) {
    Path scratch = directory.resolve(SCRATCH);
    Path state = scratch.resolve("state");
    SnapshotPoint point;
    try (Closeable unused = () -> PortableFiles.deleteTree(scratch)) {
      Path workspace = Files.createDirectories(scratch.resolve("machine"));
      SnapshotPoint last;
      try (StateMachine machine = machines.apply(workspace)) {
        last = data.replay(machine, founding.members());
        try (StateMachine.View view = machine.view().orElseThrow(NewDirectory::noSnapshots);
            OutputStream out = new BufferedOutputStream(Files.newOutputStream(state))) {
          view.writeTo(out);
        }
      }
      PortableFiles.deleteTree(
          workspace); // first, so that the disk holds only two copies of the state
      try (InputStream in = Files.newInputStream(state)) {
        long created = Files.getLastModifiedTime(state).toMillis();
        point =
            write(
                skip(last, gap, last.membership()),
                created,
                out -> gap.state().copy(in, out),
                engine);
      }
    } catch (IOException e) {
      throw DiskErrors.of("applying the survivor's log", directory, 0, e);
    }
    Persist start = beginning(point, data.term());
    establishRecovered(
        engine,
        point.membership(),
        point.membership().version(),
        log -> log.append(List.of(start)));
  }

  private static IllegalArgumentException noSnapshots() {
    return new IllegalArgumentException("a gap needs a state machine that supports snapshots");
  }

  /// Copies a snapshot into the new cluster.
  private SnapshotPoint copy(
      SnapshotFile source, Gap gap, Membership members, FileStorageEngine engine) {
    return write(
        skip(source.snapshot().point(), gap, members),
        source.snapshot().createdMillis(),
        out -> {
          try (InputStream in = source.stream()) {
            gap.state().copy(in, out);
          }
        },
        engine);
  }

  private static SnapshotPoint skip(SnapshotPoint old, Gap gap, Membership members) {
    long index = Math.addExact(old.position().index(), gap.indexes());
    return new SnapshotPoint(new Position(index, old.position().term()), old.time(), members, 0);
  }

  private SnapshotPoint write(
      SnapshotPoint point, long createdMillis, StateWriter state, FileStorageEngine engine) {
    try (Writing writing = engine.snapshotFiles().create(point, createdMillis)) {
      state.writeTo(writing.stream());
      writing.finish();
      return point;
    } catch (IOException e) {
      throw DiskErrors.of("copying a snapshot", directory, 0, e);
    }
  }

  private static Persist beginning(SnapshotPoint point, long oldTerm) {
    long index = point.position().index();
    long seconds = index < TimedIndex.MIN ? 0 : TimeUnit.MICROSECONDS.toSeconds(index);
    return beginning(Optional.of(point), oldTerm, seconds);
  }

  /// The change that lets the new log begin, right after the snapshot if there is one.
  ///
  /// @param seconds the time from which terms continue, unless they are ahead of it
  private static Persist beginning(Optional<SnapshotPoint> point, long oldTerm, long seconds) {
    long step = oldTerm < MIN_TIMED_TERM ? SKIPPED_TERMS : 1;
    HardState term = new HardState(Math.max(seconds, oldTerm + step), 0);
    return new Persist(1, Optional.of(term), 0, List.of(), point);
  }

  /// @param highest the highest cluster version in the snapshot and the log
  private void establishRecovered(
      FileStorageEngine engine,
      Membership members,
      ClusterVersion highest,
      Consumer<LogStore> content) {
    IdentityFile identity =
        new IdentityFile(
                founding.owner(), founding.incarnation(), Optional.of(members), Optional.empty())
            .withFormat(IdentityFile.formatFor(highest));
    establish(engine, identity, content);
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
