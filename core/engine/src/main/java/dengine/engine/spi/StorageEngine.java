package dengine.engine.spi;

/// All storage of a node: its log, its snapshots and its identity. An application that brings its
/// own storage implements only [LogStore], and optionally [SnapshotStore].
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
