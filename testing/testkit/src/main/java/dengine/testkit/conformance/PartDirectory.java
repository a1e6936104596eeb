package dengine.testkit.conformance;

import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.zip.CRC32C;

/// Stores the parts of one machine's snapshots as a node does, and checks each part against its
/// description. For one thread.
final class PartDirectory {

  /// Small, so that a small state has several parts.
  private static final int PREFERRED_BYTES = 1024;

  private final Path directory;
  private final Map<SnapshotPart, Path> files = new LinkedHashMap<>();

  PartDirectory(Path directory) {
    this.directory = directory;
  }

  static SnapshotPart describe(String name, byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return new SnapshotPart(name, bytes.length, (int) crc.getValue());
  }

  /// Writes a view and closes it.
  Stored write(StateMachine.View view) throws IOException {
    try (view) {
      Adding adding = new Adding();
      return new Stored(view.writeParts(adding), adding.parts);
    }
  }

  /// Checks that every file still has the length and checksum of its part.
  void verify() throws IOException {
    for (Map.Entry<SnapshotPart, Path> file : files.entrySet()) {
      check(file.getKey(), Files.readAllBytes(file.getValue()));
    }
  }

  private static void check(SnapshotPart part, byte[] bytes) {
    RuleAssertions.same(part, describe(part.name(), bytes), "the content of a part");
  }

  private Path newFile() {
    return directory.resolve("part-" + files.size());
  }

  private final class Adding implements SnapshotParts.Writer {
    private final List<SnapshotPart> parts = new ArrayList<>();

    @Override
    public int preferredBytes() {
      return PREFERRED_BYTES;
    }

    @Override
    public void write(String name, SnapshotParts.Content content) throws IOException {
      byte[] bytes = bytesOf(content);
      add(describe(name, bytes), out -> out.write(bytes));
    }

    @Override
    public void add(SnapshotPart part, SnapshotParts.Content content) throws IOException {
      parts.add(part);
      if (!files.containsKey(part)) {
        byte[] bytes = bytesOf(content);
        check(part, bytes);
        files.put(part, Files.write(newFile(), bytes));
      }
    }

    @Override
    public void link(SnapshotPart part, Path file) throws IOException {
      parts.add(part);
      if (!files.containsKey(part)) {
        check(part, Files.readAllBytes(file));
        files.put(part, linkOrCopy(file));
      }
    }

    private Path linkOrCopy(Path file) throws IOException {
      try {
        return Files.createLink(newFile(), file);
      } catch (IOException | UnsupportedOperationException noLinks) {
        return Files.copy(file, newFile());
      }
    }

    private static byte[] bytesOf(SnapshotParts.Content content) throws IOException {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      content.writeTo(out);
      return out.toByteArray();
    }
  }

  /// One snapshot.
  final class Stored implements SnapshotParts {
    private final String format;
    private final List<SnapshotPart> parts;

    Stored(String format, List<SnapshotPart> parts) {
      this.format = format;
      this.parts = List.copyOf(parts);
    }

    @Override
    public String format() {
      return format;
    }

    @Override
    public List<SnapshotPart> list() {
      return parts;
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
      return Objects.requireNonNull(files.get(part), "no such part");
    }

    /// The parts, one after the other.
    InputStream concatenated() throws IOException {
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      for (SnapshotPart part : parts) {
        Files.copy(file(part), all);
      }
      return new ByteArrayInputStream(all.toByteArray());
    }
  }
}
