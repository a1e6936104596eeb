package dengine.embedded.http.console;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dengine.api.Bytes;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.embedded.http.HttpQuery;
import dengine.kv.KeyValueStore;
import dengine.kv.access.Denials;
import dengine.kv.range.RangeCollector;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/// Lists one page of a directory or of a search, restricted to the keys that the visitor may read.
///
/// Pages come straight from the store, because a client's query visits its whole range whatever its
/// limit, and would do so again for every subdirectory.
final class KeyTree {

  static final int PAGE_ROWS = 100;

  /// A search returns after this many keys, with a cursor to continue from.
  private static final int MAX_SEARCHED_KEYS = 250_000;

  private static final int CHUNK_BYTES = 256 << 10;

  private final KeyValueStore store;

  /// Not a monitor, which would pin the waiting virtual threads on Java 21.
  private final Lock listing = new ReentrantLock();

  KeyTree(KeyValueStore store) {
    this.store = store;
  }

  /// One request at a time, so that all browsers together occupy at most one CPU.
  JsonObject json(Visitor visitor, HttpQuery query) {
    listing.lock();
    try {
      return list(visitor, query);
    } finally {
      listing.unlock();
    }
  }

  private JsonObject list(Visitor visitor, HttpQuery query) {
    Bytes prefix = Wire.bytes(query, "prefix");
    Bytes from = Wire.bytes(query, "from");
    String search = Wire.bytes(query, "search").text().toLowerCase(Locale.ROOT);
    List<KeyRange> ranges = visitor.readable(KeyRange.prefix(prefix));
    if (ranges.isEmpty()) {
      visitor.audit("scan", prefix.toString(), "PermissionDenied");
      throw visitor.rules().denial(visitor.caller(), Denials.reading(KeyRange.prefix(prefix)));
    }
    JsonArray rows = new JsonArray();
    Optional<Bytes> next =
        search.isEmpty()
            ? list(visitor, ranges, prefix, from, rows)
            : search(ranges, search, from, rows);
    // These reads audit the listing, and fail if a permission was revoked while it was made.
    long total =
        ranges.stream()
            .mapToLong(range -> visitor.read(RangeQuery.of(range).countOnly()).count())
            .sum();
    JsonObject json = new JsonObject();
    json.add("rows", rows);
    json.addProperty("total", total);
    next.ifPresent(key -> json.addProperty("next", Wire.encode(key)));
    return json;
  }

  /// Fills `rows`, and returns the first key of the next page.
  private Optional<Bytes> list(
      Visitor visitor, List<KeyRange> ranges, Bytes prefix, Bytes from, JsonArray rows) {
    List<Entry> found = seek(ranges, from, 1);
    while (!found.isEmpty() && rows.size() < PAGE_ROWS) {
      Entry entry = found.getFirst();
      KeyRange covered = subdirectory(prefix, entry.key()).orElse(KeyRange.only(entry.key()));
      rows.add(covered.isOneKey() ? Wire.metadata(entry) : directory(visitor, covered));
      found = seek(ranges, covered.to().orElseThrow(), 1);
    }
    return found.stream().findFirst().map(Entry::key);
  }

  /// A leading slash does not end a directory, so the root lists `/app/` rather than `/`.
  private static Optional<KeyRange> subdirectory(Bytes prefix, Bytes key) {
    for (int i = Math.max(1, prefix.length()); i < key.length(); i++) {
      if (key.at(i) == '/') {
        return Optional.of(KeyRange.prefix(Bytes.wrap(Arrays.copyOf(key.unsafeArray(), i + 1))));
      }
    }
    return Optional.empty();
  }

  private JsonObject directory(Visitor visitor, KeyRange keys) {
    JsonObject json = new JsonObject();
    json.addProperty("key", Wire.encode(keys.from()));
    json.addProperty(
        "count",
        visitor.readable(keys).stream()
            .mapToLong(part -> store.query(RangeQuery.of(part).countOnly()).count())
            .sum());
    return json;
  }

  /// Fills `rows`, and returns the first key of the next page.
  private Optional<Bytes> search(List<KeyRange> ranges, String text, Bytes from, JsonArray rows) {
    int searched = 0;
    List<Entry> chunk = seek(ranges, from, 0);
    while (!chunk.isEmpty()) {
      for (Entry entry : chunk) {
        boolean matches = entry.key().text().toLowerCase(Locale.ROOT).contains(text);
        if (++searched > MAX_SEARCHED_KEYS || (matches && rows.size() == PAGE_ROWS)) {
          return Optional.of(entry.key());
        }
        if (matches) {
          rows.add(Wire.metadata(entry));
        }
      }
      chunk = seek(ranges, KeyRange.only(chunk.getLast().key()).to().orElseThrow(), 0);
    }
    return Optional.empty();
  }

  /// The next keys at or after `from`; empty only if none are left.
  ///
  /// @param limit 0 for as many as fit into a chunk
  private List<Entry> seek(List<KeyRange> ranges, Bytes from, int limit) {
    return ranges.stream()
        .filter(range -> range.isBeforeEnd(from))
        .map(range -> range.contains(from) ? new KeyRange(from, range.to()) : range)
        .map(rest -> RangeQuery.of(rest).keysOnly().limit(limit))
        .map(page -> store.collect(RangeCollector.ofPage(page, CHUNK_BYTES)).entries())
        .filter(entries -> !entries.isEmpty())
        .findFirst()
        .orElse(List.of());
  }
}
