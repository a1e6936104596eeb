package dengine.testkit.simulation;

import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Presents parts on a simulated disk to a user's state machine, which expects real files. A part
/// is copied to a temporary file when the machine asks for its path.
final class PartsBridge implements SnapshotParts, AutoCloseable {

  private final SnapshotParts simulated;
  private final Map<SnapshotPart, Path> copies = new HashMap<>();

  PartsBridge(SnapshotParts simulated) {
    this.simulated = simulated;
  }

  @Override
  public String format() {
    return simulated.format();
  }

  @Override
  public List<SnapshotPart> list() {
    return simulated.list();
  }

  @Override
  public InputStream open(SnapshotPart part) {
    return simulated.open(part);
  }

  @Override
  public Path file(SnapshotPart part) {
    if (!copies.containsKey(part)) {
      try (InputStream in = open(part)) {
        Path copy = Files.createTempFile("dengine-part-", ".dat");
        copies.put(part, copy);
        Files.write(copy, in.readAllBytes());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return Objects.requireNonNull(copies.get(part));
  }

  @Override
  public void close() throws IOException {
    for (Path copy : copies.values()) {
      Files.delete(copy);
    }
  }
}
