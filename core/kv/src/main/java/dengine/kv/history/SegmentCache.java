package dengine.kv.history;

import dengine.engine.spi.SnapshotPart;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Caches the closed segments of one [MemoryChangeLog], so that a snapshot reads only new changes.
/// A restore replaces the log, and this cache with it.
///
/// Thread-safe: snapshots add segments while the thread that applies entries drops them.
final class SegmentCache {

  /// Consecutive records that are one part of a snapshot.
  ///
  /// @param first the position of the first record
  /// @param next the position of the record after the last one; null if the segment is still open
  /// @param preferredBytes the size that determined its boundaries
  /// @param checksum the CRC32C of the records without their tags
  /// @param shift the [Crc32cMath#shift] of the bytes that `checksum` covers
  record Segment(
      Position first,
      @Nullable Position next,
      int preferredBytes,
      SnapshotPart part,
      int checksum,
      int shift) {}

  private final NavigableMap<Position, Segment> closed = new ConcurrentSkipListMap<>();
  private final AtomicLong storedRevision = new AtomicLong(-1);

  /// The segment that starts at a position, if it was already closed at a revision.
  @Nullable Segment find(Position first, int preferredBytes, long revision) {
    Segment found = closed.get(first);
    Position next = found == null || found.preferredBytes != preferredBytes ? null : found.next;
    return next != null && next.revision() <= revision ? found : null;
  }

  /// Caches a segment, unless it is open.
  void add(Segment segment) {
    if (segment.next != null) {
      closed.put(segment.first, segment);
    }
  }

  void dropBefore(Position position) {
    while (closed.lowerKey(position) != null) {
      closed.pollFirstEntry();
    }
  }

  /// The newest revision whose changes may be in a stored snapshot; -1 if there is none.
  long storedRevision() {
    return storedRevision.get();
  }

  void markStored(long revision) {
    storedRevision.accumulateAndGet(revision, Math::max);
  }
}
