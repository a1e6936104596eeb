package dengine.embedded;

import dengine.api.log.SafeLogger;
import dengine.engine.Node;
import dengine.engine.spi.Execution;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore.Reading;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.kv.access.StateCopy;
import dengine.storage.snapshot.BackupWriter;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Finds the length of a snapshot's backup, which differs from that of the snapshot's files: a
/// backup is one file in the portable format, without the history.
///
/// The length usually follows from sizes that the snapshot records. Otherwise, the backup is
/// written and discarded.
final class BackupLength {

  private static final System.Logger LOG = SafeLogger.of(BackupLength.class.getName());

  private volatile boolean cancelled;

  private BackupLength() {}

  /// Describes the node's newest snapshot with the length of its backup. Blocks.
  ///
  /// @param taken is returned as it is if that fails or takes too long, since it was taken anyway
  static Snapshot describe(Node node, Snapshot taken, long timeoutNanos)
      throws InterruptedException {
    BackupLength length = new BackupLength();
    try {
      // On another thread, because opening a database or verifying a part ignores the timeout.
      return CompletableFuture.supplyAsync(
              () -> length.describeNewest(node), Execution.THREADS::execute)
          .get(timeoutNanos, TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.log(
          Level.WARNING,
          "event=backup-length-unknown index=" + taken.point().position().index(),
          e);
      return taken;
    } finally {
      length.cancelled = true;
    }
  }

  private Snapshot describeNewest(Node node) {
    try (Reading reading = node.openSnapshot()) {
      Snapshot stored = reading.snapshot();
      OptionalLong known = withoutExport(reading);
      long bytes =
          known.isPresent()
              ? known.getAsLong()
              : BackupWriter.write(
                      reading, node.identity().clusterId(), StateCopy::forBackup, new Discarded())
                  .bytes();
      return new Snapshot(stored.point(), bytes, stored.fingerprint(), stored.createdMillis());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private OptionalLong withoutExport(Reading reading) throws IOException {
    SnapshotParts parts = reading.parts().orElse(null);
    if (parts == null) {
      try (InputStream state = reading.stream()) {
        return StateCopy.keepsLength(state)
            ? reading.backupBytes(OptionalLong.empty(), () -> cancelled)
            : OptionalLong.empty();
      }
    }
    boolean isStream = parts.format().equals(SnapshotParts.STREAM);
    return reading.backupBytes(
        isStream ? StateCopy.bytesForBackup(parts) : OptionalLong.empty(), () -> cancelled);
  }

  private final class Discarded extends OutputStream {

    @Override
    public void write(int oneByte) throws IOException {
      checkCancelled();
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      checkCancelled();
    }

    private void checkCancelled() throws IOException {
      if (cancelled) {
        throw new IOException("the caller has stopped waiting for the length of the backup");
      }
    }
  }
}
