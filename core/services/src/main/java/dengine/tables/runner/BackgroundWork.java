package dengine.tables.runner;

import dengine.kv.rows.RowBatch.Write;
import dengine.kv.rows.RowSlice;
import dengine.kv.rows.RowView.Content;
import dengine.tables.index.IndexSize;
import dengine.tables.index.StoredIndex;
import dengine.tables.transaction.CallIndexes;
import dengine.tables.transaction.IndexKeys;
import dengine.tables.transaction.Keys;
import dengine.tables.transaction.RowCursor;
import org.jspecify.annotations.Nullable;

/// Builds and deletes indexes in short steps, whose cursors are stored with their writes, and paces
/// the [Drops]. Owned by the runner.
///
/// Each batch takes one step along. See [StepSize]. Since a step and its cursor are in one log
/// entry, the next leader continues exactly where the last applied step has ended.
///
/// The steps move an index through these [phases][StoredIndex.Phase]:
///
/// | from | to | when |
/// |---|---|---|
/// | `Building` | `Built` | the cursor has reached the end |
/// | `Building` | `Dropping`, with a size per row | a step does not fit into the quota |
/// | `Dropping`, with a size per row | `OutOfSpace` | all entries are deleted |
/// | `Dropping` | removed from the catalog | all entries are deleted |
///
/// Steps run between calls, on the same thread, and read the pending rows. Commands maintain the
/// entries of the rows that the cursor has passed, so a build misses no write.
final class BackgroundWork {
  static final int MAX_READ_BYTES = 1 << 20;
  static final int MAX_WRITTEN_BYTES = 128 << 10;

  private final PendingRows rows;
  private final CatalogRows indexes;
  private final Drops drops;
  private final MirrorLog mirror;
  private final SpaceAccount.Share space;
  private final StepSize stepSize = new StepSize();

  BackgroundWork(
      PendingRows rows,
      CatalogRows indexes,
      Drops drops,
      MirrorLog mirror,
      SpaceAccount.Share space) {
    this.rows = rows;
    this.indexes = indexes;
    this.drops = drops;
    this.mirror = mirror;
    this.space = space;
  }

  /// A call has ended.
  void called(long startedAt, long now) {
    stepSize.called(startedAt, now);
  }

  /// Adds a step to the open batch, if there is work. The batch must be sealed next.
  ///
  /// @param hasBatchInFlight a step then does not take the place that the next call may need,
  ///     unless the service is idle. There, a build computes one step while the last is applied
  /// @return whether the next step may follow at once
  boolean step(long now, boolean hasBatchInFlight, int maxRows) {
    StoredIndex index = next();
    boolean overlaps =
        index != null && index.phase() instanceof StoredIndex.Building && stepSize.isIdle(now);
    if ((index == null && !drops.hasWork())
        || (hasBatchInFlight && rows.open.isEmpty() && !overlaps)) {
      stepSize.skip();
      return false;
    }
    int count = stepSize.take(rows.open, now, maxRows);
    if (index == null) {
      drops.step(count, mirror.hasRecords());
    } else if (index.phase() instanceof StoredIndex.Building building) {
      build(index, building, count);
    } else {
      delete(index, (StoredIndex.Dropping) index.phase(), count);
    }
    return overlaps;
  }

  /// Deletions come first, because they free space.
  private @Nullable StoredIndex next() {
    StoredIndex building = null;
    for (StoredIndex index : indexes.catalog().indexes()) {
      if (index.phase() instanceof StoredIndex.Dropping) {
        return index;
      }
      if (building == null && index.phase() instanceof StoredIndex.Building) {
        building = index;
      }
    }
    return drops.hasWork() ? null : building;
  }

  private void build(StoredIndex index, StoredIndex.Building phase, int count) {
    byte[] table = Keys.rowsOf(index.spec().table());
    byte[] end = Keys.concat(table, phase.end());
    CallIndexes step = indexes.begin(null);
    long done = phase.rows();
    int read = 0;
    byte[] from = Keys.concat(table, phase.cursor());
    RowCursor cursor =
        rows.layer.cursor(new RowCursor.Range(from, end, false, Content.ROWS, count + 1L, false));
    RowSlice row = cursor.next();
    while (row != null
        && done - phase.rows() < count
        && read < MAX_READ_BYTES
        && step.rows().bytes() < MAX_WRITTEN_BYTES) {
      byte[] value = row.value();
      step.build(index, row.withoutPrefix(table.length).key(), value);
      read += value.length;
      done++;
      row = cursor.next();
    }
    long bytes = step.rows().sizeOf(index).bytes();
    StoredIndex.Phase next;
    if (!indexes.commit(step.rows(), space, bytes)) {
      // Gives the space back, and records an estimate, with a margin, of what a build would need.
      // The size includes the rows that commands have added, so it may overstate the average.
      long average = Math.min(bytes / done, step.rows().growth() / (done - phase.rows()));
      // The next attempt must not end at the same point.
      long perRow = Math.max(average, bytes / step.rows().size(Keys.sizeOf(index.spec().table())));
      next = new StoredIndex.Dropping(new byte[0], 1 + perRow + perRow / 8);
    } else if (row == null) {
      next = new StoredIndex.Built();
    } else {
      next = new StoredIndex.Building(row.withoutPrefix(table.length).key(), phase.end(), done);
    }
    indexes.update(index.with(next));
  }

  private void delete(StoredIndex index, StoredIndex.Dropping phase, int count) {
    byte[] prefix = IndexKeys.prefix(index.id());
    byte[] end = Keys.endOf(prefix);
    byte[] counters = Keys.of(Keys.CATALOG, index.id());
    IndexSize size = indexes.sizeOf(index);
    long maxBytes = rows.open.bytes + MAX_WRITTEN_BYTES;
    Write entry = rows.layer.next(Keys.concat(prefix, phase.cursor()), end, false, false);
    for (int done = 0; entry != null && done < count && rows.open.bytes < maxBytes; done++) {
      rows.delete(entry.key);
      size = size.plus(IndexKeys.growth(entry.key, entry.value, null));
      entry = rows.layer.next(Keys.after(entry.key), end, false, false);
    }
    if (entry != null) {
      rows.put(counters, size.encode());
      byte[] cursor = Keys.without(prefix, entry.key);
      indexes.update(index.with(new StoredIndex.Dropping(cursor, phase.bytesPerRow())));
      return;
    }
    rows.delete(counters);
    if (phase.bytesPerRow() > 0) {
      indexes.update(index.with(new StoredIndex.OutOfSpace(phase.bytesPerRow())));
    } else {
      indexes.remove(index);
    }
  }
}
