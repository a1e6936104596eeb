package dengine.kv.history;

import dengine.api.Bytes;
import dengine.kv.history.IndexGeneration.Cursor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The index of a [MemoryChangeLog]. New entries go into the newest generation, and a compaction
/// drops whole generations, so no entry is ever removed on its own. A scan merges the generations.
///
/// The thread that applies entries writes it. Any thread may read.
final class GenerationalIndex {

  /// A new generation may grow to half the size of the others, within these bounds. That keeps
  /// both the number of generations and the share of obsolete entries small.
  private static final int MIN_GENERATION_BYTES = 256 << 10;

  private static final int MAX_GENERATION_BYTES = 32 << 20;

  /// The oldest first. Replaced on every change.
  private volatile List<IndexGeneration> generations = List.of();

  private @Nullable IndexGeneration open;

  /// Affects only the heights of nodes. If clients could predict them, they could choose keys that
  /// make searches slow.
  private long random = System.identityHashCode(this);

  /// Adds an entry whose change follows those of all other entries.
  void add(IndexEntry entry) {
    int[] encoded = IndexGeneration.encode(entry);
    IndexGeneration target = open;
    if (target == null || !target.hasSpaceFor(encoded)) {
      target = startGeneration(entry.position().revision());
    }
    random = random * 6364136223846793005L + 1442695040888963407L;
    target.add(encoded, random);
  }

  private IndexGeneration startGeneration(long revision) {
    List<IndexGeneration> older = generations;
    long bytes = older.stream().mapToLong(IndexGeneration::bytes).sum();
    IndexGeneration started =
        new IndexGeneration(
            revision, Math.clamp(bytes / 2, MIN_GENERATION_BYTES, MAX_GENERATION_BYTES));
    generations = Stream.concat(older.stream(), Stream.of(started)).toList();
    open = started;
    return started;
  }

  /// Drops the generations that have no entry after a revision.
  void dropThrough(long revision) {
    if (open != null && open.oldestRevision() <= revision) {
      // Otherwise, new entries would keep the obsolete ones in memory.
      open = null;
    }
    List<IndexGeneration> all = generations;
    if (!all.isEmpty() && all.getFirst().newestRevision() <= revision) {
      generations = all.stream().filter(one -> one.newestRevision() > revision).toList();
    }
  }

  /// See [ChangeLog#scanIndex]. Skips the generations that end before the revision of `from`.
  void scan(IndexEntry from, @Nullable Bytes end, Predicate<IndexEntry> visitor) {
    int[] encoded = IndexGeneration.encode(from);
    List<Cursor> cursors = new ArrayList<>();
    for (IndexGeneration generation : generations) {
      if (generation.newestRevision() >= from.position().revision()) {
        cursors.add(generation.seek(encoded));
      }
    }
    for (Cursor next = lowest(cursors); next != null; next = lowest(cursors)) {
      IndexEntry entry = next.entry();
      if ((end != null && entry.key().compareTo(end) >= 0) || !visitor.test(entry)) {
        return;
      }
      next.advance();
    }
  }

  /// The last key below a bound, or the last of all without one; null if there is none.
  @Nullable Bytes lastKeyBefore(@Nullable Bytes end) {
    int[] bound =
        end == null ? null : IndexGeneration.encode(new IndexEntry(end, Position.startOf(0)));
    Cursor highest = null;
    for (IndexGeneration generation : generations) {
      Cursor last = generation.seekBefore(bound);
      if (last.hasEntry() && (highest == null || highest.isBefore(last))) {
        highest = last;
      }
    }
    return highest == null ? null : highest.entry().key();
  }

  private static @Nullable Cursor lowest(List<Cursor> cursors) {
    Cursor lowest = null;
    for (Cursor cursor : cursors) {
      if (cursor.hasEntry() && (lowest == null || cursor.isBefore(lowest))) {
        lowest = cursor;
      }
    }
    return lowest;
  }
}
