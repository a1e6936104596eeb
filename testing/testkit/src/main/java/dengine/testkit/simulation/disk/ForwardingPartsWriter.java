package dengine.testkit.simulation.disk;

import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import java.io.IOException;
import java.nio.file.Path;

/// A writer of parts that delegates every call.
public abstract class ForwardingPartsWriter implements SnapshotStore.WritingParts {

  private final SnapshotStore.WritingParts inner;

  protected ForwardingPartsWriter(SnapshotStore.WritingParts inner) {
    this.inner = inner;
  }

  @Override
  public int preferredBytes() {
    return inner.preferredBytes();
  }

  @Override
  public void write(String name, SnapshotParts.Content content) throws IOException {
    inner.write(name, content);
  }

  @Override
  public void add(SnapshotPart part, SnapshotParts.Content content) throws IOException {
    inner.add(part, content);
  }

  @Override
  public void link(SnapshotPart part, Path file) throws IOException {
    inner.link(part, file);
  }

  @Override
  public SnapshotStore.Snapshot finish(String format) {
    return inner.finish(format);
  }

  @Override
  public void close() {
    inner.close();
  }
}
