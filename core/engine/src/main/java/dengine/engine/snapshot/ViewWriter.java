package dengine.engine.snapshot;

import dengine.engine.snapshot.ThrottledOutputStream.Pace;
import dengine.engine.spi.DigestMismatchException;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StateMachine;
import dengine.raft.SnapshotPoint;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;
import java.util.function.Supplier;

/// Writes one view of the state to the snapshot store, at a limited rate. Used by the snapshot
/// worker.
final class ViewWriter {

  private final SnapshotContext node;
  private final StateMachine.View view;
  private final Supplier<Pace> pace;
  private final boolean anyState;

  /// Shared by all parts.
  private final TokenBucket tokens;

  /// @param anyState whether a state that does not match its digest is accepted too
  ViewWriter(SnapshotContext node, StateMachine.View view, Supplier<Pace> pace, boolean anyState) {
    this.node = node;
    this.view = view;
    this.pace = pace;
    this.anyState = anyState;
    this.tokens = new TokenBucket(node.options().writeBytesPerSecond(), node.clock().nanoTime());
  }

  /// Writes a snapshot, which consists of parts if the store supports that too.
  Snapshot write(SnapshotPoint point, boolean asParts) throws IOException {
    Optional<SnapshotStore.WritingParts> parts =
        asParts ? node.store().createParts(point, this::throttle) : Optional.empty();
    if (parts.isEmpty()) {
      node.store().requireSpace(view.minBytes(false));
      return write(node.store().create(point));
    }
    try (SnapshotStore.WritingParts writing = parts.get()) {
      node.store().requireSpace(view.minBytes(true));
      String format = SnapshotParts.STREAM;
      try {
        format = view.writeParts(writing);
      } catch (DigestMismatchException mismatch) {
        tolerate(mismatch);
      }
      return writing.finish(format);
    }
  }

  /// Writes a single file, and closes it.
  Snapshot write(SnapshotStore.Writing file) throws IOException {
    try (file) {
      try {
        view.writeTo(throttle(file.stream()));
      } catch (DigestMismatchException mismatch) {
        tolerate(mismatch);
      }
      return file.finish();
    }
  }

  private void tolerate(DigestMismatchException mismatch) throws DigestMismatchException {
    if (!anyState) {
      throw mismatch;
    }
  }

  private OutputStream throttle(OutputStream out) {
    return new ThrottledOutputStream(out, tokens, node.clock(), pace, node.counters().bytesWritten);
  }
}
