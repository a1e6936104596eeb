package dengine.kv.heap;

import java.util.ArrayDeque;

/// Allocates arrays for data that will live long. G1 copies an ordinary array twice before it
/// reaches the old generation, but it never copies one that fills a region.
///
/// Allocating such a humongous array may start a collection and a marking cycle. They are therefore
/// allocated in bursts, which start only one.
///
/// Used by one thread.
public final class RegionArrays {

  /// Leaves space for the array's object header.
  private static final int HEADER_BYTES = 64;

  /// Larger regions would waste too much memory.
  private static final long MAX_REGION_BYTES = 4 << 20;

  /// A burst allocates at most one byte for this many that the owner already holds.
  private static final int HELD_PER_ALLOCATED = 8;

  /// Limits the time for which a burst blocks the owner's thread.
  private static final long MAX_BURST_BYTES = 32 << 20;

  private final long regionBytes;
  private final ArrayDeque<byte[]> spare = new ArrayDeque<>();

  /// @param regionBytes see [HeapRegions#regionBytes]
  public RegionArrays(long regionBytes) {
    this.regionBytes = regionBytes <= MAX_REGION_BYTES ? regionBytes : 0;
  }

  /// Returns an array of zeros that fills a region. If the owner holds too little to justify that,
  /// or the heap has no suitable regions, the array has the usual length.
  ///
  /// @param usualLength less than 1 MiB, the size of the smallest region
  /// @param heldBytes the size of the owner's other arrays
  public byte[] allocate(int usualLength, long heldBytes) {
    if (spare.isEmpty()) {
      for (int i = burstLength(heldBytes); i > 0; i--) {
        spare.add(new byte[(int) regionBytes - HEADER_BYTES]);
      }
    }
    return spare.isEmpty() ? new byte[usualLength] : spare.remove();
  }

  /// Frees the spare arrays that an owner of this size would not have allocated.
  public void trim(long heldBytes) {
    while (spare.size() > burstLength(heldBytes)) {
      spare.remove();
    }
  }

  private int burstLength(long heldBytes) {
    long bytes = Math.min(MAX_BURST_BYTES, heldBytes / HELD_PER_ALLOCATED);
    return regionBytes == 0 ? 0 : (int) (bytes / regionBytes);
  }
}
