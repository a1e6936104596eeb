package dengine.storage.snapshot;

import dengine.engine.spi.SnapshotStore.Reading;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.storage.file.DiskErrors;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/// Writes a snapshot as a backup, which is one file in the built-in format, whichever store the
/// snapshot is in.
public final class BackupWriter {

  /// Copies the part of a state that belongs in a backup.
  @FunctionalInterface
  public interface Filter {
    /// Reads `from` to its end. Closes neither stream.
    void copy(InputStream from, OutputStream to) throws IOException;
  }

  private BackupWriter() {}

  /// Writes the backup.
  ///
  /// @param filter removes what a backup must not disclose, such as deleted values
  /// @param out not closed
  /// @return a description of the written file
  /// @throws IOException only if `out` throws it
  public static Snapshot write(Reading source, long clusterId, Filter filter, OutputStream out)
      throws IOException {
    Snapshot snapshot = source.snapshot();
    var header = new SnapshotHeader(clusterId, snapshot.point(), snapshot.createdMillis());
    try (InputStream state = source.stream()) {
      var copy = new SnapshotOutputStream(header, bytes -> append(bytes, out), () -> {});
      filter.copy(state, copy);
      return copy.finish();
    } catch (UncheckedIOException ofDestination) {
      throw ofDestination.getCause();
    } catch (IOException e) {
      throw DiskErrors.of(
          "read", Path.of(SnapshotNames.finished(snapshot.point().position())), 0, e);
    }
  }

  private static void append(ByteBuffer bytes, OutputStream out) {
    try {
      out.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
