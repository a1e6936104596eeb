package dengine.tables.state;

import dengine.kv.rows.RowBatch.Write;
import dengine.machine.Row;
import dengine.machine.Rows;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The [Rows] between two encoded keys.
final class RowRange<K, V> implements Rows<K, V> {

  private final RowAccess<V> access;
  private final byte[] from;
  private final byte[] to;
  private final boolean descending;

  /// @param to exclusive
  RowRange(RowAccess<V> access, byte[] from, byte[] to, boolean descending) {
    this.access = access;
    this.from = from;
    this.to = to;
    this.descending = descending;
  }

  @Override
  public Rows<K, V> from(K key) {
    return startingAt(access.table().key(key));
  }

  @Override
  public Rows<K, V> after(K key) {
    return startingAt(Keys.after(access.table().key(key)));
  }

  private Rows<K, V> startingAt(byte[] key) {
    return new RowRange<>(access, Keys.isBefore(from, key) ? key : from, to, descending);
  }

  @Override
  public Rows<K, V> before(K key) {
    byte[] end = access.table().key(key);
    return new RowRange<>(access, from, Keys.isBefore(end, to) ? end : to, descending);
  }

  @Override
  public Rows<K, V> reversed() {
    return new RowRange<>(access, from, to, !descending);
  }

  @Override
  public Iterator<Row<K, V>> iterator() {
    return new Cursor();
  }

  private final class Cursor implements Iterator<Row<K, V>> {
    private byte[] low = from;
    private byte[] high = to;
    private boolean starts = true;
    private @Nullable Write found;

    @Override
    public boolean hasNext() {
      if (found == null) {
        found = access.rows().next(low, high, descending, starts);
        starts = false;
      }
      return found != null;
    }

    @Override
    @SuppressWarnings("unchecked") // the format is that of the declared type
    public Row<K, V> next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      Write row = Objects.requireNonNull(found);
      found = null;
      low = descending ? low : Keys.after(row.key);
      high = descending ? row.key : high;
      TableKeys table = access.table();
      K key = (K) table.keys().decode(row.key, table.prefix().length);
      try {
        return new Row<>(key, access.decode(Objects.requireNonNull(row.value)));
      } catch (IllegalStateException unreadable) {
        throw new IllegalStateException(
            unreadable.getMessage() + "; its key is " + key, unreadable);
      }
    }
  }
}
