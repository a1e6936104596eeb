package dengine.storage.snapshot;

import dengine.engine.spi.MetaStore.Identity;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageException;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import dengine.storage.DamagedSnapshot;
import dengine.storage.Disk;
import dengine.storage.SnapshotFile;
import dengine.storage.StorageOptions;
import dengine.storage.file.BackgroundDeletion;
import dengine.storage.file.DiskErrors;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Keeps each snapshot of a node in a file of the data directory. Several threads use the store;
/// the monitor guards its lists, and no file content is read or written under it.
public final class FileSnapshotStore implements SnapshotStore {

  private static final System.Logger LOGGER = System.getLogger("dengine.storage");

  private final Disk disk;
  private final Path directory;
  private final Identity owner;
  private final StorageOptions options;
  private final FreeSpaceReserve reserve;
  private final TreeMap<Position, Snapshot> finished = new TreeMap<>(SnapshotNames.BY_INDEX);
  private final List<DamagedSnapshot> damaged = new ArrayList<>();
  private final BackgroundDeletion deletion;

  /// Number of open readers of each snapshot. A deleted snapshot gets no new ones.
  private final Map<Position, Integer> readers = new HashMap<>();

  /// Deleted snapshots with open readers, and the renamed files that hold them.
  private final Map<Position, Path> deletedWithReaders = new HashMap<>();

  /// Finds the snapshots in a directory. One with a damaged header or footer is not listed, and is
  /// deleted in its turn. The caller decides what it means if it is the newest.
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
    for (Path path : SnapshotNames.newestFirst(found)) {
      try {
        add(path);
      } catch (StorageException.Corrupt e) {
        damaged.add(new DamagedSnapshot(SnapshotNames.position(path).orElseThrow(), e));
      }
    }
  }

  /// The snapshots whose header or footer was damaged when the directory was opened, newest first.
  public List<DamagedSnapshot> damaged() {
    return List.copyOf(damaged);
  }

  private void add(Path path) {
    try (SnapshotFile file = SnapshotFile.open(disk, path)) {
      if (file.clusterId() != owner.clusterId()) {
        Identity other = new Identity(file.clusterId(), owner.nodeId());
        throw new StorageException.ForeignIdentity(directory, other, owner);
      }
      Position position = file.snapshot().point().position();
      if (!path.equals(path(position))) {
        throw new StorageException.Corrupt(
            path,
            0,
            "the file name does not match its contents, which are the snapshot at " + position);
      }
      finished.put(position, file.snapshot());
    } catch (IllegalArgumentException e) {
      throw new StorageException.Corrupt(path, 0, "the snapshot has no cluster id");
    }
  }

  private Path path(Position position) {
    return directory.resolve(SnapshotNames.finished(position));
  }

  @Override
  public synchronized List<Snapshot> list() {
    return List.copyOf(finished.values());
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
    synchronized (this) {
      if (!finished.containsKey(position)) {
        throw new StorageException.IoFailure("open", path, new NoSuchFileException("no snapshot"));
      }
      Opened opened = new Opened(SnapshotFile.open(disk, path), position);
      readers.merge(position, 1, Integer::sum);
      return opened;
    }
  }

  private void release(Position position) {
    Path unread = null;
    synchronized (this) {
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
    synchronized (this) {
      if (readers.containsKey(position)) {
        deletedWithReaders.put(position, renamed);
        return;
      }
    }
    deletion.delete(renamed);
  }

  @Override
  public Receiving receive(Snapshot wanted) {
    Path path = directory.resolve(SnapshotNames.partial(wanted));
    boolean exists = false;
    long kept = 0;
    try {
      for (Path other : disk.list(directory)) {
        if (SnapshotNames.isPartial(other) && !other.equals(path)) {
          disk.delete(other);
        }
        exists |= other.equals(path);
      }
      if (exists) {
        try (Disk.File file = disk.openToRead(path)) {
          kept = file.size();
        }
      }
      makeRoom(path, wanted.bytes() - kept);
      PartialSnapshot partial =
          new PartialSnapshot(disk, path, exists, wanted, owner.clusterId(), reserve, this::finish);
      if (!exists) {
        disk.forceDirectory(directory);
      }
      return partial;
    } catch (IOException e) {
      throw DiskErrors.of("receiving a snapshot", path, wanted.bytes(), e);
    }
  }

  /// Deletes the evidence of a wrong state rather than let it block the repair.
  private void makeRoom(Path path, long bytes) throws IOException {
    try {
      reserve.require(path, bytes);
    } catch (StorageException.DiskFull full) {
      Path evidence = directory.resolve(SnapshotNames.EVIDENCE);
      if (!DiskErrors.listOrThrow(disk, directory).contains(evidence)) {
        throw full;
      }
      disk.delete(evidence);
      LOGGER.log(
          System.Logger.Level.WARNING,
          "node=%d event=evidence-deleted detail=\"a snapshot needs the disk space of %s\""
              .formatted(owner.nodeId(), evidence));
      reserve.require(path, bytes);
    }
  }

  @Override
  public void retain(int count) {
    if (count < 1) {
      throw new IllegalArgumentException("cannot retain " + count + " snapshots: the minimum is 1");
    }
    List<Path> files = SnapshotNames.newestFirst(DiskErrors.listOrThrow(disk, directory));
    synchronized (this) {
      while (finished.size() > count) {
        finished.pollFirstEntry();
      }
      if (finished.isEmpty()) {
        return;
      }
      Position oldest = finished.firstKey();
      files = files.stream().filter(it -> isOlder(it, oldest)).toList();
    }
    delete(files.reversed());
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

  /// Gives a durable file its final name. It is a snapshot once the name is durable too.
  private Snapshot finish(Path temporary, Snapshot snapshot) {
    rename(temporary, path(snapshot.point().position()));
    synchronized (this) {
      finished.put(snapshot.point().position(), snapshot);
    }
    return snapshot;
  }

  private void rename(Path temporary, Path path) {
    try {
      disk.rename(temporary, path);
      disk.forceDirectory(directory);
    } catch (IOException e) {
      throw DiskErrors.of("finish", path, 0, e);
    }
  }

  /// An open snapshot. Its file stays whole until the last reader closes it.
  private final class Opened implements Reading {
    private final SnapshotFile file;
    private final Position position;
    private boolean closed;

    Opened(SnapshotFile file, Position position) {
      this.file = file;
      this.position = position;
    }

    @Override
    public Snapshot snapshot() {
      return file.snapshot();
    }

    @Override
    public byte[] read(long offset, int length) {
      return file.read(offset, length);
    }

    @Override
    public InputStream stream() throws IOException {
      return file.stream();
    }

    @Override
    public byte[] readState(long offset, int length) {
      return file.readState(offset, length);
    }

    @Override
    public Snapshot export(OutputStream out, StateFilter filter) throws IOException {
      return file.export(out, filter);
    }

    @Override
    public void close() {
      if (!closed) {
        closed = true;
        try {
          file.close();
        } finally {
          release(position);
        }
      }
    }
  }
}
