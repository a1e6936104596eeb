package dengine.rocksdb;

import static dengine.kv.encoding.BigEndian.LONG;

import dengine.kv.encoding.StoredDeadline;
import java.nio.file.Path;

/// The format of [Family#KEYS], which lets a read count keys without reading their values. Every
/// record has an entry there under the same key, with the value `create:8 [deadline:8]`. The
/// deadline is present only if it is a time. An ordinary overwrite changes neither field.
final class KeyFormat {

  static final int MAX_BYTES = 2 * Long.BYTES;

  private KeyFormat() {}

  /// The entry for a stored record.
  static byte[] value(byte[] record) {
    long deadline = timeOf(record);
    byte[] value = new byte[deadline == StoredDeadline.NONE ? Long.BYTES : MAX_BYTES];
    LONG.set(value, 0, RecordFormat.create(record, 0));
    if (deadline != StoredDeadline.NONE) {
      LONG.set(value, Long.BYTES, deadline);
    }
    return value;
  }

  /// Whether two stored records have the same entry.
  static boolean isSame(byte[] record, byte[] other) {
    return RecordFormat.create(record, 0) == RecordFormat.create(other, 0)
        && timeOf(record) == timeOf(other);
  }

  /// What an entry keeps of a [StoredDeadline].
  static long timeOf(long deadline) {
    return StoredDeadline.isTime(deadline) ? deadline : StoredDeadline.NONE;
  }

  private static long timeOf(byte[] record) {
    return timeOf(RecordFormat.deadline(record, 0));
  }

  static long create(byte[] value) {
    return (long) LONG.get(value, 0);
  }

  static long deadline(byte[] value, int size) {
    return size == MAX_BYTES ? (long) LONG.get(value, Long.BYTES) : StoredDeadline.NONE;
  }

  static void check(int size, Path where) {
    if (size != Long.BYTES && size != MAX_BYTES) {
      throw RocksErrors.corrupt(where, "an entry of " + size + " bytes in the index of keys");
    }
  }
}
