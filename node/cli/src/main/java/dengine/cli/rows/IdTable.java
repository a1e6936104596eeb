package dengine.cli.rows;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;

/// Maps the server's 16-byte hashes to row numbers, with linear probing in a temporary file. Not
/// thread-safe.
final class IdTable {
  static final long ABSENT = -1;

  /// A slot has the halves of the id, and the row number plus one.
  private static final int WIDTH = 3;

  private final Scratch scratch;
  private Scratch.Longs slots;
  private long capacity;
  private long size;

  IdTable(Scratch scratch, long expectedSize) {
    this.scratch = scratch;
    slots = scratch.longs();
    capacity = expectedSize * 3 / 2 + 4;
  }

  long get(ByteString id) {
    ByteBuffer halves = ByteBuffer.wrap(id.toByteArray());
    return slots.get(find(halves.getLong(), halves.getLong()) + 2) - 1;
  }

  /// Returns the row that already has the id, or [#ABSENT].
  long putIfAbsent(ByteString id, long row) {
    ByteBuffer halves = ByteBuffer.wrap(id.toByteArray());
    long earlier = insert(halves.getLong(), halves.getLong(), row);
    if (earlier == ABSENT && ++size > capacity * 3 / 4) {
      grow();
    }
    return earlier;
  }

  private long insert(long high, long low, long row) {
    long at = find(high, low);
    long earlier = slots.get(at + 2) - 1;
    if (earlier == ABSENT) {
      slots.set(at, high);
      slots.set(at + 1, low);
      slots.set(at + 2, row + 1);
    }
    return earlier;
  }

  private long find(long high, long low) {
    long at = Math.floorMod(high ^ low, capacity) * WIDTH;
    while (slots.get(at + 2) != 0 && (slots.get(at) != high || slots.get(at + 1) != low)) {
      at = (at + WIDTH) % (capacity * WIDTH);
    }
    return at;
  }

  private void grow() {
    Scratch.Longs old = slots;
    slots = scratch.longs();
    capacity *= 2;
    for (long at = 0; at < old.size(); at += WIDTH) {
      if (old.get(at + 2) != 0) {
        var _ = insert(old.get(at), old.get(at + 1), old.get(at + 2) - 1);
      }
    }
    old.close();
  }
}
