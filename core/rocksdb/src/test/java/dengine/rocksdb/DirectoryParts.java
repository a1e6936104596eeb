package dengine.rocksdb;

import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StorageException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/// The parts of one snapshot, as files in a directory. Verifies every checksum that it is given.
final class DirectoryParts implements SnapshotParts, SnapshotParts.Writer {

  private final Path directory;
  private final List<SnapshotPart> parts = new ArrayList<>();
  private String format = STREAM;

  private DirectoryParts(Path directory) {
    this.directory = directory;
  }

  /// Takes a snapshot into a new subdirectory.
  static DirectoryParts of(StateMachine machine, Path parent) throws IOException {
    try (StateMachine.View view = machine.view().orElseThrow()) {
      return of(view, parent);
    }
  }

  static DirectoryParts of(StateMachine.View view, Path parent) throws IOException {
    DirectoryParts parts = new DirectoryParts(Files.createTempDirectory(parent, "parts"));
    parts.format = view.writeParts(parts);
    return parts;
  }

  @Override
  public String format() {
    return format;
  }

  @Override
  public List<SnapshotPart> list() {
    return parts;
  }

  SnapshotPart largest() {
    return parts.stream().reduce((a, b) -> a.bytes() >= b.bytes() ? a : b).orElseThrow();
  }

  @Override
  public InputStream open(SnapshotPart part) {
    try {
      return Files.newInputStream(file(part));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public Path file(SnapshotPart part) {
    return directory.resolve(part.name());
  }

  @Override
  public int preferredBytes() {
    return 1 << 20;
  }

  @Override
  public void write(String name, Content content) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    content.writeTo(bytes);
    Files.write(directory.resolve(name), bytes.toByteArray());
    parts.add(measure(name));
  }

  @Override
  public void add(SnapshotPart part, Content content) throws IOException {
    write(part.name(), content);
    verify(part);
  }

  @Override
  public void link(SnapshotPart part, Path file) throws IOException {
    Files.createLink(file(part), file);
    parts.add(part);
    verify(part);
  }

  void verify(SnapshotPart part) throws IOException {
    if (!measure(part.name()).equals(part)) {
      throw new StorageException.Corrupt(file(part), 0, "a wrong checksum");
    }
  }

  private SnapshotPart measure(String name) throws IOException {
    byte[] bytes = Files.readAllBytes(directory.resolve(name));
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return new SnapshotPart(name, bytes.length, (int) crc.getValue());
  }
}
