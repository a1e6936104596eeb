package dengine.api;

import java.util.List;
import java.util.Optional;

/// The values of several keys, all read at one revision.
///
/// @param revision the revision at which they were read
/// @param values one for each requested key, in that order; empty where the key does not exist
public record Values(long revision, List<Optional<KeyValue>> values) {
  /// Makes an unmodifiable copy of `values`.
  public Values {
    values = List.copyOf(values);
  }
}
