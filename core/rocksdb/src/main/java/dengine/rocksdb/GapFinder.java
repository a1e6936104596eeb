package dengine.rocksdb;

import dengine.api.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Keeps the [Gaps] of one database. Readers find them, and the writer keeps them correct.
///
/// The writer reports each batch after writing it and before publishing it. A put that a search
/// does not see is therefore reported later than the search began. It then either shortens the
/// search's result, or splits the gap that the search has added.
final class GapFinder {

  private static final class Search {
    final Bytes from;
    Bytes to;

    Search(Bytes from, Bytes to) {
      this.from = from;
      this.to = to;
    }

    void exclude(Bytes key) {
      if (key.compareTo(from) >= 0 && key.compareTo(to) < 0) {
        to = key;
      }
    }
  }

  private final Database database;

  // Changed only with this object's lock, which is never held while reading records.
  private final List<Search> searches = new ArrayList<>();
  private long found;
  private volatile Gaps current = Gaps.NONE;

  GapFinder(Database database) {
    this.database = database;
  }

  /// Correct for every published snapshot from [Gaps#since] on.
  Gaps current() {
    return current;
  }

  /// @param changes by the user's key; null for a delete
  synchronized void written(Map<Bytes, byte @Nullable []> changes) {
    for (Search search : searches) {
      changes.forEach(
          (key, record) -> {
            if (record != null) {
              search.exclude(Bytes.wrap(RecordFormat.key(key)));
            }
          });
    }
    if (!current.sorted().isEmpty() && !changes.isEmpty()) {
      current = current.after(changes, database.db.getLatestSequenceNumber());
    }
  }

  /// Adds the gap that starts at a key in the latest state, if there is one.
  void search(Bytes from, Bytes to) {
    Search search = new Search(from, to);
    synchronized (this) {
      searches.add(search);
    }
    Bytes end = from;
    try (var bounded = new BoundedIterator(database, Family.RECORDS, null, to.unsafeArray(), 0)) {
      bounded.entries.seek(from.unsafeArray());
      database.check(bounded.entries);
      end = bounded.entries.isValid() ? Bytes.wrap(bounded.entries.key()) : to;
    } finally {
      finish(search, end);
    }
  }

  private synchronized void finish(Search search, Bytes end) {
    searches.remove(search);
    search.exclude(end);
    if (search.from.compareTo(search.to) < 0) {
      var gap = new Gaps.Gap(search.from, search.to, ++found);
      current = current.with(gap, database.db.getLatestSequenceNumber());
    }
  }
}
