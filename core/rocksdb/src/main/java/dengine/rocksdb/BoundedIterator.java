package dengine.rocksdb;

import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/// An iterator with an upper bound, without which it would pass over all tombstones that follow
/// its range.
final class BoundedIterator implements AutoCloseable {

  final RocksIterator entries;
  private final Slice bound;
  private final @Nullable Slice lowerBound;
  private final ReadOptions options;

  /// @param snapshot null for the latest state
  /// @param maxSkipped a step fails as incomplete after this many invisible entries; 0 for never
  BoundedIterator(
      Database database, Family family, @Nullable Snapshot snapshot, byte[] end, int maxSkipped) {
    this(
        database,
        family,
        snapshot,
        null,
        end,
        new ReadOptions().setMaxSkippableInternalKeys(maxSkipped));
  }

  private BoundedIterator(
      Database database,
      Family family,
      @Nullable Snapshot snapshot,
      byte @Nullable [] start,
      byte[] end,
      ReadOptions options) {
    this.lowerBound = start == null ? null : new Slice(start);
    if (lowerBound != null) {
      options.setIterateLowerBound(lowerBound);
    }
    this.bound = new Slice(end);
    this.options = options.setSnapshot(snapshot).setIterateUpperBound(bound);
    entries = database.db.newIterator(database.handle(family), options);
  }

  /// An iterator for reading a whole family, which does not evict other blocks from the cache.
  static BoundedIterator bulk(
      Database database, Family family, @Nullable Snapshot snapshot, byte[] end) {
    return new BoundedIterator(
        database, family, snapshot, null, end, new ReadOptions().setFillCache(false));
  }

  /// An iterator over a range of records, which may move backward.
  static BoundedIterator between(Database database, Snapshot snapshot, byte[] start, byte[] end) {
    return new BoundedIterator(database, Family.RECORDS, snapshot, start, end, new ReadOptions());
  }

  @Override
  public void close() {
    entries.close();
    options.close();
    bound.close();
    if (lowerBound != null) {
      lowerBound.close();
    }
  }
}
