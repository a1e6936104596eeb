package dengine.kv.query;

import dengine.api.Bytes;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.kv.Limits;
import dengine.kv.VersionHistory;
import dengine.kv.history.ChangeLog;
import dengine.kv.range.CountCache;
import dengine.kv.range.RangeCollector;
import dengine.kv.range.ReadBudget;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Runs a range query at the current revision or a past one.
public final class RangeRead {

  /// The [ReadBudget] does not cover counting back to a window's start, so that must be quick.
  private static final int MAX_FIRST_WINDOW = 2048;

  private final VersionHistory history;
  private final CurrentRecords records;

  /// The revision to read at.
  private final long revision;

  private RangeRead(VersionHistory history, CurrentRecords records, long revision) {
    this.history = history;
    this.records = records;
    this.revision = revision;
  }

  /// Runs the collector's query.
  public static RangeResult collect(
      RangeCollector collector, VersionHistory history, CurrentRecords records) {
    long at = collector.query().revision();
    if (at > records.revision()) {
      throw new InvalidRequestException(Limits.REVISION, at, "0 to " + records.revision());
    }
    RangeRead read = new RangeRead(history, records, at == 0 ? records.revision() : at);
    return collector.wantsLastKeys() ? read.lastPage(collector) : read.wholeRange(collector);
  }

  private RangeResult wholeRange(RangeCollector collector) {
    collector.useCounts(history.counts(), records.revision());
    pass(collector.query().keys(), collector);
    collector.cacheCount();
    return collector.result(records.revision());
  }

  /// The history can only be read in ascending order, so this reads windows of the range, starting
  /// at its end. The first window is usually enough. Each further one is twice as large, in case
  /// many keys have expired, are newer than the revision, or do not pass the filter.
  private RangeResult lastPage(RangeCollector collector) {
    RangeQuery query = collector.query();
    KeyRange unread = query.keys();
    long first = Math.min(query.limit() + 1L, MAX_FIRST_WINDOW);
    for (long size = first; !collector.hasMore(); size *= 2) {
      Bytes start = windowStart(unread, size);
      if (start == null) {
        pass(unread, collector);
        return collector.result(records.revision());
      }
      pass(new KeyRange(start, unread.to()), collector);
      unread = KeyRange.of(unread.from(), start);
    }
    RangeResult page = collector.result(records.revision());
    return new RangeResult(page.revision(), page.entries(), total(query, page), true);
  }

  /// Returns the start of the last window that has at most `size` current keys, and at most `size`
  /// keys in the history's index, which lists the deleted ones. Null if that is the whole range.
  private @Nullable Bytes windowStart(KeyRange keys, long size) {
    if (revision == records.revision()) {
      return records.keyFromEnd(keys, size);
    }
    ChangeLog log = history.current().log();
    ReadBudget budget = ReadBudget.current();
    Optional<Bytes> end = keys.to();
    for (long indexed = 1; indexed <= size; indexed++) {
      budget.spend(ReadBudget.SEEK_BYTES);
      Bytes last = log.lastIndexedKey(new KeyRange(keys.from(), end));
      if (last == null || last.equals(keys.from())) {
        return records.keyFromEnd(keys, size);
      }
      end = Optional.of(last);
      // Either kind of key may be rare, so neither search may run far ahead of the other. RocksDB
      // would pass over the tombstones of all the deleted keys in between, for every page.
      if (Long.bitCount(indexed) == 1 || indexed == size) {
        Bytes start = records.keyFromEnd(new KeyRange(last, keys.to()), size);
        if (start != null) {
          return start;
        }
      }
    }
    return end.orElseThrow();
  }

  /// Counts the query's range unless that count is cached, and caches it for the next page.
  private long total(RangeQuery query, RangeResult page) {
    CountCache cache = history.counts();
    KeyRange keys = query.keys();
    long total = cache.get(records.revision(), revision, keys);
    if (total == 0) {
      total = count(keys);
      cache.put(records.revision(), revision, keys, total);
    }
    Bytes last = page.entries().getLast().key();
    long passed =
        query.changed().equals(RangeQuery.Revisions.ANY)
            ? page.entries().size()
            : count(new KeyRange(last, keys.to()));
    cache.put(records.revision(), revision, KeyRange.of(keys.from(), last), total - passed);
    return total;
  }

  private long count(KeyRange keys) {
    RangeCollector counter = new RangeCollector(RangeQuery.of(keys).countOnly(), 0, 0);
    pass(keys, counter);
    return counter.result(records.revision()).count();
  }

  private void pass(KeyRange keys, RangeCollector collector) {
    collector.limitWork(ReadBudget.current());
    if (revision == records.revision()) {
      records.visit(keys, records.time(), collector.needsValue(), collector);
    } else {
      PastVersions past = new PastVersions(history, keys, revision, records.revision(), collector);
      records.visit(keys, past.time(), collector.needsValue(), past);
      past.finish();
    }
  }
}
