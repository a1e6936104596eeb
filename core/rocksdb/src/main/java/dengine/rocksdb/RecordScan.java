package dengine.rocksdb;

import dengine.kv.encoding.RecordSink;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;

/// Reads all records of a database, without evicting other blocks from the cache. The scan can be
/// split into steps, and holds no iterator between them.
final class RecordScan {

  private static final int LONGEST_KEY = 1 << 16;
  private static final byte[] END = {RecordFormat.RECORD + 1};

  private final Database database;
  private final @Nullable Snapshot snapshot;
  private final byte[] key = new byte[1 + LONGEST_KEY];

  /// Has the stored record at [#LONGEST_KEY], and space for the key before it.
  private byte[] buffer = new byte[LONGEST_KEY + RecordFormat.LONGEST_HEADER];

  private byte[] position = {RecordFormat.RECORD};

  /// @param snapshot null for the current state, which must not change during the scan
  RecordScan(Database database, @Nullable Snapshot snapshot) {
    this.database = database;
    this.snapshot = snapshot;
  }

  /// Passes all records to a sink.
  static <E extends Exception> void forEach(
      Database database, @Nullable Snapshot snapshot, RecordSink<E> sink) throws E {
    var unused = new RecordScan(database, snapshot).advance(Long.MAX_VALUE, sink);
  }

  /// The database key at which the next step starts.
  byte[] position() {
    return position;
  }

  /// Passes about this many bytes of records to a sink, and returns whether any are left.
  <E extends Exception> boolean advance(long bytes, RecordSink<E> sink) throws E {
    try (var bounded = BoundedIterator.bulk(database, Family.RECORDS, snapshot, END)) {
      RocksIterator records = bounded.entries;
      long passed = 0;
      for (records.seek(position); records.isValid(); records.next()) {
        if (passed > 0 && passed >= bytes) {
          position = records.key();
          return true;
        }
        passed += pass(records, sink);
      }
      database.check(records);
      position = END;
      return false;
    }
  }

  /// Passes the current record to a sink, and returns its size.
  private <E extends Exception> int pass(RocksIterator records, RecordSink<E> sink) throws E {
    int size = records.value(buffer, LONGEST_KEY, buffer.length - LONGEST_KEY);
    if (size > buffer.length - LONGEST_KEY) {
      buffer = Arrays.copyOf(buffer, LONGEST_KEY + size);
      records.value(buffer, LONGEST_KEY, size);
    }
    RecordFormat.check(buffer, LONGEST_KEY, size, database.path);
    long create = RecordFormat.create(buffer, LONGEST_KEY);
    long mod = RecordFormat.mod(buffer, LONGEST_KEY);
    long version = RecordFormat.version(buffer, LONGEST_KEY);
    long deadline = RecordFormat.deadline(buffer, LONGEST_KEY);
    int header = RecordFormat.headerBytes(buffer, LONGEST_KEY);
    int keyLength = records.key(key) - 1;
    if (keyLength >= LONGEST_KEY) {
      throw RocksErrors.corrupt(database.path, "a key of " + keyLength + " bytes");
    }
    // Over the header, which has been read, so that the key ends where the value begins.
    int at = LONGEST_KEY + header - keyLength;
    System.arraycopy(key, 1, buffer, at, keyLength);
    sink.add(buffer, at, keyLength, size - header, create, mod, version, deadline);
    return keyLength + size;
  }
}
