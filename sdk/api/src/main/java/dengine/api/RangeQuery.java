package dengine.api;

import java.util.Optional;

/// A read of a range of keys, all at one revision:
///
/// ```java
/// RangeQuery latest =
///     RangeQuery.of(KeyRange.prefix("/jobs/")).orderBy(Order.MOD_REVISION).reversed().limit(10);
/// ```
///
/// @param keys the range
/// @param limit the maximum number of entries; 0 for all, which must fit in one response. A query
///     in ascending key order may return fewer if the entries are large; see [RangeResult#more]
/// @param revision the revision to read at; 0 for the current one. Reading a past revision requires
///     the nodes to keep history; see the manual
/// @param content what to return for each key
/// @param order the attribute to sort by
/// @param descending whether to sort in descending order
/// @param changed filters entries by mod and create revision; does not affect the count
/// @param policy the consistency of the read
public record RangeQuery(
    KeyRange keys,
    int limit,
    long revision,
    Content content,
    Order order,
    boolean descending,
    Revisions changed,
    ReadPolicy policy) {

  /// What a query returns for each key.
  public enum Content {
    /// Keys, values and metadata.
    ENTRIES,
    /// Keys and metadata, without values.
    KEYS,
    /// Only the number of keys.
    COUNT
  }

  /// What entries are ordered by.
  public enum Order {
    /// The key.
    KEY,
    /// The number of writes to the key since it was created.
    VERSION,
    /// The revision of the write that created the key.
    CREATE_REVISION,
    /// The revision of the last write to the key.
    MOD_REVISION,
    /// The value.
    VALUE
  }

  /// Inclusive bounds on a key's mod and create revisions. 0 means unbounded.
  ///
  /// @param leastMod minimum revision of the last write
  /// @param mostMod maximum revision of the last write
  /// @param leastCreate minimum revision at which the key was created
  /// @param mostCreate maximum revision at which the key was created
  public record Revisions(long leastMod, long mostMod, long leastCreate, long mostCreate) {

    /// No bounds.
    public static final Revisions ANY = new Revisions(0, 0, 0, 0);

    /// Whether a key's create and mod revisions are within the bounds.
    public boolean include(long create, long mod) {
      return mod >= leastMod
          && create >= leastCreate
          && (mostMod == 0 || mod <= mostMod)
          && (mostCreate == 0 || create <= mostCreate);
    }
  }

  /// Throws [InvalidRequestException] if `limit` or `revision` is negative.
  public RangeQuery {
    if (limit < 0) {
      throw new InvalidRequestException("limit", limit, "0 or more");
    }
    if (revision < 0) {
      throw new InvalidRequestException("revision", revision, "0 or more");
    }
  }

  /// Creates a linearizable query for all current entries in a range, in ascending key order.
  public static RangeQuery of(KeyRange keys) {
    return new RangeQuery(
        keys, 0, 0, Content.ENTRIES, Order.KEY, false, Revisions.ANY, ReadPolicy.LINEARIZABLE);
  }

  /// Returns a copy that reads at most this many entries.
  public RangeQuery limit(int maxEntries) {
    return new RangeQuery(keys, maxEntries, revision, content, order, descending, changed, policy);
  }

  /// Returns a copy that reads at a past revision.
  public RangeQuery at(long pastRevision) {
    return new RangeQuery(keys, limit, pastRevision, content, order, descending, changed, policy);
  }

  /// Returns the query for the next page, at the same revision; empty after the last page. If
  /// anything is written between pages, the nodes must keep history.
  ///
  /// @throws InvalidRequestException if the query is not sorted by key
  public Optional<RangeQuery> after(RangeResult page) {
    if (order != Order.KEY) {
      throw new InvalidRequestException("order of a paginated query", order, "KEY");
    }
    if (!page.more() || page.entries().isEmpty()) {
      return Optional.empty();
    }
    Bytes last = page.entries().get(page.entries().size() - 1).key();
    KeyRange rest =
        descending
            ? KeyRange.of(keys.from(), last)
            : new KeyRange(KeyRange.only(last).to().orElseThrow(), keys.to());
    long same = revision == 0 ? page.revision() : revision;
    return Optional.of(
        new RangeQuery(rest, limit, same, content, order, descending, changed, policy));
  }

  /// Returns a copy that omits the values.
  public RangeQuery keysOnly() {
    return with(Content.KEYS);
  }

  /// Returns a copy that only counts the keys.
  public RangeQuery countOnly() {
    return with(Content.COUNT);
  }

  private RangeQuery with(Content wanted) {
    return new RangeQuery(keys, limit, revision, wanted, order, descending, changed, policy);
  }

  /// Returns a copy that sorts by the given attribute.
  public RangeQuery orderBy(Order by) {
    return new RangeQuery(keys, limit, revision, content, by, descending, changed, policy);
  }

  /// Returns a copy with the sort order reversed.
  public RangeQuery reversed() {
    return new RangeQuery(keys, limit, revision, content, order, !descending, changed, policy);
  }

  /// Returns a copy that filters keys by their create and mod revisions.
  public RangeQuery changed(Revisions bounds) {
    return new RangeQuery(keys, limit, revision, content, order, descending, bounds, policy);
  }

  /// Returns a copy with the given read consistency.
  public RangeQuery policy(ReadPolicy freshness) {
    return new RangeQuery(keys, limit, revision, content, order, descending, changed, freshness);
  }
}
