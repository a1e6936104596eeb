package dengine.api;

import java.util.List;
import java.util.Optional;

/// One page of a scan, read at one revision.
///
/// @param revision the revision at which all entries of this page were read; the next page has its
///     own, later one
/// @param entries in ascending order of keys
/// @param next where the next page begins: pass it to [Scan#from]; empty after the last page
public record Page(long revision, List<KeyValue> entries, Optional<Bytes> next) {
  /// Makes an unmodifiable copy of `entries`.
  public Page {
    entries = List.copyOf(entries);
  }
}
