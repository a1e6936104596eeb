package dengine.raft;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// The log as the core sees it: the term of every index, and the most recent entries in memory (the
/// *tail*). The host reads older entries from the disk ([Effect.ReadEntries]).
///
/// The tail always contains the entries that are not durable yet. Durable entries stay in it up to
/// `maxTailBytes`, for followers that are a little behind; those that the state machine has not
/// received yet may take another `maxUnappliedBytes`.
final class RaftLog {

  private final TermIndex termIndex;
  private final long maxTailBytes;
  private final long maxUnappliedBytes;
  private Entry[] ring = new Entry[1024];
  private long first;
  private long tailBytes;
  private long evictedUnapplied;
  private long lastTime;

  RaftLog(RecoveredLog recovered, long maxTailBytes, long maxUnappliedBytes) {
    this.termIndex = new TermIndex(recovered);
    this.maxTailBytes = maxTailBytes;
    this.maxUnappliedBytes = maxUnappliedBytes;
    this.first = recovered.lastIndex() + 1;
    this.lastTime = recovered.lastTime();
  }

  Position last() {
    return termIndex.last();
  }

  long lastIndex() {
    return termIndex.lastIndex();
  }

  /// Cluster time of the last entry, or of the snapshot after which the log begins. It goes back
  /// only when the log is truncated: the time of the dropped entries then counts for no other node.
  long lastTime() {
    return lastTime;
  }

  long termAt(long index) {
    return termIndex.at(index);
  }

  /// See [TermIndex#firstIndexOfTerm].
  long firstIndexOfTerm(long term) {
    return termIndex.firstIndexOfTerm(term);
  }

  boolean holds(Position position) {
    return termIndex.at(position.index()) == position.term();
  }

  /// See [TermIndex#findConflictByTerm].
  Position findConflictByTerm(long index, long term) {
    return termIndex.findConflictByTerm(index, term);
  }

  /// §5.4.1: whether a log that ends at `other` is at least as up-to-date as this one.
  boolean isUpToDate(Position other) {
    return other.compareTo(last()) >= 0;
  }

  void append(List<Entry> entries) {
    for (Entry entry : entries) {
      termIndex.append(entry.index(), entry.term());
      ensureCapacity();
      ring[slot(entry.index())] = entry;
      tailBytes += entry.size();
      lastTime = entry.time();
    }
  }

  /// Drops the entries from `index` on.
  ///
  /// @return bytes of the dropped entries that were in memory
  long truncateFrom(long index) {
    long dropped = 0;
    for (long i = Math.max(index, first); i <= lastIndex(); i++) {
      dropped += ring[slot(i)].size();
      ring[slot(i)] = null;
    }
    tailBytes -= dropped;
    termIndex.truncateFrom(index);
    first = Math.min(first, index);
    evictedUnapplied = Math.min(evictedUnapplied, index - 1);
    return dropped;
  }

  /// The position just before the first entry of the log, on disk or in memory.
  Position base() {
    return termIndex.base();
  }

  /// Drops the entries up to `index`, which are applied and covered by a snapshot.
  void compactTo(long index) {
    while (first <= index && first <= lastIndex()) {
      evictFirst();
    }
    first = Math.max(first, index + 1);
    termIndex.compactTo(index);
  }

  /// Drops all entries: the log continues after a snapshot (rule C1).
  ///
  /// @param handedOut index of the last entry that the state machine was given
  /// @return bytes of the dropped entries that were in memory and not handed out
  long reset(SnapshotPoint point, long handedOut) {
    long dropped = 0;
    for (long i = Math.max(first, handedOut + 1); i <= lastIndex(); i++) {
      dropped += ring[slot(i)].size();
    }
    Arrays.fill(ring, null);
    termIndex.reset(point.position());
    first = point.position().index() + 1;
    tailBytes = 0;
    evictedUnapplied = 0;
    lastTime = point.time();
    return dropped;
  }

  /// Entries from `from` up to at most `upTo`, at most `maxBytes` but at least one; empty if `from`
  /// is no longer in memory.
  Optional<List<Entry>> slice(long from, long upTo, long maxBytes) {
    if (from < first) {
      return Optional.empty();
    }
    long bytes = 0;
    List<Entry> slice = new ArrayList<>((int) Math.min(upTo - from + 1, 1024));
    for (long i = from; i <= upTo; i++) {
      Entry entry = ring[slot(i)];
      bytes += entry.size();
      if (bytes > maxBytes && !slice.isEmpty()) {
        break;
      }
      slice.add(entry);
    }
    return Optional.of(slice);
  }

  /// Checks that the disk returned the entries that were written from `from` on (rule L10). A read
  /// error taken for the end of the log, or for its contents, would corrupt the receiver of these
  /// entries.
  List<Entry> verified(long from, List<Entry> entries) {
    if (entries.isEmpty()) {
      throw new IllegalStateException(
          "the disk returned no entries from index " + from + "; the log ends at " + last());
    }
    long index = from;
    for (Entry entry : entries) {
      if (entry.index() != index || !holds(entry.position())) {
        throw new IllegalStateException(
            "the disk returned " + entry + ", but index " + index + " has term " + termAt(index));
      }
      index++;
    }
    return entries;
  }

  /// Bytes of the entries in memory.
  long tailBytes() {
    return tailBytes;
  }

  /// The first index still in memory.
  long firstInMemory() {
    return first;
  }

