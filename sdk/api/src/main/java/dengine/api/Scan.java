package dengine.api;

import java.util.Optional;

/// A paginated prefix scan, such as `Scan.prefix("user/").limit(100)`.
///
/// @param prefix the key prefix; empty for all keys
/// @param from first key to return, as given by [Page#next]; empty to begin with the prefix
/// @param limit the maximum number of entries, 1 to [#MAX_LIMIT]. A page has fewer if it would
///     exceed the maximum response size; [Page#next] says whether there are more
/// @param policy the consistency of the read
public record Scan(Bytes prefix, Optional<Bytes> from, int limit, ReadPolicy policy) {

  /// The maximum number of entries in one page.
  public static final int MAX_LIMIT = 10_000;

  /// Throws [InvalidRequestException] unless `limit` is between 1 and [#MAX_LIMIT].
  public Scan {
    if (limit < 1 || limit > MAX_LIMIT) {
      throw new InvalidRequestException("limit", limit, "1 to " + MAX_LIMIT);
    }
  }

  /// Creates a linearizable scan of up to [#MAX_LIMIT] keys that begin with `prefix`.
  public static Scan prefix(Bytes prefix) {
    return new Scan(prefix, Optional.empty(), MAX_LIMIT, ReadPolicy.LINEARIZABLE);
  }

  /// Creates a linearizable scan of up to [#MAX_LIMIT] keys that begin with `prefix`.
  public static Scan prefix(String prefix) {
    return prefix(Bytes.of(prefix));
  }

  /// Returns a copy that reads at most this many entries.
  public Scan limit(int maxEntries) {
    return new Scan(prefix, from, maxEntries, policy);
  }

  /// Returns a copy that resumes at this key.
  public Scan from(Bytes key) {
    return new Scan(prefix, Optional.of(key), limit, policy);
  }

  /// Returns a copy with the given read consistency.
  public Scan policy(ReadPolicy freshness) {
    return new Scan(prefix, from, limit, freshness);
  }
}
