package dengine.testkit.simulation.disk;

import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;

/// An open snapshot that is a member of a set until it is closed.
final class CountedReading implements SnapshotStore.Reading {

  private final SnapshotStore.Reading inner;
  private final Set<SnapshotStore.Reading> open;

  CountedReading(SnapshotStore.Reading inner, Set<SnapshotStore.Reading> open) {
    this.inner = inner;
    this.open = open;
    open.add(inner);
  }

  @Override
  public SnapshotStore.Snapshot snapshot() {
    return inner.snapshot();
  }

  @Override
  public Optional<SnapshotParts> parts() {
    return inner.parts();
  }

  @Override
  public long rewrittenBytes() {
    return inner.rewrittenBytes();
  }

  @Override
  public void verify(BooleanSupplier cancelled) throws IOException {
    inner.verify(cancelled);
  }

  @Override
  public byte[] read(long offset, int length) {
    return inner.read(offset, length);
  }

  @Override
  public InputStream stream() throws IOException {
    return inner.stream();
  }

  @Override
  public OptionalLong backupBytes(OptionalLong stateBytes, BooleanSupplier cancelled)
      throws IOException {
    return inner.backupBytes(stateBytes, cancelled);
  }

  @Override
  public void close() {
    open.remove(inner);
    inner.close();
  }
}
