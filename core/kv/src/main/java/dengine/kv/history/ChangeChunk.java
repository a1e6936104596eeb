package dengine.kv.history;

import dengine.kv.encoding.BigEndian;
import java.util.NavigableMap;
import java.util.function.Predicate;

/// An array with consecutive records of a [MemoryChangeLog]. The records fill it from the start,
/// and their offsets fill it backwards from the end.
///
/// The thread that applies entries writes it. Any thread may read.
final class ChangeChunk {

  private static final byte[] RELEASED = {};

  private volatile byte[] bytes;
  private volatile int count;
  private int end;

  ChangeChunk(byte[] bytes) {
    this.bytes = bytes;
  }

  private ChangeChunk(ChangeChunk original) {
    bytes = original.bytes;
    count = original.count;
    end = original.end;
  }

  /// A chunk with the current records, which later appends and [#release] do not affect.
  ChangeChunk pin() {
    return new ChangeChunk(this);
  }

  int capacity() {
    return bytes.length;
  }

  int count() {
    return count;
  }

  boolean hasSpaceFor(int size) {
    return bytes.length - end - (count + 1) * Integer.BYTES >= size;
  }

  /// The space for the next record.
  LoggedChange next() {
    return new LoggedChange(bytes, end);
  }

  /// Publishes the record that was written to [#next].
  void add(int size) {
    int i = count;
    byte[] array = bytes;
    BigEndian.INT.set(array, array.length - (i + 1) * Integer.BYTES, end);
    end += size;
    count = i + 1;
  }

  /// Drops the reference to the array. G1 frees a humongous array in the next young collection, but
  /// only if no old object refers to it, not even a dead one. Scans in flight keep the array.
  void release() {
    bytes = RELEASED;
  }

  /// Whether all records precede a position.
  boolean isBefore(Position position) {
    return get(bytes, count - 1).isBefore(position);
  }

  /// The bytes that the records from a position on take in a snapshot.
  long streamBytesFrom(Position from) {
    int first = countBefore(bytes, from);
    return first == count ? 0 : (long) end - get(bytes, first).at() + count - first;
  }

  /// Scans chunks that are sorted by their first positions. See [ChangeReader#scan].
  static void scan(
      NavigableMap<Position, ChangeChunk> chunks, Position from, Predicate<LoggedChange> visitor) {
    Position start = chunks.floorKey(from);
    for (ChangeChunk chunk : chunks.tailMap(start == null ? from : start, true).values()) {
      if (!chunk.scan(from, visitor)) {
        return;
      }
    }
  }

  private boolean scan(Position from, Predicate<LoggedChange> visitor) {
    byte[] array = bytes;
    if (array.length > 0) {
      for (int i = countBefore(array, from); i < count; i++) {
        if (!visitor.test(get(array, i))) {
          return false;
        }
      }
    }
    return true;
  }

  private int countBefore(byte[] array, Position position) {
    int low = 0;
    int high = get(array, 0).isBefore(position) ? count : 0;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (get(array, middle).isBefore(position)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private static LoggedChange get(byte[] array, int i) {
    return new LoggedChange(
        array, (int) BigEndian.INT.get(array, array.length - (i + 1) * Integer.BYTES));
  }
}
