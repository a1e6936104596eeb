package dengine.kv.memory;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;

/// The indirection table between indexes and records: each key has a slot, which holds the address
/// of its newest record. A key keeps its slot for as long as it exists, so the indexes need no
/// change when the key gets a new value, or when compaction moves its record.
///
/// Any thread may [#get]; everything else is for the writer thread.
final class SlotTable {

  private static final int CHUNK_BITS = 12;
  private static final int CHUNK = 1 << CHUNK_BITS;
  private static final VarHandle ELEMENT = MethodHandles.arrayElementVarHandle(long[].class);

  private volatile long[][] chunks = new long[0][];
  private int used;
  private int[] free = new int[16];
  private int freeCount;

  /// The address in a slot, [Slabs#NONE] if the slot is free.
  long get(int slot) {
    return (long) ELEMENT.getAcquire(chunks[slot >>> CHUNK_BITS], slot & (CHUNK - 1));
  }

  /// Stores the address of a complete record: a thread that reads the address sees all of it.
  void set(int slot, long address) {
    ELEMENT.setRelease(chunks[slot >>> CHUNK_BITS], slot & (CHUNK - 1), address);
  }

  int allocate() {
    if (freeCount > 0) {
      return free[--freeCount];
    }
    int slot = used++;
    if (slot < 0) {
      throw new IllegalStateException("more than " + Integer.MAX_VALUE + " keys");
    }
    if (slot >>> CHUNK_BITS == chunks.length) {
      long[][] more = Arrays.copyOf(chunks, chunks.length + 1);
      more[chunks.length] = new long[CHUNK];
      chunks = more;
    }
    return slot;
  }

  void free(int slot) {
    set(slot, Slabs.NONE);
    if (freeCount == free.length) {
      free = Arrays.copyOf(free, freeCount * 2);
    }
    free[freeCount++] = slot;
  }

  /// Bytes of memory that the table takes.
  long bytes() {
    return (long) chunks.length * (CHUNK * Long.BYTES + 16 + 4) + 4L * free.length;
  }
}
