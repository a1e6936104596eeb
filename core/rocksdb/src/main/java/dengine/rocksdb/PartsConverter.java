package dengine.rocksdb;

import dengine.engine.file.PortableFiles;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.StorageException;
import dengine.kv.history.HistoryView;
import dengine.kv.lease.LeaseTable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/// Reads a snapshot of a [RocksStore] as the stream that every store can restore. It opens the
/// parts as a read-only database, through links in a temporary directory.
final class PartsConverter {

  private PartsConverter() {}

  /// Registered for [java.util.ServiceLoader], which requires a public class.
  public static final class Service implements SnapshotParts.Converter {

    @Override
    public String format() {
      return PartsDirectory.FORMAT;
    }

    @Override
    public InputStream stream(SnapshotParts parts, long index, long term, long time) {
      return PartsConverter.stream(parts, index, term, time);
    }
  }

  static InputStream stream(SnapshotParts parts, long index, long term, long time) {
    return ProducedStream.start(
        "dengine-rocksdb-export",
        out -> {
          Path temporary = Files.createTempDirectory("dengine-rocksdb-snapshot-");
          PartsDirectory directory = new PartsDirectory(parts, temporary);
          try {
            directory.fill(PartsDirectory.Tables.SYMBOLIC_LINKS, out::isCancelled);
            write(directory.openReadOnly(index, term, time), out);
          } catch (StorageException failure) {
            throw directory.translate(failure);
          } finally {
            PortableFiles.deleteTree(temporary);
          }
        });
  }

  /// Writes the state of a database, and releases it.
  private static void write(Database database, OutputStream out) throws IOException {
    try {
      AppliedPosition applied = AppliedPosition.read(database);
      LeaseTable leases = LeaseRecords.read(database);
      HistoryView history = RocksChangeLog.viewOfReadOnly(database, applied.revision());
      new PortableState(database, null, applied, leases.stored(), history)
          .writeTo(out, applied.recordSum() + leases.digest(), () -> false);
    } finally {
      database.release();
    }
  }
}
