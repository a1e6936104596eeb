package dengine.rocksdb;

import dengine.api.Bytes;
import dengine.kv.history.History;
import dengine.kv.history.HistoryHeader;
import dengine.kv.history.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/// Frees the compacted part of [Family#CHANGES] by deleting whole files. A range tombstone would
/// make each new file overlap all older ones, and RocksDB would rewrite the history every time.
///
/// Deleting a file is durable at once, and ignores RocksDB's snapshots. So it follows the history
/// header that is in the files, and spares what open views need. Any thread may do it.
final class HistoryFiles {

  private static final byte[] FIRST = {RocksChangeLog.CHANGE};

  private HistoryFiles() {}

  /// Deletes the files that have only compacted changes.
  static void dropCompacted(Database database) {
    Position start = persistedStart(database);
    if (start == null) {
      return;
    }
    // A view that opens after the header was read starts at the same position or a later one.
    for (SnapshotView view : database.openViews) {
      HistoryHeader header = view.historyHeader();
      if (header.floor() != History.OFF && header.start().isBefore(start)) {
        start = header.start();
      }
    }
    try {
      database.db.deleteFilesInRanges(
          database.handle(Family.CHANGES), List.of(FIRST, RocksChangeLog.key(start)), false);
    } catch (RocksDBException e) {
      throw RocksErrors.of("deleting compacted history", database.path, e);
    }
  }

  /// Also deletes the compacted changes in the remaining files.
  ///
  /// @return the slices to compact in order to free their space
  static List<ManualCompaction.Slice> deleteCompacted(Database database) {
    dropCompacted(database);
    Position start = persistedStart(database);
    if (start == null) {
      return List.of(new ManualCompaction.Slice(Family.CHANGES, null, null));
    }
    byte[] end = RocksChangeLog.key(start);
    try (WriteBatch batch = new WriteBatch()) {
      batch.deleteRange(database.handle(Family.CHANGES), FIRST, end);
      database.writeInBackground(batch);
    } catch (RocksDBException e) {
      throw RocksErrors.of("deleting compacted history", database.path, e);
    }
    return List.of(new ManualCompaction.Slice(Family.CHANGES, null, Bytes.wrap(end)));
  }

  /// The first change that is needed after a crash; null if the history is off.
  private static @Nullable Position persistedStart(Database database) {
    byte[] stored = database.getPersisted(new byte[] {RocksChangeLog.HEADER});
    return stored == null
        ? null
        : HistoryHeader.decode(stored, Long.MAX_VALUE - 1)
            .filter(header -> header.floor() != History.OFF)
            .map(HistoryHeader::start)
            .orElse(null);
  }
}
