package dengine.testkit.simulation.workload;

import dengine.machine.IndexRows;
import dengine.machine.Row;
import dengine.machine.RowPage;
import dengine.machine.Rows;
import dengine.machine.Table;
import dengine.testkit.simulation.workload.Library.Book;
import dengine.testkit.simulation.workload.Library.Index;
import dengine.testkit.simulation.workload.Library.Place;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;

/// Compares a whole index and a random range of it with a filtered scan, inside of a handler.
final class LookupCheck<B extends Book> {

  private static final Comparator<Object> ORDER =
      Comparator.nullsFirst(
          (one, other) ->
              one instanceof Integer number
                  ? number.compareTo((Integer) other)
                  : ((String) one).compareTo((String) other));

  private record Entry<B>(List<Object> values, Row<Place, B> row) {}

  private final Table<Place, B> books;
  private final Index index;
  private final RandomGenerator random;
  private final List<Entry<B>> expected = new ArrayList<>();
  private Optional<String> difference = Optional.empty();

  LookupCheck(Table<Place, B> books, Index index, RandomGenerator random) {
    this.books = books;
    this.index = index;
    this.random = random;
  }

  /// Describes the first difference.
  Optional<String> difference() {
    Rows<Place, B> whole = books.by(index.declaration);
    for (Row<Place, B> row : books.rows()) {
      entriesOf(row).forEach(values -> expected.add(new Entry<>(values, row)));
    }
    // The sort is stable, so equal values stay in the order of their keys.
    expected.sort((a, b) -> Arrays.compare(a.values.toArray(), b.values.toArray(), ORDER));
    if (index.isUnique()) {
      var values = expected.stream().map(Entry::values).filter(this::isExclusive).toList();
      if (values.stream().distinct().count() < values.size()) {
        return Optional.of("the index " + index + " has duplicates: " + values);
      }
    }
    compare("the lookup", whole.stream().toList(), expectedRows());
    compare("the count", whole.count(), (long) expected.size());
    if (!expected.isEmpty()) {
      Rows<Place, B> range = narrow(expected.get(random.nextInt(expected.size())).values);
      if (random.nextBoolean()) {
        compareRange(range, expectedRows());
      } else {
        compareRange(range.reversed(), expectedRows().reversed());
      }
    }
    return difference;
  }

  private List<Row<Place, B>> expectedRows() {
    return expected.stream().map(Entry::row).toList();
  }

  /// Chooses a range around an entry, and keeps only the expected entries in it.
  private Rows<Place, B> narrow(List<Object> values) {
    int given = random.nextInt(values.size() + 1);
    List<Object> prefix = values.subList(0, given);
    expected.removeIf(entry -> !entry.values.subList(0, given).equals(prefix));
    IndexRows<Place, B> range = books.by(index.declaration, prefix.toArray());
    Object bound = given < values.size() ? values.get(given) : null;
    return switch (bound == null ? -1 : random.nextInt(5)) {
      case 0 -> bounded(range.atLeast(bound), given, bound, order -> order >= 0);
      case 1 -> bounded(range.above(bound), given, bound, order -> order > 0);
      case 2 -> bounded(range.atMost(bound), given, bound, order -> order <= 0);
      case 3 -> bounded(range.below(bound), given, bound, order -> order < 0);
      default -> range;
    };
  }

  private Rows<Place, B> bounded(Rows<Place, B> range, int at, Object bound, IntPredicate keeps) {
    expected.removeIf(
        it -> it.values.get(at) == null || !keeps.test(ORDER.compare(it.values.get(at), bound)));
    return range;
  }

  private void compareRange(Rows<Place, B> range, List<Row<Place, B>> rows) {
    int skipped = random.nextInt(4);
    int size = 1 + random.nextInt(6);
    compare("the count of a range", range.count(), (long) rows.size());
    compare(
        "a slice",
        range.skip(skipped).limit(size).stream().toList(),
        rows.stream().skip(skipped).limit(size).toList());

    int start = 0;
    RowPage<Place, B> page = range.page(null, size);
    while (comparePage(page, rows, start, size) && page.next().isPresent()) {
      page = range.page(page.next().get(), size);
      start += size;
    }
    while (comparePage(page, rows, start, size) && page.previous().isPresent()) {
      page = range.page(page.previous().get(), size);
      start -= size;
    }
  }

  /// Returns whether everything has been right so far.
  private boolean comparePage(
      RowPage<Place, B> page, List<Row<Place, B>> rows, int start, int size) {
    compare("a page", page.rows(), rows.stream().skip(start).limit(size).toList());
    compare("the next page", page.next().isPresent(), start + size < rows.size());
    compare("the previous page", page.previous().isPresent(), start > 0);
    return difference.isEmpty();
  }

  private void compare(String what, Object found, Object scanned) {
    if (difference.isEmpty() && !found.equals(scanned)) {
      difference =
          Optional.of(
              "%s of %s differs from a scan: %.200s instead of %.200s"
                  .formatted(what, index, found, scanned));
    }
  }

  /// Until a row without a label is rewritten, a ready index may have it as it is stored.
  private List<List<Object>> entriesOf(Row<Place, B> row) {
    boolean isAsStored =
        index == Index.LABEL
            && "none".equals(row.value().label())
            && books.by(index.declaration, (Object) null).stream().anyMatch(row::equals);
    return isAsStored ? List.of(Collections.singletonList(null)) : index.entriesOf(row);
  }

  /// A release without serials is never rejected for the 0 that its rows count as.
  private boolean isExclusive(List<Object> values) {
    return !values.contains(null) && !(index == Index.SERIAL && values.getLast().equals(0));
  }
}
