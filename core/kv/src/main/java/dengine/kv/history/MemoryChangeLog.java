package dengine.kv.history;

import dengine.api.Bytes;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A [ChangeLog] on the heap. Records are packed into arrays, so a long history is only a few
/// objects for the garbage collector.
public final class MemoryChangeLog implements ChangeLog {

  private static final int MIN_CHUNK_BYTES = 1 << 10;
  private static final int MAX_CHUNK_BYTES = 256 << 10;

  /// A larger record gets a chunk of its own, so that the previous one wastes little space.
  private static final int MAX_PACKED_BYTES = MAX_CHUNK_BYTES / 8;

  /// By the position of their first record.
  private final NavigableMap<Position, ChangeChunk> chunks = new ConcurrentSkipListMap<>();

  private final NavigableSet<IndexEntry> index = new ConcurrentSkipListSet<>();
  private final SegmentCache segments = new SegmentCache();
  private ChangeChunk last = new ChangeChunk(0);

  public MemoryChangeLog() {}

  @Override
  public LoggedChange reserve(int size) {
    if (!last.hasSpaceFor(size)) {
      long grown = last.count() > 1 ? 2L * last.capacity() : 2L * size;
      int packed = Math.clamp(grown, MIN_CHUNK_BYTES, MAX_CHUNK_BYTES);
      int exact = size + Integer.BYTES;
      last = new ChangeChunk(size > MAX_PACKED_BYTES ? exact : Math.max(exact, packed));
    }
    return last.next();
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
    for (var first = chunks.firstEntry(); first != null; first = chunks.firstEntry()) {
      ChangeChunk chunk = first.getValue();
      if (!chunk.isBefore(position)) {
        return;
      }
      chunks.remove(first.getKey());
      chunk.release();
    }
    last = new ChangeChunk(0);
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

  @Override
  public void removeFromIndex(IndexEntry entry) {
    index.remove(entry);
  }

  @Override
  public void scanIndex(IndexEntry from, @Nullable Bytes end, Predicate<IndexEntry> visitor) {
    for (IndexEntry entry : index.tailSet(from, true)) {
      if ((end != null && entry.key().compareTo(end) >= 0) || !visitor.test(entry)) {
        return;
      }
    }
  }
}
