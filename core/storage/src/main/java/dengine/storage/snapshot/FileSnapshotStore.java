package dengine.storage.snapshot;

import dengine.api.lock.BargingLock;
import dengine.engine.file.DiscardableSnapshots;
import dengine.engine.file.ErasableSnapshots;
import dengine.engine.file.WatchedFiles;
import dengine.engine.spi.MetaStore.Identity;
import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageException;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import dengine.storage.file.BackgroundDeletion;
import dengine.storage.file.Disk;
import dengine.storage.file.DiskErrors;
import dengine.storage.file.StorageOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Keeps the snapshots of a node in the data directory, each as one file or as a manifest with
/// parts. Several threads use the store; the lock guards its lists, and no state is read or
/// written under it.
public final class FileSnapshotStore
    implements SnapshotStore, WatchedFiles, DiscardableSnapshots, ErasableSnapshots {

  private final BargingLock lock = new BargingLock();
  private final Disk disk;
  private final Path directory;
  private final Identity owner;
  private final StorageOptions options;
  private final FreeSpaceReserve reserve;
  private final TreeMap<Position, Snapshot> finished = new TreeMap<>(SnapshotNames.BY_INDEX);

  /// A copy of [#finished]. The event loop lists snapshots, and must not wait for the lock.
  private volatile List<Snapshot> listed;

  private final List<DamagedSnapshot> corruptSnapshots = new ArrayList<>();
  private final BackgroundDeletion deletion;
  private final PartFiles parts;
  private final SnapshotInbox inbox;

  /// The parts that are held for each manifest that may be on disk, even if it is not listed.
  private final TreeMap<Position, List<SnapshotPart>> partsOnDisk =
      new TreeMap<>(SnapshotNames.BY_INDEX);

  /// Held while snapshots are named or deleted, so that [#partsOnDisk] follows the directory. The
  /// other lock cannot do that, because opening a snapshot must not wait for a sync.
  private final BargingLock publishing = new BargingLock();

  /// Number of open readers of each snapshot. A deleted snapshot gets no new ones.
  private final Map<Position, Integer> readers = new HashMap<>();

  /// Deleted snapshots with open readers, and the renamed files that hold them.
  private final Map<Position, Path> deletedWithReaders = new HashMap<>();

  /// What the file `NOSTATE` says, even if a newer snapshot has made it void.
  private volatile @Nullable SnapshotPoint noState;

  /// Finds the snapshots in a directory. One with a corrupt header or footer, or a missing part, is
  /// not listed, and is deleted in its turn. The caller decides what it means if it is the newest.
  ///
  /// @param found the files in the directory
  /// @throws StorageException when one belongs to another cluster
  public FileSnapshotStore(
      Path directory,
      Identity owner,
      StorageOptions options,
      BackgroundDeletion deletion,
      List<Path> found) {
    this.disk = options.disk();
    this.directory = directory;
    this.owner = owner;
    this.options = options;
    this.reserve = new FreeSpaceReserve(disk, directory, options.segmentBytes());
    this.deletion = deletion;
    this.parts = new PartFiles(disk, directory, deletion);
    this.inbox = new SnapshotInbox(owner, reserve, parts, this::finish, this::finishParts);
    inbox.recover(found);
    Set<Path> existing = Set.copyOf(found);
    for (Path path : SnapshotNames.newestFirst(found)) {
      try {
        add(path, existing);
      } catch (StorageException.Corrupt e) {
        corruptSnapshots.add(new DamagedSnapshot(SnapshotNames.position(path).orElseThrow(), e));
      }
    }
    listed = List.copyOf(finished.values());
    if (existing.contains(noStatePath())) {
      try (StoredSnapshot file = StoredSnapshot.open(disk, noStatePath())) {
        noState = file.snapshot().point();
      }
    }
  }

  private Path noStatePath() {
    return directory.resolve(SnapshotNames.NO_STATE);
  }

  /// The snapshots whose header or footer was corrupt when the directory was opened, newest first.
  public List<DamagedSnapshot> corruptSnapshots() {
    return List.copyOf(corruptSnapshots);
  }

  /// Deletes the parts among the files found at startup that no snapshot or transfer needs.
  public void deleteUnusedParts(List<Path> found) {
    List<Path> unused = parts.unused(found);
    try {
      if (!unused.isEmpty()) {
        // After a kill, a power cut could still bring back the manifest that listed them.
        disk.forceDirectory(directory);
      }
      for (Path file : unused) {
        disk.delete(file);
      }
    } catch (IOException e) {
      throw DiskErrors.of("deleting unused parts", directory, 0, e);
    }
  }

  private void add(Path path, Set<Path> existing) {
    try (StoredSnapshot file = StoredSnapshot.open(disk, path)) {
      if (file.header().clusterId() != owner.clusterId()) {
        Identity other = new Identity(file.header().clusterId(), owner.nodeId());
        throw new StorageException.ForeignIdentity(directory, other, owner);
      }
      Position position = file.snapshot().point().position();
      if (!path.equals(path(position))) {
        throw new StorageException.Corrupt(
            path,
            0,
            "the file name does not match its contents, which are the snapshot at " + position);
      }
      parts.recover(partsOf(file), existing);
      partsOnDisk.put(position, partsOf(file));
      for (SnapshotPart part : partsOf(file)) {
        if (!parts.has(part)) {
          throw new StorageException.Corrupt(
              path, 0, "the snapshot's part " + parts.path(part).getFileName() + " is missing");
        }
      }
      finished.put(position, file.snapshot());
    } catch (IllegalArgumentException e) {
      throw new StorageException.Corrupt(path, 0, "the snapshot has no cluster id");
    }
  }

  private static List<SnapshotPart> partsOf(Reading snapshot) {
    return snapshot.parts().map(SnapshotParts::list).orElse(List.of());
  }

  private Path path(Position position) {
    return directory.resolve(SnapshotNames.finished(position));
  }

  @Override
  public List<Snapshot> list() {
    return listed;
  }

  @Override
  public void checkFiles() {
    try (var held = publishing.hold()) {
      latest().ifPresent(newest -> requireFiles(newest.point().position()));
    }
  }

  private void requireFiles(Position position) {
    List<SnapshotPart> itsParts;
    try (var held = lock.hold()) {
      itsParts = partsOnDisk.getOrDefault(position, List.of());
    }
    List<SnapshotPart> missing = itsParts.stream().filter(it -> isGone(parts.path(it))).toList();
    missing.forEach(parts::markMissing);
    if (!missing.isEmpty() || isGone(path(position))) {
      Path file = missing.isEmpty() ? path(position) : parts.path(missing.getFirst());
      throw new StorageException.Corrupt(
          file, 0, "the file was deleted", "the node takes the snapshot again");
    }
  }

  private boolean isGone(Path file) {
    try {
      var unused = disk.fileKey(file);
      return false;
    } catch (IOException e) {
      return e instanceof NoSuchFileException; // the log reports what is wrong with the directory
    }
  }

  @Override
  public Writing create(SnapshotPoint point) {
    return create(point, options.wallClock().millis());
  }

  /// Begins a copy of a snapshot that was taken at another time.
  public Writing create(SnapshotPoint point, long createdMillis) {
    return create(point, createdMillis, this::finish);
  }

  private Writing create(
      SnapshotPoint point, long createdMillis, SnapshotWriter.Finishing finishing) {
    Path temporary = directory.resolve(SnapshotNames.writing(point.position()));
    SnapshotHeader header = new SnapshotHeader(owner.clusterId(), point, createdMillis);
    return new SnapshotWriter(disk, temporary, header, reserve, options.inBackground(), finishing);
  }

  @Override
  public Optional<WritingParts> createParts(
      SnapshotPoint point, UnaryOperator<OutputStream> throttle) {
    var header = new SnapshotHeader(owner.clusterId(), point, options.wallClock().millis());
    return Optional.of(
        new PartsWriter(options, parts, reserve, header, throttle, this::finishParts));
  }

  @Override
  public void requireSpace(long bytes) {
    reserve.require(directory, bytes);
  }

  @Override
  public Optional<Writing> createEvidence(SnapshotPoint point) {
    SnapshotWriter.Finishing rename =
        (written, snapshot) -> {
          rename(written, directory.resolve(SnapshotNames.EVIDENCE));
          return snapshot;
        };
    return Optional.of(create(point, options.wallClock().millis(), rename));
  }

  @Override
  public Reading open(Position position) {
    Path path = path(position);
    try (var held = lock.hold()) {
      if (!finished.containsKey(position)) {
        throw new StorageException.IoFailure("open", path, new NoSuchFileException("no snapshot"));
      }
      Reading opened =
          StoredSnapshot.open(disk, path, parts::markCorrupt, file -> release(position, file));
      parts.hold(partsOf(opened));
      readers.merge(position, 1, Integer::sum);
      return opened;
    }
  }

  private void release(Position position, Reading closed) {
    parts.release(partsOf(closed));
    Path unread = null;
    try (var held = lock.hold()) {
      readers.computeIfPresent(position, (unused, count) -> count == 1 ? null : count - 1);
      if (!readers.containsKey(position)) {
        unread = deletedWithReaders.remove(position);
      }
    }
    if (unread != null) {
      deletion.delete(unread);
    }
  }

  /// Frees the space of a deleted snapshot once it has no open readers.
  private void deleteUnread(Position position, Path renamed) {
    try (var held = lock.hold()) {
      if (readers.containsKey(position)) {
        deletedWithReaders.put(position, renamed);
        return;
      }
    }
    deletion.delete(renamed);
  }

  @Override
  public Receiving receive(Snapshot wanted) {
    return inbox.receive(wanted);
  }

  @Override
  public void retain(int count) {
    if (count < 1) {
      throw new IllegalArgumentException("cannot retain " + count + " snapshots: the minimum is 1");
    }
    try (var held = publishing.hold()) {
      deleteAllBut(count);
      if (discarded().isEmpty()) {
        forgetDiscard();
      }
    }
    latest().ifPresent(newest -> inbox.dropUpTo(newest.point().position().index()));
  }

  private void deleteAllBut(int count) {
    List<Path> files = SnapshotNames.newestFirst(DiskErrors.listOrThrow(disk, directory));
    Position oldest;
    try (var held = lock.hold()) {
      while (finished.size() > count) {
        finished.pollFirstEntry();
      }
      listed = List.copyOf(finished.values());
      if (finished.isEmpty()) {
        return;
      }
      oldest = finished.firstKey();
    }
    deleteBefore(oldest, files);
  }

  private void deleteBefore(Position oldest, List<Path> newestFirst) {
    List<Path> files = newestFirst.stream().filter(it -> isOlder(it, oldest)).toList();
    delete(files.reversed());
    if (!files.isEmpty()) { // only then are all earlier deletions known to be durable
      releasePartsBefore(oldest);
    }
  }

  @Override
  public List<Path> deleteUnlisted() {
    inbox.dropAll();
    deletion.drain();
    Set<Path> retained = new HashSet<>();
    try (var held = lock.hold()) {
      for (Position position : finished.keySet()) {
        retained.add(path(position));
        partsOnDisk.getOrDefault(position, List.of()).forEach(it -> retained.add(parts.path(it)));
      }
    }
    try {
      List<Path> unlisted =
          disk.list(directory).stream()
              .filter(file -> SnapshotNames.isOfSnapshot(BackgroundDeletion.original(file)))
              .filter(file -> !retained.contains(file))
              .toList();
      disk.forceDirectory(directory);
      return unlisted;
    } catch (IOException e) {
      throw DiskErrors.of("delete", directory, 0, e);
    }
  }

  @Override
  public List<Path> otherStates() {
    return DiskErrors.listOrThrow(disk, directory).stream()
        .filter(it -> SnapshotNames.isSetAside(BackgroundDeletion.original(it)) || hasState(it))
        .toList();
  }

  /// Whether this is a data directory, or the directory of a RocksDB store.
  private boolean hasState(Path candidate) {
    try {
      List<Path> files = disk.list(candidate);
      return files.contains(candidate.resolve("STATE"))
          || files.contains(candidate.resolve("IDENTITY"))
          || files.contains(candidate.resolve("IDENTITY.recovered"));
    } catch (IOException noDirectory) {
      return false;
    }
  }

  @Override
  public boolean fitsOnlyAfterDiscard(long snapshotBytes, long stateBytes) {
    deletion.drain();
    try {
      long missing = snapshotBytes + reserve.reservedBytes() - disk.freeBytes(directory);
      List<Path> files = disk.list(directory).stream().filter(SnapshotNames::holdsState).toList();
      return missing > 0 && missing <= stateBytes + files.stream().mapToLong(deletion::size).sum();
    } catch (IOException e) {
      throw DiskErrors.of("checking free space", directory, 0, e);
    }
  }

  @Override
  public boolean discard(SnapshotPoint applied) {
    try (var held = publishing.hold()) {
      if (hasNewerThan(applied)) {
        return false;
      }
      if (!applied.equals(noState)) {
        recordNoState(applied);
      }
      finishDiscard();
    }
    deletion.drain();
    return true;
  }

  /// The file is tiny and frees much, so it may use the reserve.
  private void recordNoState(SnapshotPoint applied) {
    try (Writing writing =
        new SnapshotWriter(
            disk,
            directory.resolve(SnapshotNames.writing(applied.position())),
            new SnapshotHeader(owner.clusterId(), applied, options.wallClock().millis()),
            FreeSpaceReserve.none(disk, directory),
            false,
            (written, snapshot) -> {
              rename(written, noStatePath());
              return snapshot;
            })) {
      noState = writing.finish().point();
    }
  }

  /// Deletes the snapshots of a discarded state. A crash may have left some of them.
  public void finishDiscard() {
    Optional<SnapshotPoint> point = discarded();
    if (point.isPresent()) {
      try (var held = lock.hold()) {
        finished.clear();
        listed = List.of();
      }
      deleteBefore(
          new Position(point.get().position().index() + 1, 1),
          SnapshotNames.newestFirst(DiskErrors.listOrThrow(disk, directory)));
    }
  }

  /// Deletes the record of a discard. It is void, so it does no harm if a crash brings it back.
  public void forgetDiscard() {
    if (noState != null) {
      DiskErrors.deleteAfter(disk, noStatePath());
      noState = null;
    }
  }

  @Override
  public Optional<SnapshotPoint> discarded() {
    return Optional.ofNullable(noState).filter(point -> !hasNewerThan(point));
  }

  private boolean hasNewerThan(SnapshotPoint point) {
    long index = point.position().index();
    return latest().filter(it -> it.point().position().index() > index).isPresent();
  }

  private void releasePartsBefore(Position oldest) {
    List<SnapshotPart> released = new ArrayList<>();
    try (var held = lock.hold()) {
      SortedMap<Position, List<SnapshotPart>> deleted = partsOnDisk.headMap(oldest);
      deleted.values().forEach(released::addAll);
      deleted.clear();
    }
    parts.release(released);
  }

  private static boolean isOlder(Path file, Position oldest) {
    return SnapshotNames.BY_INDEX.compare(SnapshotNames.position(file).orElseThrow(), oldest) < 0;
  }

  private void delete(List<Path> files) {
    if (files.isEmpty()) {
      return;
    }
    try {
      List<Path> renamed = deletion.retire(files);
      for (int i = 0; i < renamed.size(); i++) {
        deleteUnread(SnapshotNames.position(files.get(i)).orElseThrow(), renamed.get(i));
      }
    } catch (IOException e) {
      throw DiskErrors.of("delete", files.getFirst(), 0, e);
    }
  }

  private Snapshot finish(Path temporary, Snapshot snapshot) {
    publish(temporary, snapshot, List.of());
    return snapshot;
  }

  /// The names of the parts must be durable before the manifest's name can be (rule C11).
  private void finishParts(Path temporary, Manifest manifest) {
    try {
      disk.forceDirectory(directory);
    } catch (IOException e) {
      throw DiskErrors.of("finish", directory, 0, e);
    }
    publish(temporary, manifest.snapshot(), manifest.parts());
  }

  /// Gives a durable file its final name. It is a snapshot once the name is durable too. It may
  /// replace one at the same position; after a failure either may be on disk, so the parts of both
  /// stay.
  private void publish(Path temporary, Snapshot snapshot, List<SnapshotPart> itsParts) {
    Position position = snapshot.point().position();
    parts.hold(itsParts);
    List<SnapshotPart> replaced;
    try (var locked = publishing.hold()) {
      try (var held = lock.hold()) {
        replaced = partsOnDisk.getOrDefault(position, List.of());
        partsOnDisk.put(position, Stream.concat(replaced.stream(), itsParts.stream()).toList());
      }
      rename(temporary, path(position));
      try (var held = lock.hold()) {
        finished.put(position, snapshot);
        listed = List.copyOf(finished.values());
        partsOnDisk.put(position, itsParts);
      }
    }
    parts.release(replaced);
  }

  private void rename(Path temporary, Path path) {
    try {
      disk.rename(temporary, path);
      disk.forceDirectory(directory);
    } catch (IOException e) {
      throw DiskErrors.of("finish", path, 0, e);
    }
  }
}
