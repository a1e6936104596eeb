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
  private final ReadOptions options;

  /// @param snapshot null for the latest state
  /// @param maxSkipped a step fails as incomplete after this many invisible entries; 0 for never
  BoundedIterator(
      Database database, Family family, @Nullable Snapshot snapshot, byte[] end, int maxSkipped) {
    this(
        database, family, snapshot, end, new ReadOptions().setMaxSkippableInternalKeys(maxSkipped));
  }

  private BoundedIterator(
      Database database,
      Family family,
      @Nullable Snapshot snapshot,
      byte[] end,
      ReadOptions options) {
    this.bound = new Slice(end);
    this.options = options.setSnapshot(snapshot).setIterateUpperBound(bound);
    entries = database.db.newIterator(database.handle(family), options);
  }

  /// An iterator for reading a whole family, which does not evict other blocks from the cache.
  static BoundedIterator bulk(
      Database database, Family family, @Nullable Snapshot snapshot, byte[] end) {
    return new BoundedIterator(
        database, family, snapshot, end, new ReadOptions().setFillCache(false));
  }

  @Override
  public void close() {
    entries.close();
    options.close();
    bound.close();
  }
}
