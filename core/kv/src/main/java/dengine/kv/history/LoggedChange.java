package dengine.kv.history;

import static dengine.kv.encoding.BigEndian.INT;
import static dengine.kv.encoding.BigEndian.LONG;
import static dengine.kv.encoding.BigEndian.SHORT;

import dengine.api.Bytes;
import dengine.api.Entry;
import dengine.api.KeyValue;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.encoding.StoredDeadline;
import dengine.kv.encoding.StoredRecord;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// One record of the history, read in place. It has the same bytes in memory, in RocksDB and in
/// snapshots. Integers are big-endian:
///
/// ```
/// revision:8 ordinal:4 kind:1 keyLength:2 valueLength:4 time:8 changes:8 bytes:8 deadline:8 key
/// [create:8 mod:8 version:8 deadline:8 value]
/// ```
///
/// The second line is the version that the change replaced. If there was none, the line is missing
/// and `valueLength` is -1. The new value is not recorded: it is in the store, or in the key's next
/// change. `changes` and `bytes` are running totals of all earlier records, so the size of any part
/// of the history is a difference of two numbers.
///
/// @param bytes never change once the record is in a log
/// @param at the offset of the record in them
public record LoggedChange(byte[] bytes, int at) {

  /// The length of the fields before the key.
  public static final int HEADER_BYTES = 51;

  /// The byte that precedes each record in a snapshot.
  public static final byte TAG = 6;

  private static final int ORDINAL = 8;
  private static final int KIND = 12;
  private static final int KEY_LENGTH = 13;
  private static final int VALUE_LENGTH = 15;
  private static final int TIME = 19;
  private static final int CHANGES = 27;
  private static final int TOTAL_BYTES = 35;
  private static final int DEADLINE = 43;
  private static final int REPLACED_BYTES = 4 * Long.BYTES;

  /// Every so many versions of a key are indexed, which bounds the walk to any other version.
  private static final int INDEX_INTERVAL = 16;

  /// The size of an index entry without its key, roughly.
  private static final int INDEX_ENTRY_BYTES = 128;

  /// The size of a heap region with the launcher's settings.
  private static final int REGION_BYTES = 1 << 20;

  /// What happened. The ordinal is the stored form.
  public enum Kind {
    PUT,
    DELETE,
    EXPIRY,

    /// Not a change. Records the time of a revision at which expired keys awaited their removal.
    TIME,

    /// A put or a delete, from a custom store that does not say which. Never stored durably.
    UNKNOWN
  }

  private static final Kind[] KINDS = Kind.values();

  static int size(int keyLength, StoredRecord replaced) {
    return HEADER_BYTES + keyLength + (replaced.exists ? REPLACED_BYTES + replaced.valueLength : 0);
  }

  /// The length of the record.
  public int size() {
    return HEADER_BYTES + keyLength() + (hadKey() ? REPLACED_BYTES + valueLength() : 0);
  }

  /// The bytes that the record counts toward the history's size. An array of more than half a heap
  /// region takes whole regions.
  long weight() {
    long size = size();
    long array = size < REGION_BYTES / 2 ? size : Math.ceilDiv(size, REGION_BYTES) * REGION_BYTES;
    return array + (isIndexed() ? INDEX_ENTRY_BYTES + keyLength() : 0);
  }

  /// Deletes are indexed because a deleted key is no longer in the store.
  boolean isIndexed() {
    return hadKey() && (kind() != Kind.PUT || replaced(2) % INDEX_INTERVAL == 0);
  }

  void writeHeader(long revision, int ordinal, Kind kind, long time, long changes, long total) {
    LONG.set(bytes, at, revision);
    INT.set(bytes, at + ORDINAL, ordinal);
    bytes[at + KIND] = (byte) kindCode(kind);
    LONG.set(bytes, at + TIME, time);
    LONG.set(bytes, at + CHANGES, changes);
    LONG.set(bytes, at + TOTAL_BYTES, total);
  }

  @SuppressWarnings("EnumOrdinal") // documented as the stored form
  private static int kindCode(Kind kind) {
    return kind.ordinal();
  }

