package dengine.machine;

import java.util.Iterator;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/// A range of a [Table]. Rows are read only as they are needed, so taking the first few of a large
/// range is cheap. A command may change the table while it iterates: the iteration continues after
/// the last key that it has read.
///
/// A range is immutable. Each method that returns one narrows or reverses this one.
///
/// @param <K> the keys
/// @param <V> the rows
public interface Rows<K, V> extends Iterable<Row<K, V>> {

  /// The rows with this key or a higher one.
  Rows<K, V> from(K key);

  /// The rows with a higher key. Use it to continue after a page.
  Rows<K, V> after(K key);

  /// The rows with a lower key.
  Rows<K, V> before(K key);

  /// The same rows in the opposite order.
  Rows<K, V> reversed();

  /// The first row, unless the range is empty.
  default Optional<Row<K, V>> first() {
    Iterator<Row<K, V>> rows = iterator();
    return rows.hasNext() ? Optional.of(rows.next()) : Optional.empty();
  }

  /// The rows as a lazy stream, which must be consumed before the command or query returns.
  default Stream<Row<K, V>> stream() {
    return StreamSupport.stream(
        Spliterators.spliteratorUnknownSize(iterator(), Spliterator.ORDERED), false);
  }
}
