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
/// header that is in the files, and spares what open views need. A view that opens after that
/// header was read starts at the same position or a later one.
final class HistoryFiles {

  private static final byte[] FIRST = {RocksChangeLog.CHANGE};

  private HistoryFiles() {}

  /// Deletes the files that have only compacted changes.
  static void dropCompacted(Database database) {
    byte[] end = firstNeeded(database);
    if (end != null) {
      try {
        database.db.deleteFilesInRanges(
            database.handle(Family.CHANGES), List.of(FIRST, end), false);
      } catch (RocksDBException e) {
        throw RocksErrors.of("deleting compacted history", database.path, e);
      }
    }
  }

  /// Deletes the compacted changes in the remaining files with a range tombstone.
  ///
  /// @return the slice to compact in order to free their space
  static ManualCompaction.Slice eraseCompacted(Database database) {
    byte[] end = firstNeeded(database);
    if (end == null) {
      return new ManualCompaction.Slice(Family.CHANGES, null, null);
    }
    try (WriteBatch batch = new WriteBatch()) {
      batch.deleteRange(database.handle(Family.CHANGES), FIRST, end);
      database.write(batch);
    } catch (RocksDBException e) {
      throw RocksErrors.of("deleting compacted history", database.path, e);
    }
    return new ManualCompaction.Slice(Family.CHANGES, null, Bytes.wrap(end));
  }

  /// The key of the first change that a restart or an open view needs; null if the history is off.
  private static byte @Nullable [] firstNeeded(Database database) {
    byte[] stored = database.getPersisted(new byte[] {RocksChangeLog.HEADER});
    HistoryHeader persisted =
        stored == null ? null : HistoryHeader.decode(stored, Long.MAX_VALUE - 1).orElse(null);
    if (persisted == null || persisted.floor() == History.OFF) {
      return null;
    }
    Position start = persisted.start();
    for (SnapshotView view : database.openViews) {
      HistoryHeader header = view.historyHeader();
      if (header.floor() != History.OFF && header.start().isBefore(start)) {
        start = header.start();
      }
    }
    return RocksChangeLog.key(start);
  }
}
