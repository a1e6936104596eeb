package dengine.kv.memory;

import dengine.kv.heap.HeapRegions;
import dengine.kv.heap.RegionArrays;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.ArrayDeque;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Allocates records in large arrays, called slabs, instead of an object per value. A garbage
/// collector that has to trace a million values has long pauses. Records are appended to the open
/// slab, as in a log; [SlabCompactor] reclaims the space of dead ones.
///
/// An **address** names a record: the slab's generation, its index in the directory, and the
/// record's offset in units of 8 bytes. The address of a freed slab resolves to null, also when
/// another slab has taken its index, because generations differ. The JVM frees the array when the
/// last reader drops its reference, so readers need no protection against reuse of memory.
///
/// [#at] is for any thread, everything else for the writer thread.
public final class Slabs {

  /// The address of no record.
  static final long NONE = 0;

  /// A little less than 1 MiB: with its object header such an array fills one G1 region of 1 MiB
  /// instead of spilling over into a second one.
  static final int SLAB_BYTES = (1 << 20) - 64;

  /// A larger record gets a slab of its own, so that no slab wastes more than a quarter of its
  /// space.
  public static final int LARGE_RECORD_BYTES = 1 << 18;

  /// The maximum number of slabs that [#reclaim] frees in one call, besides twice as many as were
  /// emptied since the last one: after a long view a great many may be waiting.
  static final int MAX_FREED = 256;

  private static final int OFFSET_BITS = 20;
  private static final int INDEX_BITS = 22;
  private static final int GENERATION_BITS = 64 - OFFSET_BITS - INDEX_BITS;
  private static final int OFFSET_MASK = (1 << OFFSET_BITS) - 1;
  private static final int INDEX_MASK = (1 << INDEX_BITS) - 1;
  private static final int UNIT_SHIFT = 3;

  private static final VarHandle ELEMENT = MethodHandles.arrayElementVarHandle(Slab[].class);

  private volatile @Nullable Slab[] directory = new Slab[16];
  private int[] freeIndexes = new int[16];
  private int freeCount;
  private int indexesUsed;
  private long generation;

  private Slab open;
  private final ArrayDeque<Slab> emptied = new ArrayDeque<>();
  private final ArrayDeque<Retired> retired = new ArrayDeque<>();
  private long liveBytes;
  private long retiredBytes;
  private long allBytes;
  private long heapBytes;

  /// An array of records, one behind the other, with the writer's bookkeeping. Readers use only
  /// [#bytes] and [#tag]. The bytes of a record never change, and stay valid for as long as a
  /// reader holds the slab, whatever the writer does.
  static final class Slab {

    final byte[] bytes;

    /// Generation and directory index: differs from that of every other slab.
    final long tag;

    /// Bytes taken so far.
    int end;

    /// Bytes of records that are the newest version of their key.
    int live;

    /// Whether no further record will be written here.
    boolean sealed;

    private Slab(byte[] bytes, long tag) {
      this.bytes = bytes;
      this.tag = tag;
    }

    private boolean hasSpace(int size) {
      return bytes.length - end >= size;
    }

    /// Reserves space for a record.
    ///
    /// @return its offset
    int take(int size) {
      int at = end;
      end += size;
      live += size;
      return at;
    }
  }

  /// A slab without live records. No reader needs it that works at revision `since` or a later one.
  private record Retired(Slab slab, long since) {}

  private final long regionBytes = HeapRegions.regionBytes();

  /// Allocates the slabs while a snapshot loads, and is null otherwise.
  private @Nullable RegionArrays loading;

  Slabs() {
    // Has no free space: the first record opens a real one.
    open = new Slab(new byte[0], 0);
  }

  /// The slab that an address points into, or null if it was freed. Any thread.
  @Nullable Slab at(long address) {
    long tag = address >>> OFFSET_BITS;
    Slab slab = (Slab) ELEMENT.getAcquire(directory, (int) tag & INDEX_MASK);
    return slab != null && slab.tag == tag ? slab : null;
  }

  /// The offset in its slab that an address points to.
  static int offset(long address) {
    return ((int) address & OFFSET_MASK) << UNIT_SHIFT;
  }

  static long address(Slab slab, int offset) {
    return (slab.tag << OFFSET_BITS) | (offset >>> UNIT_SHIFT);
  }

