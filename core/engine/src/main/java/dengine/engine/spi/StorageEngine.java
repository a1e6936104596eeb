package dengine.engine.spi;

/// A node's data directory: its log, its snapshots and its identity.
public interface StorageEngine extends AutoCloseable {

  /// The log. The same object each time.
  LogStore log();

  /// The snapshots. The same object each time.
  SnapshotStore snapshots();

  /// The identity.
  MetaStore meta();

  /// Bytes of deleted files whose space is being freed gradually; 0 if the storage frees it
  /// immediately. May be called from any thread, even after [#close].
  default long disposalBytes() {
    return 0;
  }

  /// Closes the log and releases the data directory's lock.
  @Override
  void close() throws StorageException;
}
