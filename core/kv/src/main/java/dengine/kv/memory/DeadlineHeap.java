package dengine.kv.memory;

import java.util.Arrays;

/// The deadlines of keys with a time to live: a 4-ary heap, the earliest deadline first. Of equal
/// deadlines the one written first comes first, so all replicas expire keys in the same order.
///
/// Each key is there once. Writing the key again moves its entry, so no stale entries pile up, and
/// no write has to wait for a cleanup.
///
/// With four children per node the heap is half as deep as with two, and the children that are
/// compared lie together. Memory: 20 bytes per key with a deadline, and 4 per slot up to the
/// highest that ever had one, each at most doubled by growing. Confined to the writer thread.
final class DeadlineHeap {

  private static final int CHILDREN = 4;
  private static final int SMALLEST = 16;

  private long[] deadlines = new long[SMALLEST];
  private long[] mods = new long[SMALLEST];
  private int[] slots = new int[SMALLEST];
  private int size;

  /// The place of each slot in the heap, plus one; 0 if it is not there.
  private int[] places = new int[SMALLEST];

  /// The earliest deadline, [Long#MAX_VALUE] if there is none.
  long earliest() {
    return size == 0 ? Long.MAX_VALUE : deadlines[0];
  }

  /// The slot of the key with the earliest deadline.
  int earliestSlot() {
    return slots[0];
  }

  /// Sets or moves the deadline of the key in a slot.
  ///
  /// @param mod revision of the write that set it: no other key has the same
  void set(int slot, long deadline, long mod) {
    if (slot >= places.length) {
      places = Arrays.copyOf(places, Math.max(slot + 1, 2 * places.length));
    }
    int place = places[slot];
    if (place == 0) {
      if (size == slots.length) {
        resize(2 * size);
      }
      up(size++, deadline, mod, slot);
    } else {
      replace(place - 1, deadline, mod, slot);
    }
  }

  /// Removes the deadline of the key in a slot, which must have one.
  void remove(int slot) {
    int at = places[slot] - 1;
    places[slot] = 0;
    size--;
    if (at < size) {
      replace(at, deadlines[size], mods[size], slots[size]);
    }
    if (size < slots.length / 4 && slots.length > SMALLEST) {
      resize(slots.length / 2);
    }
  }

  /// Bytes of memory that the heap takes.
  long bytes() {
    return 20L * slots.length + 4L * places.length;
  }

  private void resize(int length) {
    deadlines = Arrays.copyOf(deadlines, length);
    mods = Arrays.copyOf(mods, length);
    slots = Arrays.copyOf(slots, length);
  }

  /// Puts an entry into the place of another one, and restores the order of the heap.
  private void replace(int at, long deadline, long mod, int slot) {
    if (at > 0 && isBefore(deadline, mod, (at - 1) / CHILDREN)) {
      up(at, deadline, mod, slot);
    } else {
      down(at, deadline, mod, slot);
    }
  }

  private void up(int from, long deadline, long mod, int slot) {
    int at = from;
    while (at > 0) {
      int parent = (at - 1) / CHILDREN;
      if (!isBefore(deadline, mod, parent)) {
        break;
      }
      store(at, deadlines[parent], mods[parent], slots[parent]);
      at = parent;
    }
    store(at, deadline, mod, slot);
  }

  private void down(int from, long deadline, long mod, int slot) {
    int at = from;
    for (int child = firstChild(at); child < size; child = firstChild(at)) {
      int end = Math.min(child + CHILDREN, size);
      int least = child;
      for (int other = child + 1; other < end; other++) {
        if (isBefore(deadlines[other], mods[other], least)) {
          least = other;
        }
      }
      if (isBefore(deadline, mod, least)) {
        break;
      }
      store(at, deadlines[least], mods[least], slots[least]);
      at = least;
    }
    store(at, deadline, mod, slot);
  }

  private boolean isBefore(long deadline, long mod, int other) {
    return deadline == deadlines[other] ? mod < mods[other] : deadline < deadlines[other];
  }

  /// The first child, or the end if there is none.
  private int firstChild(int at) {
    long child = (long) CHILDREN * at + 1;
    return child > size ? size : (int) child;
  }

  private void store(int at, long deadline, long mod, int slot) {
    deadlines[at] = deadline;
    mods[at] = mod;
    slots[at] = slot;
    places[slot] = at + 1;
  }
}
