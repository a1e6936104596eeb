package dengine.engine.apply;

import dengine.engine.replica.SupportedVersions;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StorageException;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// Passes a snapshot to a state machine, in the form that the machine supports.
public final class SnapshotRestore {

  private SnapshotRestore() {}

  /// Sets the snapshot's version, and replaces the state.
  ///
  /// @param cancelled whether the node is closing
  public static void run(
      StateMachine machine,
      SnapshotPoint point,
      SnapshotStore.Reading snapshot,
      BooleanSupplier cancelled)
      throws IOException {
    new SupportedVersions(machine).requireNotRetired(point.membership().version());
    machine.setVersion(point.membership().version().stateMachine());
    Position at = point.position();
    Optional<SnapshotParts> parts = nativeParts(machine, snapshot);
    if (parts.isPresent()) {
      machine.restoreParts(parts.get(), at.index(), at.term(), point.time());
    } else {
      machine.restore(
          new AbortableInput(snapshot.stream(), cancelled), at.index(), at.term(), point.time());
    }
  }

  /// Whether there are older snapshots, and no space for a machine that restores this one into
  /// files. The machine cannot free that space itself, because those snapshots link to its files.
  public static boolean needsSpaceOfOlder(SnapshotStore store, SnapshotStore.Reading snapshot) {
    try {
      if (countFrom(store, snapshot) < store.list().size()) {
        store.requireSpace(snapshot.snapshot().bytes());
      }
      return false;
    } catch (StorageException.DiskFull full) {
      return true;
    }
  }

  /// Deletes the snapshots before this one, which must have been verified.
  public static void deleteOlder(SnapshotStore store, SnapshotStore.Reading snapshot) {
    store.retain(Math.max(1, countFrom(store, snapshot)));
  }

  private static int countFrom(SnapshotStore store, SnapshotStore.Reading snapshot) {
    long index = snapshot.snapshot().point().position().index();
    return (int) store.list().stream().filter(it -> it.point().position().index() >= index).count();
  }

  /// The parts, if the machine would take them as files. [#run] does not verify those.
  public static Optional<SnapshotParts> nativeParts(
      StateMachine machine, SnapshotStore.Reading snapshot) {
    return snapshot.parts().filter(parts -> machine.canRestore(parts.format()));
  }

  /// Reading from this stream fails once the node is closing: closing must not wait until gigabytes
  /// are read.
  private static final class AbortableInput extends FilterInputStream {

    private final BooleanSupplier aborted;

    AbortableInput(InputStream in, BooleanSupplier aborted) {
      super(in);
      this.aborted = aborted;
    }

    @Override
    public int read() throws IOException {
      check();
      return in.read();
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      check();
      return in.read(bytes, offset, length);
    }

    @Override
    public long skip(long count) throws IOException {
      check();
      return in.skip(count);
    }

    /// Does nothing: the caller closes the stream below.
    @Override
    public void close() {}

    private void check() throws IOException {
      if (aborted.getAsBoolean()) {
        throw new IOException("the snapshot restore was cancelled: the node is closing");
      }
    }
  }
}
