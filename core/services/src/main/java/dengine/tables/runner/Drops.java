package dengine.tables.runner;

import dengine.kv.rows.RowBatch.Write;
import dengine.tables.call.Outcome;
import dengine.tables.schema.Schema;
import dengine.tables.transaction.CallRows;
import dengine.tables.transaction.Keys;
import dengine.tables.untyped.StoredTables;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Deletes the tables that an operator has dropped, or the whole service. The [Schema] records what
/// is left to do, so the next leader continues. Deleting claims no space. Owned by the runner.
///
/// A dropped service keeps its head and its [Header], which still stop late batches and retries.
final class Drops {
  private static final byte[] SCHEMA = Keys.of(Keys.SCHEMA);
  private static final byte[] SIZES = Keys.of(Keys.SIZE);

  private final RunnerParts<?, ?> parts;
  private final PendingRows rows;
  private final Header header;
  private final CatalogRows indexes;
  private final CallerRows callers;
  private Schema schema;

  Drops(
      RunnerParts<?, ?> parts,
      PendingRows rows,
      Header header,
      CatalogRows indexes,
      CallerRows callers) {
    this.parts = parts;
    this.rows = rows;
    this.header = header;
    this.indexes = indexes;
    this.callers = callers;
    this.schema = Schema.decode(rows.layer.get(SCHEMA));
  }

  boolean hasWork() {
    return schema.hasUnfinishedDrop();
  }

  /// Whether the whole service has been dropped, even if some of its rows are left.
  boolean coversService() {
    return schema.isDropping() || schema.isDropped();
  }

  boolean covers(String table) {
    return coversService() || schema.droppingTables().contains(table);
  }

  /// Starts a drop. Returns the table's stored name, or why that is not possible.
  Outcome start(Payload.OfDrop request) {
    Map<String, String> names =
        StoredTables.read(rows.layer).names(List.of(), schema.droppingTables());
    String table = request.table();
    if (!table.isEmpty() && !request.isStoredName()) {
      table =
          names.keySet().stream()
              .filter(it -> request.table().equals(names.get(it)))
              .findFirst()
              .orElse("");
      if (table.isEmpty()) {
        return new Outcome.Rejected(
            coversService()
                ? "the whole service is already being dropped"
                : "the service has no such table, only " + names.values());
      }
      if (!request.isDryRun() && !table.equals(request.table())) {
        return new Outcome.Rejected(
            "the table is stored under another name; send the stored_table that a dry run returns");
      }
    }
    boolean remains =
        table.isEmpty() ? !coversService() : names.containsKey(table) && !covers(table);
    Optional<String> obstacle =
        remains ? parts.host().obstacleToDrop(parts.service().name(), table) : Optional.empty();
    if (obstacle.isPresent()) {
      String subject = table.isEmpty() ? "the service" : "the table \"" + names.get(table) + "\"";
      return new Outcome.Rejected(subject + " cannot be dropped: " + obstacle.get());
    }
    if (remains && !request.isDryRun()) {
      markDropping(table);
    }
    return new Outcome.Encoded(table.getBytes(StandardCharsets.UTF_8));
  }

  private void markDropping(String table) {
    indexes.dropAll(name -> table.isEmpty() || name.equals(table));
    store(table.isEmpty() ? Schema.OF_DROPPING : schema.dropping(table));
    if (table.isEmpty()) {
      header.clear();
    }
  }

  /// Adds some deletions to the open batch. The indexes must be gone.
  ///
  /// @param hasChanges whether the [MirrorLog] still has records, which only it may delete
  void step(int count, boolean hasChanges) {
    rows.open.commitEvenWithoutCalls();
    Write size = rows.layer.first(SIZES, Keys.endOf(SIZES));
    if (!schema.isDropping()) {
      deleteFrom(schema.droppingTables().getFirst(), count);
    } else if (size != null) {
      deleteFrom(new String(Keys.without(SIZES, size.key), StandardCharsets.UTF_8), count);
    } else if (!hasChanges
        && callers.evictAll(count)
        && delete(new byte[] {0}, Keys.of(Keys.HEADER), count) == 0
        && delete(Keys.after(Keys.of(Keys.HEADER)), SCHEMA, count) == 0
        && delete(Keys.after(SCHEMA), new byte[] {(byte) 0xff}, count) == 0) {
      store(Schema.OF_DROPPED);
    }
  }

  private void deleteFrom(String table, int count) {
    byte[] prefix = Keys.rowsOf(table);
    byte[] size = Keys.sizeOf(table);
    int deleted = delete(prefix, Keys.endOf(prefix), count);
    if (deleted == 0) {
      rows.delete(size);
      store(schema.without(table));
      byte[] details = StoredTables.detailsKey();
      rows.put(details, Schema.decode(rows.layer.get(details)).without(table).encode());
    } else {
      long left = Math.max(0, CallRows.ofQuery(rows.layer).size(size) - deleted);
      rows.put(size, ByteBuffer.allocate(Long.BYTES).putLong(left).array());
    }
  }

  /// Deletes the first rows of a range, and returns their number. The layer remembers the gap, so
  /// the next step does not pass over them again.
  private int delete(byte[] from, byte[] to, int count) {
    long maxBytes = rows.open.bytes + BackgroundWork.MAX_WRITTEN_BYTES;
    long read = 0;
    int done = 0;
    for (Write row = rows.layer.first(from, to);
        row != null
            && done < count
            && read < BackgroundWork.MAX_READ_BYTES
            && rows.open.bytes < maxBytes;
        row = rows.layer.next(Keys.after(row.key), to, false, false)) {
      rows.delete(row.key);
      read += row.bytes();
      done++;
    }
    return done;
  }

  private void store(Schema next) {
    schema = next;
    rows.put(SCHEMA, next.encode());
  }
}