  void writeContent(EncodedCommand write, StoredRecord replaced) {
    SHORT.set(bytes, at + KEY_LENGTH, (short) write.keyLength);
    INT.set(bytes, at + VALUE_LENGTH, replaced.exists ? replaced.valueLength : -1);
    LONG.set(bytes, at + DEADLINE, write.deadline);
    System.arraycopy(write.bytes, write.keyAt, bytes, keyAt(), write.keyLength);
    if (replaced.exists) {
      int end = keyAt() + write.keyLength;
      LONG.set(bytes, end, replaced.create);
      LONG.set(bytes, end + 8, replaced.mod);
      LONG.set(bytes, end + 16, replaced.version);
      LONG.set(bytes, end + 24, replaced.deadline);
      System.arraycopy(
          replaced.bytes, replaced.valueAt, bytes, end + REPLACED_BYTES, replaced.valueLength);
    }
  }

  /// Checks the header of a record that was read from a file. The key and value may be missing.
  ///
  /// @return what is wrong with it, or null
  public @Nullable String headerFault(int maxValueBytes) {
    int code = bytes[at + KIND];
    if (code < 0 || code > kindCode(Kind.TIME)) {
      return "unknown kind of change " + (code & 0xff);
    }
    if (valueLength() < -1 || valueLength() > maxValueBytes) {
      return "a replaced value of " + valueLength() + " bytes";
    }
    boolean isValid =
        kind() == Kind.TIME
            ? ordinal() == Integer.MAX_VALUE && keyLength() == 0 && !hadKey()
            : ordinal() >= 0 && keyLength() > 0 && (hadKey() || kind() == Kind.PUT);
    return isValid && revision() >= 0 ? null : "an invalid change at " + position();
  }

  public long revision() {
    return (long) LONG.get(bytes, at);
  }

  public int ordinal() {
    return (int) INT.get(bytes, at + ORDINAL);
  }

  public Position position() {
    return new Position(revision(), ordinal());
  }

  boolean isBefore(Position position) {
    long revision = revision();
    return revision < position.revision()
        || (revision == position.revision() && ordinal() < position.ordinal());
  }

  public Kind kind() {
    return KINDS[bytes[at + KIND]];
  }

  /// The cluster time of the change.
  long time() {
    return (long) LONG.get(bytes, at + TIME);
  }

  long earlierChanges() {
    return (long) LONG.get(bytes, at + CHANGES);
  }

  long earlierBytes() {
    return (long) LONG.get(bytes, at + TOTAL_BYTES);
  }

  public int keyAt() {
    return at + HEADER_BYTES;
  }

  public int keyLength() {
    return (short) SHORT.get(bytes, at + KEY_LENGTH) & 0xffff;
  }

  /// A copy of the key.
  public Bytes key() {
    return Bytes.wrap(Arrays.copyOfRange(bytes, keyAt(), keyAt() + keyLength()));
  }

  boolean hasKey(Bytes key) {
    return Arrays.equals(bytes, keyAt(), keyAt() + keyLength(), key.unsafeArray(), 0, key.length());
  }

  /// Whether the key existed before the change.
  public boolean hadKey() {
    return valueLength() >= 0;
  }

  private int valueLength() {
    return (int) INT.get(bytes, at + VALUE_LENGTH);
  }

  private long replaced(int field) {
    return (long) LONG.get(bytes, keyAt() + keyLength() + field * Long.BYTES);
  }

  /// The version that the change replaced, without a copy of its value.
  public StoredRecord replaced() {
    StoredRecord version = new StoredRecord();
    if (hadKey()) {
      version.setValue(bytes, keyAt() + keyLength() + REPLACED_BYTES, valueLength());
      version.setMetadata(replaced(0), replaced(1), replaced(2), replaced(3));
    }
    return version;
  }

  /// The record that a [Kind#PUT] of this key and value made.
  public Entry written(Bytes key, Bytes value) {
    long create = hadKey() ? replaced(0) : revision();
    long version = hadKey() ? replaced(2) + 1 : 1;
    return new Entry(
        new KeyValue(key, value, create, revision(), version),
        StoredDeadline.lease((long) LONG.get(bytes, at + DEADLINE)));
  }
}
