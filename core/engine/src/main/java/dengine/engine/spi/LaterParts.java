package dengine.engine.spi;

import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;

/// All parts of a snapshot but the first.
record LaterParts(SnapshotParts all) implements SnapshotParts {

  @Override
  public String format() {
    return all.format();
  }

  @Override
  public List<SnapshotPart> list() {
    return all.list().subList(1, all.list().size());
  }

  @Override
  public InputStream open(SnapshotPart part) {
    return all.open(part);
  }

  @Override
  public Path file(SnapshotPart part) {
    return all.file(part);
  }
}
