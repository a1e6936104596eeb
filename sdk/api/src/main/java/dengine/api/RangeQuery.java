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
/// @param limit most entries to return; 0 for all, which must fit into one answer. In ascending
///     order of keys there may be fewer, if they are large: see [RangeResult#more]
/// @param revision the revision to read at; 0 for the present one. For past ones nodes have to keep
///     a history, see the manual
/// @param content what to return of each key
/// @param order which entries come first
/// @param descending whether the order is turned round
/// @param changed only keys that were written and created at such revisions; the count has the
///     others
///     as well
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

  /// What a query returns of each key.
  public enum Content {
    /// Everything.
    ENTRIES,
    /// Everything but the values.
    KEYS,
    /// Nothing: only the number of keys.
    COUNT
  }

  /// What entries are ordered by.
  public enum Order {
    KEY,
    VERSION,
    CREATE_REVISION,
    MOD_REVISION,
    VALUE
  }

  /// Bounds for revisions, all included. 0 for none.
  ///
  /// @param leastMod least revision of the last write
  /// @param mostMod greatest revision of the last write
  /// @param leastCreate least revision of the creation
  /// @param mostCreate greatest revision of the creation
  public record Revisions(long leastMod, long mostMod, long leastCreate, long mostCreate) {

    /// No bounds.
    public static final Revisions ANY = new Revisions(0, 0, 0, 0);

    /// Whether a key was created and last written at such revisions.
    public boolean include(long create, long mod) {
      return mod >= leastMod
          && create >= leastCreate
          && (mostMod == 0 || mod <= mostMod)
          && (mostCreate == 0 || create <= mostCreate);
    }
  }

  public RangeQuery {
    if (limit < 0) {
      throw new InvalidRequestException("limit", limit, "0 or more");
    }
    if (revision < 0) {
      throw new InvalidRequestException("revision", revision, "0 or more");
    }
  }

  /// All entries of a range as they are now, in ascending order of keys, linearizable.
  public static RangeQuery of(KeyRange keys) {
    return new RangeQuery(
        keys, 0, 0, Content.ENTRIES, Order.KEY, false, Revisions.ANY, ReadPolicy.LINEARIZABLE);
  }

  /// This query with at most this many entries.
  public RangeQuery limit(int most) {
    return new RangeQuery(keys, most, revision, content, order, descending, changed, policy);
  }

  /// This query at a past revision.
  public RangeQuery at(long past) {
    return new RangeQuery(keys, limit, past, content, order, descending, changed, policy);
  }

  /// The query for the entries that follow a result of this one, at the same revision; empty if
  /// there are none. If anything is written meanwhile, it needs nodes that keep a history.
  ///
  /// @throws InvalidRequestException unless the order is that of keys
  public Optional<RangeQuery> after(RangeResult page) {
    if (order != Order.KEY) {
      throw new InvalidRequestException("order of a query that is continued", order, "KEY");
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

  /// This query without values.
  public RangeQuery keysOnly() {
    return with(Content.KEYS);
  }

  /// This query for the number of keys alone.
  public RangeQuery countOnly() {
    return with(Content.COUNT);
  }

  private RangeQuery with(Content wanted) {
    return new RangeQuery(keys, limit, revision, wanted, order, descending, changed, policy);
  }

  /// This query with another order.
  public RangeQuery orderBy(Order by) {
    return new RangeQuery(keys, limit, revision, content, by, descending, changed, policy);
  }

  /// This query with its order turned round.
  public RangeQuery reversed() {
    return new RangeQuery(keys, limit, revision, content, order, !descending, changed, policy);
  }

  /// This query for keys that were created and last written at such revisions.
  public RangeQuery changed(Revisions bounds) {
    return new RangeQuery(keys, limit, revision, content, order, descending, bounds, policy);
  }

  /// This query with this consistency.
  public RangeQuery policy(ReadPolicy freshness) {
    return new RangeQuery(keys, limit, revision, content, order, descending, changed, freshness);
  }
}
