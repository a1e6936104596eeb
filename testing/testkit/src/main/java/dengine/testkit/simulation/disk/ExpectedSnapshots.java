package dengine.testkit.simulation.disk;

import dengine.engine.file.DiscardableSnapshots;
import dengine.engine.file.ErasableSnapshots;
import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageException;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import dengine.testkit.simulation.Violation;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;

/// Records a node's snapshots, for comparison with those recovered after a crash. A finished
/// snapshot must exist unless newer ones replaced it, and no unknown snapshot may appear.
public final class ExpectedSnapshots
    implements SnapshotStore, DiscardableSnapshots, ErasableSnapshots {

  private final SnapshotStore inner;

  /// Finished, and not given up.
  private final List<Snapshot> kept = new ArrayList<>();

  /// Everything that may be found, by where it was taken: what was to be deleted may still be
  /// there, and what was being finished may be done.
  private final Set<Position> possible = new HashSet<>();

  /// An older snapshot may already have been corrupt when this node started.
  private final long newestAtStart;

  private final Set<Reading> open = new HashSet<>();

  /// Whether the latest transfer has no manifest on disk. The store then keeps the parts of the one
  /// before it.
  private boolean awaitsManifest;

  /// Whether the disk has no space for a peer's snapshot next to the node's own.
  private boolean halfFull;

  private Consumer<String> marks = unused -> {};
  private Consumer<Snapshot> finished = unused -> {};
  private LongConsumer begun = unused -> {};

  ExpectedSnapshots(SnapshotStore inner) {
    this.inner = inner;
    kept.addAll(inner.list());
    kept.forEach(snapshot -> possible.add(snapshot.point().position()));
    newestAtStart = kept.isEmpty() ? 0 : kept.getLast().point().position().index();
  }

  /// Told of each snapshot that was finished.
  public void whenFinished(Consumer<Snapshot> callback) {
    finished = callback;
  }

  /// Told whenever one is to be received, with what of it is there already.
  public void whenBegun(LongConsumer callback) {
    begun = callback;
  }

  /// Sets the receiver of coverage marks.
  public void whenMarked(Consumer<String> callback) {
    marks = callback;
  }

  /// Leaves no space for a peer's snapshot until the node has discarded its own. Without this, a
  /// simulated node never discards its state, because a full disk is full for other reasons.
  public void makeHalfFull() {
    halfFull = true;
  }

  public boolean isHalfFull() {
    return halfFull;
  }

  @Override
  public boolean fitsOnlyAfterDiscard(long snapshotBytes, long stateBytes) {
    return halfFull && !list().isEmpty();
  }

  @Override
  public boolean discard(SnapshotPoint applied) {
    kept.removeIf(it -> it.point().position().index() <= applied.position().index());
    boolean done = ((DiscardableSnapshots) inner).discard(applied);
    marks.accept(done ? "snapshots discarded" : "discard overtaken by a snapshot");
    return done;
  }

  @Override
  public Optional<SnapshotPoint> discarded() {
    return inner instanceof DiscardableSnapshots store ? store.discarded() : Optional.empty();
  }

  @Override
  public List<Path> deleteUnlisted() {
    return ((ErasableSnapshots) inner).deleteUnlisted();
  }

  @Override
  public List<Path> otherStates() {
    return ((ErasableSnapshots) inner).otherStates();
  }

  /// Whether a snapshot is open. It keeps its parts even after it has been deleted.
  public boolean hasReaders() {
    return !open.isEmpty();
  }

  /// Whether the store may be keeping parts for a transfer whose manifest has not arrived.
  public boolean awaitsManifest() {
    return awaitsManifest;
  }

  /// A node that starts ignores a corrupt snapshot unless it is the latest, and deletes its parts.
  public void mayBeIgnored(long corruptIndex) {
    if (corruptIndex < newest(Long.MAX_VALUE)) {
      kept.removeIf(it -> it.point().position().index() == corruptIndex);
    }
  }

  void compare(SnapshotStore found) {
    List<Snapshot> there = found.list();
    boolean all = there.containsAll(kept);
    boolean only =
        there.stream()
            .map(it -> it.point().position())
            .allMatch(it -> it.index() < newestAtStart || possible.contains(it));
    if (!all || !only) {
      throw new Violation("had the snapshots " + kept + ", found " + there);
    }
    found.latest().ifPresent(newest -> verifyParts(found, newest));
  }

  /// Opening a store finds missing parts, but not corrupt ones.
  private static void verifyParts(SnapshotStore store, Snapshot snapshot) {
    try (Reading reading = store.open(snapshot.point().position())) {
      if (reading.parts().isPresent()) {
        reading.verify(() -> false);
      }
    } catch (IOException | StorageException e) {
      throw new Violation("a part of " + snapshot + " is corrupt after a crash", e);
    }
  }

  /// Index of the newest up to one; 0 if there is none.
  public long newest(long upTo) {
    return kept.stream()
        .mapToLong(snapshot -> snapshot.point().position().index())
        .filter(index -> index <= upTo)
        .max()
        .orElse(0);
  }

  private Snapshot keep(Snapshot snapshot) {
    kept.removeIf(it -> it.point().position().equals(snapshot.point().position()));
    kept.add(snapshot);
    kept.sort((a, b) -> Long.compare(a.point().position().index(), b.point().position().index()));
    finished.accept(snapshot);
    return snapshot;
  }

  @Override
  public List<Snapshot> list() {
    return inner.list();
  }

  @Override
  public Writing create(SnapshotPoint point) {
    Writing writing = inner.create(point);
    return new Writing() {
      @Override
      public OutputStream stream() {
        return writing.stream();
      }

      @Override
      public Snapshot finish() {
        finishing(point.position());
        return keep(writing.finish());
      }

      @Override
      public void close() {
        writing.close();
      }
    };
  }

  /// After a crash, either the new snapshot or an earlier one at this position may be found.
  private void finishing(Position position) {
    possible.add(position);
    kept.removeIf(it -> it.point().position().equals(position));
  }

  @Override
  public Optional<WritingParts> createParts(
      SnapshotPoint point, UnaryOperator<OutputStream> throttle) {
    return inner.createParts(point, throttle).map(it -> new RecordedParts(it, point.position()));
  }

  @Override
  public void requireSpace(long bytes) {
    inner.requireSpace(bytes);
  }

  @Override
  public Reading open(Position position) {
    return new CountedReading(inner.open(position), open);
  }

  @Override
  public Receiving receive(Snapshot wanted) {
    if (fitsOnlyAfterDiscard(wanted.bytes(), 0)) {
      throw new StorageException.DiskFull(
          Path.of("snapshot"), wanted.bytes(), new IOException("the disk is half full"));
    }
    awaitsManifest = true;
    Receiving receiving = inner.receive(wanted);
    begun.accept(receiving.received());
    if (receiving.format().isPresent()) {
      awaitsManifest = false;
      marks.accept("transfer of parts resumed");
    }
    return new RecordedTransfer(receiving, wanted);
  }

  @Override
  public void retain(int count) {
    while (kept.size() > count) {
      kept.removeFirst();
    }
    inner.retain(count);
  }

  private final class RecordedParts extends ForwardingPartsWriter {
    private final Position position;
    private boolean written;

    RecordedParts(WritingParts writing, Position position) {
      super(writing);
      this.position = position;
    }

    @Override
    public void add(SnapshotPart part, SnapshotParts.Content content) throws IOException {
      written = false;
      super.add(
          part,
          out -> {
            written = true;
            content.writeTo(out);
          });
      if (!written) {
        marks.accept("part reused");
      }
    }

    @Override
    public Snapshot finish(String format) {
      finishing(position);
      Snapshot snapshot = keep(super.finish(format));
      marks.accept("snapshot taken in parts");
      return snapshot;
    }
  }

  private final class RecordedTransfer implements Receiving {
    private final Receiving receiving;
    private final Snapshot wanted;

    RecordedTransfer(Receiving receiving, Snapshot wanted) {
      this.receiving = receiving;
      this.wanted = wanted;
    }

    @Override
    public long received() {
      return receiving.received();
    }

    @Override
    public Optional<String> format() {
      return receiving.format();
    }

    @Override
    public void write(long offset, byte[] bytes) {
      receiving.write(offset, bytes);
      awaitsManifest &= format().isEmpty();
      if (received() > offset + bytes.length) {
        marks.accept("part skipped in a transfer");
      }
    }

    @Override
    public Snapshot finish() {
      finishing(wanted.point().position());
      Snapshot snapshot = keep(receiving.finish());
      awaitsManifest = false;
      marks.accept(format().isPresent() ? "parts received" : "single file received");
      return snapshot;
    }

    @Override
    public void close() {
      receiving.close();
    }
  }
}
