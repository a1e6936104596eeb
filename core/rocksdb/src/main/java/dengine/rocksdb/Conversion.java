package dengine.rocksdb;

import dengine.engine.spi.StorageException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;
import org.rocksdb.WriteBatch;

/// Copies a database in [Layout#SINGLE] into one in [Layout#SPLIT] while the store keeps writing.
/// All nodes reach the new version at the same log entry, so a conversion that blocked the writer
/// would stop the whole cluster.
///
/// The copy proceeds in chunks, each read from the latest state, and every write goes to both
/// databases. So the two are equal once the last chunk is written, and they stay equal.
final class Conversion {

  private static final int CHUNK_BYTES = 256 << 10;
  private static final byte[] END = {(byte) 0xff};

  private final Database source;
  private final Database target;

  /// Keeps a write from falling between the reading and the writing of a chunk, and guards
  /// `holdsTarget`. Fair, so that the writer waits for one chunk at most.
  private final ReentrantLock lock = new ReentrantLock(true);

  private boolean holdsTarget = true;
  private byte[] position = {RecordFormat.RECORD};
  private volatile @Nullable RuntimeException failure;
  private volatile boolean cancelled;
  private volatile boolean finished;

  /// @param source must stay open until [#run] has returned
  /// @param target has the source's applied position and nothing else. The conversion holds it
  Conversion(Database source, Database target) {
    this.source = source;
    this.target = target;
  }

  /// Copies and verifies the database. Deletes the copy after a failure.
  void run() {
    try {
      boolean more = true;
      while (more && !isStopped()) {
        more = copyChunk();
      }
      if (!isStopped()) {
        target.flush();
        verify();
      }
    } catch (RuntimeException e) {
      fail(e);
    } catch (Error e) {
      fail(new IllegalStateException(e));
      throw e;
    } finally {
      if (isStopped()) {
        deleteTarget();
      }
      finished = true;
    }
  }

  private boolean isStopped() {
    return cancelled || failure != null;
  }

  private void fail(RuntimeException cause) {
    if (failure == null) {
      failure = cause;
    }
  }

  private boolean copyChunk() {
    lock.lock();
    try (var bounded = BoundedIterator.bulk(source, Family.METADATA, null, END);
        RoutedBatch batch = new RoutedBatch(target)) {
      if (source.disk.isCritical()) {
        throw RocksErrors.of("converting", target.path, new IOException("the disk is nearly full"));
      }
      RocksIterator entries = bounded.entries;
      long bytes = 0;
      for (entries.seek(position); entries.isValid() && bytes < CHUNK_BYTES; entries.next()) {
        byte[] key = entries.key();
        byte[] value = entries.value();
        if (RecordFormat.isKey(key)) {
          RecordFormat.check(value, 0, value.length, source.path);
        }
        batch.put(key, value);
        bytes += key.length + value.length;
      }
      source.check(entries);
      batch.write();
      position = entries.isValid() ? entries.key() : END;
      return entries.isValid();
    } catch (RocksDBException e) {
      throw RocksErrors.of("building a write batch", target.path, e);
    } finally {
      lock.unlock();
    }
  }

  private void verify() {
    AppliedPosition applied;
    Snapshot snapshot;
    lock.lock();
    try {
      applied = AppliedPosition.read(target);
      snapshot = target.db.getSnapshot();
    } finally {
      lock.unlock();
    }
    try {
      Recount recount = Recount.of(target, snapshot, this::isStopped);
      recount.requireKeys(applied.keys());
      recount.requireSum(applied.recordSum());
    } finally {
      target.db.releaseSnapshot(snapshot);
    }
  }

  /// Writes a batch to the source, and the same changes to the copy. A failure of the copy ends
  /// only the conversion.
  void writeToBoth(WriteBatch batch, List<RoutedBatch.Write> changes) {
    lock.lock();
    try {
      source.write(batch);
      if (holdsTarget && !isStopped()) {
        mirror(changes);
      }
    } finally {
      lock.unlock();
    }
  }

  private void mirror(List<RoutedBatch.Write> changes) {
    try (RoutedBatch copy = new RoutedBatch(target)) {
      for (RoutedBatch.Write change : changes) {
        change.addTo(copy);
      }
      copy.write();
    } catch (RocksDBException e) {
      fail(RocksErrors.of("building a write batch", target.path, e));
    } catch (StorageException e) {
      fail(e);
    }
  }

  /// Whether [#run] has returned.
  boolean isFinished() {
    return finished;
  }

  /// Makes the finished copy durable, and hands it over. For the writer thread.
  ///
  /// @throws RuntimeException the reason why the conversion has failed
  Database complete(AppliedPosition applied) {
    try {
      RuntimeException failed = failure;
      if (failed != null) {
        throw failed;
      }
      applied.store(target);
      target.flush();
      return target;
    } catch (RuntimeException e) {
      deleteTarget();
      throw e;
    }
  }

  /// Makes [#run] return soon.
  void cancel() {
    cancelled = true;
  }

  /// Deletes the copy. Another thread may call this only after [#run] has returned.
  void deleteTarget() {
    boolean held;
    lock.lock();
    try {
      held = holdsTarget;
      holdsTarget = false;
    } finally {
      lock.unlock();
    }
    if (held) {
      target.releaseAndDelete();
    }
  }
}
