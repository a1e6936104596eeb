package dengine.rocksdb;

import dengine.api.ClusterUnavailableException;
import dengine.engine.spi.StorageException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The latest [ReadSnapshot] of a store. The writer replaces it, and any thread may read from it.
final class PublishedSnapshot {

  final RocksChangeLog.Failures failures;
  final Supplier<IllegalStateException> closed;

  /// Held by this object; null when the store is closed.
  private volatile @Nullable ReadSnapshot latest;

  PublishedSnapshot(RocksChangeLog.Failures failures, Supplier<IllegalStateException> closed) {
    this.failures = failures;
    this.closed = closed;
  }

  /// Takes over the caller's hold of a snapshot, and releases the previous one.
  ///
  /// @param snapshot null to reject all further reads
  void set(@Nullable ReadSnapshot snapshot) {
    ReadSnapshot before = latest;
    latest = snapshot;
    if (before != null) {
      before.release();
    }
  }

  /// Runs a read, and reports its failure.
  <T> T read(Function<ReadSnapshot, T> read) {
    return readAndRelease(retain(), read);
  }

  /// Like [#read], but also works while the state is discarded. Only for sizes.
  <T> T measure(Function<ReadSnapshot, T> read) {
    return readAndRelease(retainAny(), read);
  }

  private <T> T readAndRelease(ReadSnapshot snapshot, Function<ReadSnapshot, T> read) {
    try {
      return read.apply(snapshot);
    } catch (StorageException unreadable) {
      failures.report(snapshot.database, unreadable);
      throw unreadable;
    } finally {
      snapshot.release();
    }
  }

  /// The snapshot, held for the caller.
  ///
  /// @throws ClusterUnavailableException if the state is discarded
  ReadSnapshot retain() {
    ReadSnapshot snapshot = retainAny();
    if (snapshot.database.isPlaceholder()) {
      snapshot.release();
      throw new ClusterUnavailableException(
          "this node has discarded its data to free disk space for a snapshot; use another node");
    }
    return snapshot;
  }

  private ReadSnapshot retainAny() {
    ReadSnapshot snapshot = retainIfOpen();
    if (snapshot == null) {
      throw closed.get();
    }
    return snapshot;
  }

  @Nullable ReadSnapshot retainIfOpen() {
    for (; ; ) {
      ReadSnapshot snapshot = latest;
      if (snapshot == null || snapshot.tryRetain()) {
        return snapshot;
      }
    }
  }

  /// The snapshot without a hold, so only for its fields.
  ReadSnapshot peek() {
    ReadSnapshot snapshot = latest;
    if (snapshot == null) {
      throw closed.get();
    }
    return snapshot;
  }
}
