package dengine.kv.history;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.kv.heap.HeapRegions;
import dengine.kv.heap.RegionArrays;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A [ChangeLog] on the heap. Records are packed into arrays, so a long history is only a few
/// objects for the garbage collector.
public final class MemoryChangeLog implements ChangeLog {

  private static final int MIN_CHUNK_BYTES = 1 << 10;

  /// Chunks double up to this size. Those of a long history then fill heap regions.
  private static final int MAX_CHUNK_BYTES = 256 << 10;

  /// A larger record that does not fit gets a chunk of its own, so that little space is wasted.
  private static final int MAX_PACKED_BYTES = MAX_CHUNK_BYTES / 8;

  /// By the position of their first record.
  private final NavigableMap<Position, ChangeChunk> chunks = new ConcurrentSkipListMap<>();

  private final GenerationalIndex index = new GenerationalIndex();
  private final RegionArrays arrays = new RegionArrays(HeapRegions.regionBytes());
  private final SegmentCache segments = new SegmentCache();
  private ChangeChunk last = new ChangeChunk(new byte[0]);

  /// The capacity of all chunks.
  private long heldBytes;

  /// The capacity of the chunks since the last record that got its own. Such a record leaves the
  /// rest of the previous chunk unused, so chunks must stay small where that is frequent.
  private long packedBytes;

  public MemoryChangeLog() {}

  @Override
  public LoggedChange reserve(int size) {
    if (!last.hasSpaceFor(size)) {
      last = new ChangeChunk(allocate(size));
      heldBytes += last.capacity();
      packedBytes += size > MAX_PACKED_BYTES ? 0 : last.capacity();
    }
    return last.next();
  }

  private byte[] allocate(int size) {
    int exact = size + Integer.BYTES;
    if (size > MAX_PACKED_BYTES) {
      packedBytes = 0;
      arrays.trim(0);
      return new byte[exact];
    }
    long grown = last.count() > 1 ? 2L * last.capacity() : 2L * size;
    return grown > MAX_CHUNK_BYTES
        ? arrays.allocate(MAX_CHUNK_BYTES, Math.min(heldBytes, packedBytes))
        : new byte[Math.max(exact, Math.max(MIN_CHUNK_BYTES, (int) grown))];
  }

  @Override
  public void append(LoggedChange change) {
    last.add(change.size());
    if (last.count() == 1) {
      chunks.put(change.position(), last);
    }
  }

  @Override
  public void dropBefore(Position position) {
    segments.dropBefore(position);
    index.dropThrough(position.revision());
    var first = chunks.firstEntry();
    while (first != null && first.getValue().isBefore(position)) {
      chunks.remove(first.getKey());
      heldBytes -= first.getValue().capacity();
      first.getValue().release();
      first = chunks.firstEntry();
    }
    if (first == null) {
      last = new ChangeChunk(new byte[0]);
    }
    arrays.trim(heldBytes);
  }

  @Override
  public void scan(Position from, Predicate<LoggedChange> visitor) {
    ChangeChunk.scan(chunks, from, visitor);
  }

  /// A reader that keeps the current records, even if they are dropped later. For the thread that
  /// applies entries.
  public ChangeReader pin() {
    NavigableMap<Position, ChangeChunk> pinned = pinChunks();
    return (from, visitor) -> ChangeChunk.scan(pinned, from, visitor);
  }

  /// Like [#pin()], for a snapshot that may consist of parts.
  ///
  /// @param revision of the store
  public PinnedHistory pin(HistoryHeader header, long revision) {
    return new PinnedHistory(header, revision, pinChunks(), segments);
  }

  private NavigableMap<Position, ChangeChunk> pinChunks() {
    NavigableMap<Position, ChangeChunk> pinned = new TreeMap<>(chunks);
    pinned.replaceAll((unused, chunk) -> chunk.pin());
    return pinned;
  }

  /// Notes that the records up to a revision came from a snapshot, whose parts may be on disk.
  public void markRestored(long revision) {
    segments.markStored(revision);
  }

  @Override
  public void addToIndex(IndexEntry entry) {
    index.add(entry);
  }

  /// Does nothing, because [#dropBefore] removes index entries.
  @Override
  public void removeFromIndex(IndexEntry entry) {}

  @Override
  public void scanIndex(IndexEntry from, @Nullable Bytes end, Predicate<IndexEntry> visitor) {
    index.scan(from, end, visitor);
  }

  @Override
  public @Nullable Bytes lastIndexedKey(KeyRange keys) {
    Bytes last = index.lastKeyBefore(keys.to().orElse(null));
    return last != null && keys.contains(last) ? last : null;
  }
}
