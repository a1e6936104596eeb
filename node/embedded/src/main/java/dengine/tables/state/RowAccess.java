package dengine.tables.state;

import dengine.json.UnknownComponents;
import dengine.tables.schema.RowFormat;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Reads and writes the decoded rows of a table or a cell, for one call.
record RowAccess<V>(TableKeys table, CallRows rows) {

  Optional<V> get(byte[] key) {
    return Optional.ofNullable(rows.get(key)).map(this::decode);
  }

  @SuppressWarnings("unchecked") // the format is that of the declared type
  V decode(byte[] stored) {
    return (V) table.type().rows().decode(stored, rows.unknown(), false);
  }

  void put(byte[] key, V row) {
    replace(key, rows.get(key), Objects.requireNonNull(row, "row"), false);
  }

  /// @param initial supplies the argument of `change` if there is no row
  V update(byte[] key, Supplier<V> initial, UnaryOperator<V> change) {
    rows.requireWritable();
    long changes = rows.changes();
    byte[] old = rows.get(key);
    V row = change.apply(old == null ? initial.get() : decode(old));
    Objects.requireNonNull(row, "the function of an update returned null");
    replace(key, changes == rows.changes() ? old : rows.get(key), row, true);
    return row;
  }

  boolean remove(byte[] key) {
    rows.requireWritable();
    byte[] old = rows.get(key);
    if (old != null) {
      replace(key, old, null, false);
    }
    return old != null;
  }

  /// @param isUpdate whether the row is known to be derived from the old one
  private void replace(byte[] key, byte @Nullable [] old, @Nullable V row, boolean isUpdate) {
    RowFormat format = table.type().rows();
    UnknownComponents unknown = rows.unknown();
    Object predecessor = unknown == null || old == null ? null : format.decode(old, unknown, true);
    if (unknown != null && row == null) {
      unknown.endRow();
    } else if (unknown != null
        && row != null
        && old != null
        && !isUpdate
        && !unknown.isDerived(row.getClass(), old)) {
      predecessor = null;
    }
    byte[] value = row == null ? null : format.encode(row, unknown, predecessor);
    if (unknown != null && value != null) {
      unknown.readRow(value);
    }
    rows.write(key, old, value, table.sizeKey());
  }
}
