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
  BoundedIterator(Database database, @Nullable Snapshot snapshot, byte[] end, int maxSkipped) {
    bound = new Slice(end);
    options = new ReadOptions().setSnapshot(snapshot).setIterateUpperBound(bound);
    entries = database.db.newIterator(options.setMaxSkippableInternalKeys(maxSkipped));
  }

  @Override
  public void close() {
    entries.close();
    options.close();
    bound.close();
  }
}
