package dengine.tables.tools;

import dengine.api.service.ChangePage;
import dengine.api.service.ChangedRow;
import dengine.kv.rows.RowBatch;
import dengine.tables.runner.ChangeRecord;
import dengine.tables.transaction.Keys;
import dengine.tables.transaction.RowReader;
import dengine.tables.untyped.StoredTable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Reads the next page of a mirror from one view of any node's store. Not thread-safe.
///
/// The copy always equals the rows before its *cursor*, at the revision of its position. A page
/// first has the changes of those rows. If that brings the copy to the revision of the view, the
/// page continues with the rows after the cursor. So no node keeps an old revision for a first
/// copy, which can take any time, and still ends with all rows at one revision.
final class MirrorPage {

  private static final int ROW_OVERHEAD_BYTES = 64;
  private static final byte[] FIRST_ROW = Keys.of(Keys.ROW);
  private static final byte[] NO_ROW = {};

  private final RowReader rows;
  private final ChangeRecord newest;

  /// By the prefixes of their rows.
  private final TreeMap<byte[], StoredTable> tables = new TreeMap<>(Keys.ORDER);

  /// Keeps a position from being continued with other tables.
  private final long selection;

  /// At twice this size, a page ends even within a transaction.
  private final int fullBytes;

  private final List<ChangedRow> changes = new ArrayList<>();
  private Optional<String> startOver = Optional.empty();
  private long bytes;

  // The position, which moves as the page is read.
  private ChangeRecord last;
  private int writes;
  private byte[] cursor = FIRST_ROW;

  MirrorPage(
      RowReader rows, ChangeRecord newest, List<StoredTable> selected, Mirrors.Request request) {
    this.rows = rows;
    this.newest = newest;
    this.last = newest;
    this.fullBytes = request.pageBytes();
    this.selection = List.copyOf(new TreeSet<>(request.tables())).hashCode();
    selected.forEach(table -> tables.put(Keys.rowsOf(table.storedName()), table));
  }

  /// Moves to a position, or else prepares a new copy.
  ///
  /// @param from null for a new mirror
  /// @param current a revision that covers every acknowledged write, and that the view has
  void seek(@Nullable MirrorPosition from, long current) {
    ChangeRecord found = from == null ? null : ChangeRecord.upTo(rows, from.revision());
    if (from == null) {
      startOver = Optional.of("this is the first copy");
    } else if (found == null || (from.writes() > 0 && found.writtenBytes() == 0)) {
      startOver =
          Optional.of(
              "the changes after this position are no longer kept, because the mirror fell too far"
                  + " behind, or after an erasure, a restore, a change of the tables or the"
                  + " discovery of a node with wrong data");
    } else if (found.generation() != newest.generation()) {
      startOver =
          Optional.of("a release or a drop has changed the tables, or a node had wrong data");
    } else if (from.check().isPresent() ? !isAt(found, from) : from.revision() > current) {
      startOver =
          Optional.of(
              "the position is mistyped, from before a restore, or from another service or choice"
                  + " of tables");
    } else if (from.check().isEmpty() && rows.get(Keys.of(ChangeRecord.REVISIONS_REPEAT)) != null) {
      startOver = Optional.of("a restore has repeated revisions, so only a position is certain");
    } else {
      last = found;
      writes = from.writes();
      cursor = from.cursor();
    }
  }

  private boolean isAt(ChangeRecord record, MirrorPosition position) {
    return record.revision() == position.revision() && checkOf(record).equals(position.check());
  }

  private OptionalLong checkOf(ChangeRecord record) {
    // With the revision, or a typo in that would skip changes.
    return OptionalLong.of(record.origin() ^ selection ^ Long.reverse(record.revision()));
  }

  private MirrorPosition position() {
    return new MirrorPosition(last.revision(), checkOf(last), writes, cursor);
  }

  /// The size of the transactions after the position.
  long lagBytes() {
    return newest.total() - last.total();
  }

  /// Whether the copy only lacks what [#lagBytes] counts.
  boolean isConsistent() {
    return position().isConsistent();
  }

  /// Reads the page. Call this once.
  ChangePage read() {
    if (writes > 0) {
      // The page ends with this transaction, or a series of large ones would never be consistent.
      addChanges(last);
    } else {
      long end = last.total() + fullBytes;
      ChangeRecord.forEach(
          rows,
          last.revision() + 1,
          next -> {
            addChanges(next);
            return writes == 0 && bytes < fullBytes && next.total() < end;
          });
    }
    if (writes == 0 && cursor.length > 0 && lagBytes() == 0) {
      addRows();
    }
    return new ChangePage(startOver, changes, isConsistent(), last.revision(), position().text());
  }

  private void addChanges(ChangeRecord record) {
    int delivered = writes;
    int[] count = {0};
    last = record;
    writes = 0;
    RowBatch.forEach(
        record.stored(),
        ChangeRecord.HEADER_BYTES,
        (stored, keyAt, keyLength, at, length) -> {
          int number = count[0]++;
          if (writes == 0 && number >= delivered && bytes >= 2L * fullBytes) {
            writes = number;
          } else if (writes == 0 && number >= delivered) {
            byte[] key = Arrays.copyOfRange(stored, keyAt, keyAt + keyLength);
            if (cursor.length == 0 || Keys.ORDER.compare(key, cursor) < 0) {
              add(key, length < 0 ? null : Arrays.copyOfRange(stored, at, at + length));
            }
          }
        });
  }

  private void addRows() {
    byte[] from = cursor;
    cursor = NO_ROW;
    for (byte[] prefix : tables.keySet()) {
      if (cursor.length == 0) {
        rows.forEach(
            Keys.ORDER.compare(prefix, from) < 0 ? from : prefix,
            Keys.endOf(prefix),
            (key, value) -> {
              if (bytes >= fullBytes) {
                cursor = key;
                return false;
              }
              add(key, value);
              return true;
            });
      }
    }
  }

  /// Adds a row, if the mirror has its table.
  private void add(byte[] key, byte @Nullable [] value) {
    Map.Entry<byte[], StoredTable> found = tables.floorEntry(key);
    byte[] prefix = found == null ? NO_ROW : found.getKey();
    int length = Math.min(prefix.length, key.length);
    if (found == null || !Arrays.equals(prefix, 0, prefix.length, key, 0, length)) {
      return;
    }
    StoredTable table = found.getValue();
    byte[] own = Keys.without(prefix, key);
    var json = value == null ? null : TableBrowser.asJson(table, own, value);
    var row =
        new ChangedRow(
            last.revision(),
            Instant.ofEpochMilli(last.time()),
            table.name(),
            json == null ? table.keyJson(own) : json.key(),
            json == null ? Optional.empty() : Optional.of(json.value()),
            json == null ? OptionalInt.empty() : json.conversions());
    changes.add(row);
    bytes += ROW_OVERHEAD_BYTES + key.length + row.key().length();
    bytes += value == null ? 0 : value.length;
  }
}
