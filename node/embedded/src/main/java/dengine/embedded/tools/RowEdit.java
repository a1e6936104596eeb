package dengine.embedded.tools;

import com.google.protobuf.ByteString;
import dengine.api.spi.Digests;
import dengine.proto.v1.ChangeRowsResponse;
import dengine.proto.v1.CheckedRow;
import dengine.proto.v1.RowFault;
import dengine.tables.index.RowValues;
import dengine.tables.index.StoredIndex;
import dengine.tables.runner.KeyNumbers;
import dengine.tables.transaction.CallIndexes;
import dengine.tables.transaction.CallRows;
import dengine.tables.transaction.IndexKeys;
import dengine.tables.transaction.Keys;
import dengine.tables.transaction.Substitutes;
import dengine.tables.untyped.StoredTable;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Writes the rows of one edit, and checks them against the indexes. Each row passes [#admit],
/// [#write] and [#requireUnique], and all rows finish a stage before the next one begins.
final class RowEdit {
  /// Leaves room for the counters and the result.
  private static final int MAX_BYTES = CallRows.MAX_BYTES - (256 << 10);

  private static final int MAX_REPORT_BYTES = 1 << 20;

  /// Bounds the memory for the rows that are replaced.
  private static final int MAX_READ_BYTES = 8 << 20;

  private final CallIndexes call;
  private final KeyNumbers keys;
  private final boolean isDryRun;
  private final ChangeRowsResponse.Builder response = ChangeRowsResponse.newBuilder();
  private final Map<String, List<StoredIndex>> indexes = new HashMap<>();
  private final Set<ByteString> admitted = new HashSet<>();
  private final Deque<CheckedRow.Builder> reports = new ArrayDeque<>();
  private final MessageDigest digest = Digests.sha256();
  private long reportBytes;
  private long readBytes;

  RowEdit(CallIndexes call, KeyNumbers keys, boolean isDryRun) {
    this.call = call;
    this.keys = keys;
    this.isDryRun = isDryRun;
  }

  void admit(EditedRow row) throws Fault {
    if (!admitted.add(ByteString.copyFrom(Keys.concat(prefixOf(row), row.key())))) {
      throw Fault.invalid("an earlier change of the same request has this key too");
    }
    if (isDryRun) {
      reports.add(report(row));
      reportBytes += reports.getLast().build().getSerializedSize();
    }
    readBytes += row.old() == null ? 0 : row.old().length;
    if (reportBytes > MAX_REPORT_BYTES || readBytes > MAX_READ_BYTES) {
      throw tooLarge();
    }
  }

  private CheckedRow.Builder report(EditedRow row) {
    CheckedRow.Builder checked =
        CheckedRow.newBuilder().setId(idOf(row, row.key())).setEffect(row.effect());
    for (StoredIndex index : indexesOf(row)) {
      for (byte[] tuple : exclusiveValues(row, index)) {
        checked.addUniqueValues(uniqueValue(row, index, tuple));
      }
    }
    byte[] value = row.value() == null ? new byte[0] : row.table().normalized(row.value());
    return checked.setValueHash(hash(row.key(), value).asReadOnlyByteBuffer().getLong());
  }

  /// The values that no other row may have in an index.
  private static List<byte[]> exclusiveValues(EditedRow row, StoredIndex index) {
    if (!index.spec().unique()) {
      return List.of();
    }
    List<byte[]> tuples = RowValues.of(index.spec(), row.key(), row.value()).tuples();
    return tuples.stream().filter(index.spec()::isExclusive).toList();
  }

  private CheckedRow.UniqueValue uniqueValue(EditedRow row, StoredIndex index, byte[] tuple) {
    var value =
        CheckedRow.UniqueValue.newBuilder()
            .setIndex(nameOf(index))
            .setId(hash(IndexKeys.prefix(index.id()), tuple));
    byte[] rival = rivalOf(row, index, tuple);
    if (rival != null) {
      value.setHolder(idOf(row, rival)).setHolderKey(row.table().keyJson(rival));
    }
    return value.build();
  }

  void write(EditedRow row) throws Fault {
    if (row.value() != null && !row.table().isCell()) {
      keys.add(row.table().keyParts(row.key()));
    }
    long before = call.rows().growth();
    if (row.isUnchanged()) {
      response.setUnchanged(response.getUnchanged() + 1);
    } else {
      store(row);
    }
    if (isDryRun) {
      response.addChecked(reports.remove().setGrowthBytes(call.rows().growth() - before));
    }
  }

  private void store(EditedRow row) throws Fault {
    Map<Integer, RowValues> values = indexedValues(row);
    try {
      StoredTable table = row.table();
      call.edit(table.storedName(), table.isCell(), row.key(), row.old(), row.value(), values);
    } catch (IllegalStateException overLimit) {
      throw tooLarge();
    }
    if (call.rows().bytes() > MAX_BYTES) {
      throw tooLarge();
    }
  }

  /// Checks that a row fits into its indexes, and returns its values by the ids of the indexes.
  private Map<Integer, RowValues> indexedValues(EditedRow row) throws Fault {
    Map<Integer, RowValues> all = new HashMap<>();
    for (StoredIndex index : indexesOf(row)) {
      RowValues values = RowValues.of(index.spec(), row.key(), row.value());
      if (values.misfit() != null) {
        throw Fault.invalid(
            "it does not fit into the index %s: %s".formatted(nameOf(index), values.misfit()));
      }
      all.put(index.id(), values);
    }
    return all;
  }

  void requireUnique(EditedRow row) throws Fault {
    for (StoredIndex index : indexesOf(row)) {
      for (byte[] tuple : exclusiveValues(row, index)) {
        byte[] rival = rivalOf(row, index, tuple);
        if (rival != null) {
          throw new Fault(
              RowFault.Kind.NOT_UNIQUE,
              "the row with the key %s has the same value in the unique index %s"
                  .formatted(row.table().keyJson(rival), nameOf(index)));
        }
      }
    }
  }

  /// The key of another row with these values. A conflict that the row already had does not count.
  private byte @Nullable [] rivalOf(EditedRow row, StoredIndex index, byte[] tuple) {
    byte[] holder = row.isUnchanged() ? null : call.holderOf(index, tuple);
    return holder == null
            || Arrays.equals(holder, row.key())
            || Substitutes.indexed(call.rows(), index, row.key(), row.old()).has(tuple)
        ? null
        : holder;
  }

  ChangeRowsResponse.Builder response() {
    if (isDryRun) {
      response.setHighestId(keys.highestSmall());
    }
    CallRows.Counts counts = call.rows().counts();
    return response
        .setAdded((int) counts.added())
        .setReplaced((int) counts.changed())
        .setDeleted((int) counts.removed())
        .setGrowthBytes(call.rows().growth());
  }

  private List<StoredIndex> indexesOf(EditedRow row) {
    return indexes.computeIfAbsent(row.table().storedName(), call::binding);
  }

  private String nameOf(StoredIndex index) {
    return call.declared().nameOf(index.spec());
  }

  private static Fault tooLarge() {
    return new Fault(
        RowFault.Kind.TOO_LARGE,
        "the rows and their index entries are too large for one request; send fewer at once");
  }

  private ByteString idOf(EditedRow row, byte[] key) {
    return hash(prefixOf(row), key);
  }

  private static byte[] prefixOf(EditedRow row) {
    return Keys.rowsOf(row.table().storedName());
  }

  private ByteString hash(byte[] prefix, byte[] rest) {
    digest.update(prefix);
    return ByteString.copyFrom(digest.digest(rest), 0, 16);
  }
}
