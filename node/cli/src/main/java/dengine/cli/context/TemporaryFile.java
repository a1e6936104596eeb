package dengine.cli.context;

import dengine.engine.file.PortableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// A file name in a new private directory under `$TMPDIR`. The file may hold secrets, so the
/// directory is deleted even if a signal ends the process.
public final class TemporaryFile implements AutoCloseable {

  private static final Set<TemporaryFile> OPEN = ConcurrentHashMap.newKeySet();

  private final Path directory;
  private final Path path;

  private TemporaryFile(Path directory, String name) {
    this.directory = directory;
    this.path = directory.resolve(name);
  }

  /// Creates the directory, but not the file.
  public static TemporaryFile create(Map<String, String> environment, String name) {
    String given = environment.getOrDefault("TMPDIR", "");
    Path parent = Path.of(given.isBlank() ? System.getProperty("java.io.tmpdir", ".") : given);
    try {
      TemporaryFile file = new TemporaryFile(Files.createTempDirectory(parent, "dengine-"), name);
      OPEN.add(file);
      file.directory.toFile().deleteOnExit();
      file.path.toFile().deleteOnExit();
      return file;
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot create a temporary file in " + parent + " ($TMPDIR): " + PathCheck.reason(e), e);
    }
  }

  /// Must precede [Runtime#halt], which skips `deleteOnExit`.
  static void deleteAll() {
    OPEN.forEach(TemporaryFile::close);
  }

  /// Where the file is.
  public Path path() {
    return path;
  }

  void fill(InputStream source) throws IOException {
    try (OutputStream out = Channels.newOutputStream(PortableFiles.create(path))) {
      source.transferTo(out);
    }
  }

  /// A failure to delete does not fail the command; the JVM tries again when it exits.
  @Override
  public void close() {
    var _ = path.toFile().delete();
    if (directory.toFile().delete()) {
      OPEN.remove(this);
    }
  }
}
