package dengine.testkit.simulation.machine;

import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import dengine.testkit.simulation.disk.ForwardingPartsWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;

/// A writer that identifies the parts from before a restore by their names alone, and so reuses
/// them for a state that they do not belong to.
final class StalePartsWriter extends ForwardingPartsWriter {

  /// A part that this process has added to a snapshot.
  ///
  /// @param restores how often the process had begun to receive a snapshot before
  record Added(SnapshotPart part, ByteArrayOutputStream bytes, int restores) {}

  private final Map<String, Added> added;
  private final int restores;

  StalePartsWriter(SnapshotStore.WritingParts inner, Map<String, Added> added, int restores) {
    super(inner);
    this.added = added;
    this.restores = restores;
  }

  @Override
  public void add(SnapshotPart part, SnapshotParts.Content content) throws IOException {
    Added chosen = added.get(part.name());
    if (chosen == null || chosen.restores == restores) {
      chosen = new Added(part, new ByteArrayOutputStream(), restores);
      content.writeTo(chosen.bytes);
      added.put(part.name(), chosen);
    }
    super.add(chosen.part, chosen.bytes::writeTo);
  }
}
