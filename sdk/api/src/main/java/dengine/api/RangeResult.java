package dengine.api;

import java.util.List;

/// What a [RangeQuery] found.
///
/// @param revision the present revision, at which or after which the keys were read
/// @param entries in the order of the query
/// @param count number of keys in the range, whatever the limit
/// @param more whether the limit left entries out
public record RangeResult(long revision, List<Entry> entries, long count, boolean more) {
  public RangeResult {
    entries = List.copyOf(entries);
  }
}
