package dengine.rocksdb;

import dengine.kv.encoding.RecordSink;
import dengine.kv.encoding.RecordSum;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;

/// Reads all records of a database, without evicting other blocks from the cache.
final class RecordScan {

  /// Bytes to read ahead when all records are read.
  private static final long READ_AHEAD = 1 << 20;

  private static final int LONGEST_KEY = 1 << 16;

  private RecordScan() {}

  /// Computes the sum of the current records from scratch.
  static RecordSum recount(Database database) {
    RecordSum sum = new RecordSum(0);
    forEach(database, null, sum::add);
    return sum;
  }

  /// Passes all records to a sink.
  ///
  /// @param snapshot null for the current state
  static <E extends Exception> void forEach(
      Database database, @Nullable Snapshot snapshot, RecordSink<E> sink) throws E {
    byte[] buffer = new byte[LONGEST_KEY + RecordFormat.LONGEST_HEADER];
    try (ReadOptions all = new ReadOptions()) {
      all.setSnapshot(snapshot).setFillCache(false).setReadaheadSize(READ_AHEAD);
      try (RocksIterator records = database.db.newIterator(all)) {
        records.seek(new byte[] {RecordFormat.RECORD});
        while (records.isValid() && RecordFormat.isKey(records.key())) {
          buffer = pass(records, buffer, sink, database.path);
          records.next();
        }
        database.check(records);
      }
    }
  }

  /// Passes the current record to a sink.
  ///
  /// @return the buffer for the next record: this one, or a larger one
  private static <E extends Exception> byte[] pass(
      RocksIterator records, byte[] buffer, RecordSink<E> sink, Path where) throws E {
    byte[] room = buffer;
    int size = records.value(room, LONGEST_KEY, room.length - LONGEST_KEY);
    if (size > room.length - LONGEST_KEY) {
      room = Arrays.copyOf(room, LONGEST_KEY + size);
      records.value(room, LONGEST_KEY, size);
    }
    RecordFormat.check(room, LONGEST_KEY, size, where);
    long create = RecordFormat.create(room, LONGEST_KEY);
    long mod = RecordFormat.mod(room, LONGEST_KEY);
    long version = RecordFormat.version(room, LONGEST_KEY);
    long deadline = RecordFormat.deadline(room, LONGEST_KEY);
    int header = RecordFormat.headerBytes(room, LONGEST_KEY);
    byte[] key = records.key();
    int keyLength = key.length - 1;
    // Over the header, which has been read, so that the key ends where the value begins.
    int at = LONGEST_KEY + header - keyLength;
    System.arraycopy(key, 1, room, at, keyLength);
    sink.add(room, at, keyLength, size - header, create, mod, version, deadline);
    return room;
  }
}