  /// The slab to write a record of this size to; the caller must [Slab#take] the space.
  Slab withSpace(int size) {
    liveBytes += size;
    if (size > LARGE_RECORD_BYTES) {
      Slab own = add(new byte[size]);
      own.sealed = true;
      return own;
    }
    if (!open.hasSpace(size)) {
      seal(open);
      open = add(loading == null ? new byte[SLAB_BYTES] : loading.allocate(SLAB_BYTES, allBytes));
    }
    return open;
  }

  /// Sets whether a snapshot is loading. Its records are all live, so they go into slabs that the
  /// garbage collector does not copy. Later slabs often die young, and are then never copied.
  void setLoading(boolean isLoading) {
    loading = isLoading ? new RegionArrays(regionBytes) : null;
  }

  /// Notes that a record is no longer the newest version of its key.
  void superseded(Slab slab, int size) {
    liveBytes -= size;
    slab.live -= size;
    if (slab.live == 0 && slab.sealed) {
      emptied.add(slab);
    }
  }

  /// Retires the slabs that have no live records any more, and frees earlier retired ones that no
  /// reader needs.
  ///
  /// @param published newest revision of readers: they need no superseded record from there on
  /// @param oldestRead oldest revision that a reader works at
  void reclaim(long published, long oldestRead) {
    int remaining = MAX_FREED + 2 * emptied.size();
    for (Slab slab = emptied.poll(); slab != null; slab = emptied.poll()) {
      retired.add(new Retired(slab, published));
      retiredBytes += slab.bytes.length;
    }
    while (remaining-- > 0 && !retired.isEmpty() && retired.peek().since() <= oldestRead) {
      free(retired.remove().slab());
    }
  }

  /// Whether [#reclaim] has anything to do.
  boolean hasDead() {
    return !emptied.isEmpty() || !retired.isEmpty();
  }

  /// The sealed slab with the smallest share of live bytes, or null.
  @Nullable Slab emptiest() {
    @Nullable Slab[] slabs = directory;
    Slab best = null;
    for (int i = 0; i < indexesUsed; i++) {
      Slab slab = slabs[i];
      if (slab != null
          && slab.sealed
          && slab.live > 0
          && (best == null
              || (long) slab.live * best.bytes.length < (long) best.live * slab.bytes.length)) {
        best = slab;
      }
    }
    return best;
  }

  /// Bytes of records that are the newest version of their key.
  long liveBytes() {
    return liveBytes;
  }

  /// Bytes of all slabs that readers can reach.
  long allBytes() {
    return allBytes;
  }

  /// What the slabs that readers can reach take of the heap.
  long heapBytes() {
    return heapBytes;
  }

  /// Bytes of slabs that only readers of older revisions may still need.
  long retiredBytes() {
    return retiredBytes;
  }

  /// Bytes that compaction could win back: neither live, nor free, nor retired already.
  long deadBytes() {
    return allBytes - retiredBytes - liveBytes - (open.bytes.length - open.end);
  }

  private void seal(Slab slab) {
    slab.sealed = true;
    if (slab.live == 0 && slab.bytes.length > 0) {
      emptied.add(slab);
    }
  }

  private Slab add(byte[] bytes) {
    int index = freeCount > 0 ? freeIndexes[--freeCount] : indexesUsed++;
    if (index > INDEX_MASK) {
      throw new IllegalStateException("more than " + (INDEX_MASK + 1L) + " slabs");
    }
    // Wraps around after 4 million slabs; no reader sleeps that long between two loads. Never 0, so
    // that no address is NONE.
    generation = generation % ((1 << GENERATION_BITS) - 1) + 1;
    Slab slab = new Slab(bytes, (generation << INDEX_BITS) | index);
    @Nullable Slab[] slabs = directory;
    if (index >= slabs.length) {
      slabs = Arrays.copyOf(slabs, slabs.length * 2);
      directory = slabs;
    }
    ELEMENT.setRelease(slabs, index, slab);
    allBytes += bytes.length;
    heapBytes += HeapRegions.bytesOf(bytes.length, regionBytes);
    return slab;
  }

  private void free(Slab slab) {
    int index = (int) slab.tag & INDEX_MASK;
    ELEMENT.setRelease(directory, index, null);
    allBytes -= slab.bytes.length;
    heapBytes -= HeapRegions.bytesOf(slab.bytes.length, regionBytes);
    retiredBytes -= slab.bytes.length;
    if (freeCount == freeIndexes.length) {
      freeIndexes = Arrays.copyOf(freeIndexes, freeCount * 2);
    }
    freeIndexes[freeCount++] = index;
  }
}
