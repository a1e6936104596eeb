package dengine.embedded;

import dengine.engine.file.PortableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// Remembers on disk at which revision this node last heard of a change of users and roles. After a
/// restart the state in memory is older than that for a while, or for long if the node reaches no
/// other: it must not serve anybody by the rules of that time, which may ask nobody to sign in.
final class AuthRevisionFile {

  /// There is no mark: the node has never known the rules of its cluster.
  static final long NONE = -1;

  private static final String NAME = "ACCESS";
  private static final int MOST_DIGITS = 20;

  private final Path file;
  private long written;

  AuthRevisionFile(Path directory) {
    this.file = directory.resolve(NAME);
    // Replaying the log after a restart repeats earlier changes. A damaged mark is replaced.
    long found = read();
    this.written = found == Long.MAX_VALUE ? 0 : found;
  }

  /// The revision, or [#NONE]. What cannot be read is taken for the latest: then the node serves
  /// once it has caught up with a leader.
  long read() {
    try {
      if (!Files.exists(file)) {
        return NONE;
      }
      return Files.size(file) > MOST_DIGITS
          ? Long.MAX_VALUE
          : Long.parseLong(Files.readString(file).strip());
    } catch (IOException | NumberFormatException damaged) {
      return Long.MAX_VALUE;
    }
  }

  /// Writes a revision durably, before a caller is told of the change. An earlier one than the last
  /// changes nothing.
  synchronized void write(long revision) {
    if (revision < written) {
      return;
    }
    written = revision;
    byte[] text = Long.toString(revision).getBytes(StandardCharsets.US_ASCII);
    try {
      PortableFiles.replace(file, file.resolveSibling(NAME + ".new"), text);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + file, e);
    }
  }
}
