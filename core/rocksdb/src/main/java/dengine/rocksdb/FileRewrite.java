package dengine.rocksdb;

import dengine.engine.spi.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/// One rewrite of the files of a store's current database, by a thread other than the writer. It
/// fails if the store is closed meanwhile.
final class FileRewrite {
  /// Lets another thread act as the store's writer.
  interface Writer {
    <T> T betweenBatches(Function<Database, T> change);
  }

  /// A call that needs the database to be open.
  interface Call<T> {
    T on(RocksDB db) throws RocksDBException;
  }

  /// Not held, so its native parts may be used only in [#call].
  final Database database;

  final Writer writer;

  private final PublishedSnapshot published;
  private final ManualCompaction compaction;
  private final Runnable releaseFiles;

  FileRewrite(
      PublishedSnapshot published,
      ManualCompaction compaction,
      SpaceReclaimer reclaimer,
      Writer writer,
      Runnable takeSnapshot) {
    this.database = published.peek().database;
    this.published = published;
    this.compaction = compaction;
    this.writer = writer;
    this.releaseFiles =
        () -> {
          reclaimer.renewSnapshot();
          takeSnapshot.run();
        };
  }

  /// Frees the space of deleted records and of the compacted history.
  void defragment() {
    compact(
        () -> writer.betweenBatches(HistoryFiles::eraseCompacted),
        BottommostLevelCompaction.kForceOptimized);
  }

  /// See [ManualCompaction#run].
  void compact(Supplier<ManualCompaction.Slice> eraseHistory, BottommostLevelCompaction lastLevel) {
    requireDone(() -> compaction.run(database, eraseHistory, releaseFiles, lastLevel));
  }

  <T> T call(Call<T> call) {
    List<T> result = new ArrayList<>(1);
    run(unused -> result.add(call.on(database.db)));
    return result.getFirst();
  }

  void run(ManualCompaction.Work work) {
    requireDone(() -> compaction.using(database, work) == ManualCompaction.Outcome.DONE);
  }

  private void requireDone(BooleanSupplier work) {
    try {
      if (!work.getAsBoolean()) {
        throw published.closed.get();
      }
    } catch (StorageException failed) {
      published.failures.report(database, failed);
      throw failed;
    }
  }
}