  /// Evicts entries from the front of the tail while it is over its budget. Only durable entries
  /// may go, since only they can be read back. Entries that the state machine has not received go
  /// last, since it will need them; but they do go, because a leader that does not know what is
  /// committed sends its whole log, however long.
  ///
  /// @return bytes of the evicted entries that the state machine has not received
  long evict(long durable, long handedOut) {
    shrinkTo(maxTailBytes, Math.min(durable, handedOut));
    long before = tailBytes;
    shrinkTo(maxTailBytes + maxUnappliedBytes, durable);
    if (tailBytes < before) {
      evictedUnapplied = first - 1;
    }
    return before - tailBytes;
  }

  /// Index of the last entry that was evicted before the state machine received it; 0 for none.
  long evictedUnapplied() {
    return evictedUnapplied;
  }

  private void shrinkTo(long budget, long upTo) {
    while (tailBytes > budget && first <= upTo && first <= lastIndex()) {
      evictFirst();
    }
  }

  private void evictFirst() {
    int slot = slot(first);
    tailBytes -= ring[slot].size();
    ring[slot] = null;
    first++;
  }

  private int slot(long index) {
    return (int) (index & (ring.length - 1));
  }

  private void ensureCapacity() {
    long count = lastIndex() - first + 1;
    if (count <= ring.length) {
      return;
    }
    Entry[] old = ring;
    ring = new Entry[Math.multiplyExact(old.length, 2)];
    for (long i = first; i < lastIndex(); i++) {
      ring[slot(i)] = old[(int) (i & (old.length - 1))];
    }
    Arrays.fill(old, null);
  }

  /// The term of every index, stored as the first index of each term: a log of a billion entries
  /// written under ten leaders takes ten places here. This is why the core needs no log to read
  /// from.
  static final class TermIndex {

    private Position base;
    private long[] starts = new long[8];
    private long[] terms = new long[8];
    private int size;
    private long last;

    TermIndex(RecoveredLog log) {
      base = log.base();
      last = log.lastIndex();
      for (RecoveredLog.TermRun run : log.runs()) {
        push(run.firstIndex(), run.term());
      }
    }

    /// The position just before the first entry.
    Position base() {
      return base;
    }

    /// The position of the last entry.
    Position last() {
      return new Position(last, size == 0 ? base.term() : terms[size - 1]);
    }

    long lastIndex() {
      return last;
    }

    /// The term at this index, or -1 where there is no entry (nor the base).
    long at(long index) {
      if (index < base.index() || index > last) {
        return -1;
      }
      return index == base.index() ? base.term() : terms[runOf(index)];
    }

    /// The first index of `term` if it is the last term of the log, otherwise 0. If the first
    /// entries of the term were compacted, the last compacted index.
    long firstIndexOfTerm(long term) {
      if (last().term() != term) {
        return 0;
      }
      boolean begunBefore = size == 0 || (size == 1 && base.term() == term);
      return begunBefore ? base.index() : starts[size - 1];
    }

    void append(long index, long term) {
      long lastTerm = size == 0 ? base.term() : terms[size - 1];
      Invariant.check(index == last + 1, "entry %d would follow entry %d", index, last);
      Invariant.check(term >= lastTerm, "an entry of term %d would follow term %d", term, lastTerm);
      if (size == 0 || terms[size - 1] != term) {
        push(index, term);
      }
      last = index;
    }

    void truncateFrom(long index) {
      checkContains(index);
      while (size > 0 && starts[size - 1] >= index) {
        size--;
      }
      last = index - 1;
    }

    /// Drops everything up to `index`, which becomes the base.
    void compactTo(long index) {
      checkContains(index);
      int run = runOf(index);
      base = new Position(index, terms[run]);
      boolean continues = run + 1 < size ? starts[run + 1] > index + 1 : last > index;
      int dropped = continues ? run : run + 1;
      size -= dropped;
      System.arraycopy(starts, dropped, starts, 0, size);
      System.arraycopy(terms, dropped, terms, 0, size);
      if (continues) {
        starts[0] = index + 1;
      }
    }

    /// Drops everything; the log continues right after this position.
    void reset(Position position) {
      base = position;
      last = position.index();
      size = 0;
    }

    /// The last position at or before `index` whose term is at most `term`, as in etcd-raft. A log
    /// that has `term` at `index` cannot agree with this one after that position, because terms
    /// only grow along a log. So a follower's response rules out whole terms at once, instead of
    /// one index per round trip.
    Position findConflictByTerm(long index, long term) {
      long candidate = Math.min(index, last);
      while (candidate > base.index()) {
        int run = runOf(candidate);
        if (terms[run] <= term) {
          return new Position(candidate, terms[run]);
        }
        candidate = starts[run] - 1;
      }
      return base;
    }

    /// Where each term begins, for tests.
    List<RecoveredLog.TermRun> runs() {
      return java.util.stream.IntStream.range(0, size)
          .mapToObj(i -> new RecoveredLog.TermRun(starts[i], terms[i]))
          .toList();
    }

    private void checkContains(long index) {
      Invariant.check(
          index > base.index(),
          "entry %d is not in the log, which starts after %d",
          index,
          base.index());
      Invariant.check(index <= last, "entry %d is not in the log, which ends at %d", index, last);
    }

    private int runOf(long index) {
      int found = Arrays.binarySearch(starts, 0, size, index);
      return found >= 0 ? found : -found - 2;
    }

    private void push(long start, long term) {
      if (size == starts.length) {
        starts = Arrays.copyOf(starts, size * 2);
        terms = Arrays.copyOf(terms, size * 2);
      }
      starts[size] = start;
      terms[size++] = term;
    }
  }
}
