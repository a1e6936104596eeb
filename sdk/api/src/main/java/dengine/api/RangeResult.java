package dengine.api;

import java.util.List;

/// The result of a [RangeQuery].
///
/// @param revision the current revision, even if the query read a past one
/// @param entries in the order of the query
/// @param count number of keys in the range, regardless of the limit
/// @param more whether the limit left entries out
public record RangeResult(long revision, List<Entry> entries, long count, boolean more) {
  /// Makes an unmodifiable copy of `entries`.
  public RangeResult {
    entries = List.copyOf(entries);
  }
}
