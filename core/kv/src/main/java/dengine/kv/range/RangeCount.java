package dengine.kv.range;

import dengine.api.Bytes;
import org.jspecify.annotations.Nullable;

/// Counts the keys of a range during one read. It looks the total up in a [CountCache] by the first
/// key, and caches it for that key and for the first key of the next page. Not thread-safe.
public final class RangeCount {

  private final @Nullable CountCache cache;
  private final long revision;
  private final @Nullable Bytes end;

  private long visited;

  /// The total according to the cache; 0 if it is not known.
  private long cached;

  /// The number of keys up to and including the page's last entry.
  private long throughPage;

  private @Nullable Bytes first;

  /// The key after the page's last entry, whether or not it passes the query's filter.
  private @Nullable Bytes afterPage;

  /// A count that uses no cache.
  public RangeCount() {
    this(null, 0, null);
  }

  RangeCount(@Nullable CountCache cache, long revision, @Nullable Bytes end) {
    this.cache = cache;
    this.revision = revision;
    this.end = end;
  }

  /// Whether the next call of [#add] needs the key.
  public boolean needsKey() {
    return cache != null && visited == throughPage;
  }

  /// Counts the next key.
  ///
  /// @param key may be null unless [#needsKey]
  public void add(@Nullable Bytes key) {
    if (cache != null && key != null && visited == throughPage) {
      if (visited == 0) {
        first = key;
        cached = cache.get(revision, key, end);
      } else {
        afterPage = key;
      }
    }
    visited++;
  }

  /// Notes that the last key was added to the page.
  public void extendPage() {
    throughPage = visited;
    afterPage = null;
  }

  /// Whether the total is known without visiting the remaining keys.
  public boolean isKnown() {
    return cached > 0;
  }

  /// The number of keys in the range.
  public long total() {
    return isKnown() ? cached : visited;
  }

  /// Caches the total. Unless it [#isKnown], all keys of the range must have been added.
  public void cache() {
    if (cache == null || first == null || visited == throughPage) {
      return;
    }
    if (!isKnown()) {
      cache.put(revision, first, end, visited);
    }
    if (afterPage != null) {
      cache.put(revision, afterPage, end, total() - throughPage);
    }
  }
}
