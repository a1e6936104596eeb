package dengine.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;

/// Keeps the parts of one snapshot in memory, and reuses those of the previous snapshot.
public final class RecordedParts implements SnapshotParts.Writer {

  private final int preferredBytes;
  private final Map<SnapshotPart, byte[]> previous;
  private final Map<SnapshotPart, byte[]> reusable = new HashMap<>();
  private final List<String> names = new ArrayList<>();
  private final List<String> written = new ArrayList<>();
  private final ByteArrayOutputStream all = new ByteArrayOutputStream();
  private long writtenBytes;

  /// The first snapshot of a node.
  public RecordedParts(int preferredBytes) {
    this(preferredBytes, Map.of());
  }

  private RecordedParts(int preferredBytes, Map<SnapshotPart, byte[]> previous) {
    this.preferredBytes = preferredBytes;
    this.previous = previous;
  }

  /// The writer for the snapshot after this one.
  RecordedParts next() {
    return new RecordedParts(preferredBytes, reusable);
  }

  /// All parts, one after the other.
  public byte[] concatenation() {
    return all.toByteArray();
  }

  List<String> names() {
    return names;
  }

  /// The names of the parts that were not reused.
  List<String> written() {
    return written;
  }

  long writtenBytes() {
    return writtenBytes;
  }

  @Override
  public int preferredBytes() {
    return preferredBytes;
  }

  @Override
  public void write(String name, SnapshotParts.Content content) throws IOException {
    append(name, bytesOf(name, content));
  }

  @Override
  public void add(SnapshotPart part, SnapshotParts.Content content) throws IOException {
    byte[] bytes = previous.get(part);
    if (bytes == null) {
      bytes = bytesOf(part.name(), content);
      CRC32C crc = new CRC32C();
      crc.update(bytes);
      assertThat(new SnapshotPart(part.name(), bytes.length, (int) crc.getValue())).isEqualTo(part);
    }
    reusable.put(part, bytes);
    append(part.name(), bytes);
  }

  @Override
  public void link(SnapshotPart part, Path file) {
    throw new UnsupportedOperationException("the in-memory store has no files");
  }

  private byte[] bytesOf(String name, SnapshotParts.Content content) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    content.writeTo(out);
    written.add(name);
    writtenBytes += out.size();
    return out.toByteArray();
  }

  private void append(String name, byte[] bytes) {
    names.add(name);
    all.writeBytes(bytes);
  }
}
