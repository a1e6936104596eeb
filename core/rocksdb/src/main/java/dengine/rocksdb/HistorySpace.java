package dengine.rocksdb;

/// Decides whether the history may grow. Deletes are accepted on a full node, and each copies its
/// value into the history, so they could fill the disk and stop the node. Losing the history is the
/// lesser harm. Belongs to the writer thread.
final class HistorySpace {

  private static final long CHECK_BYTES = 1 << 20;

  private long uncheckedBytes;

  /// The bytes that were added since the disk became nearly full.
  private long addedBytes;

  /// Counts a change, and returns whether the disk has space for it.
  boolean admits(int bytes, DiskSpace disk) {
    uncheckedBytes += bytes;
    if (uncheckedBytes < CHECK_BYTES) {
      return true;
    }
    addedBytes = disk.isCritical() ? addedBytes + uncheckedBytes : 0;
    // A few small changes must not cost the history. Once the limit is reached, every change is
    // checked until the disk has space again.
    boolean admitted = addedBytes <= disk.free() / 8;
    uncheckedBytes = admitted ? 0 : CHECK_BYTES;
    return admitted;
  }
}
