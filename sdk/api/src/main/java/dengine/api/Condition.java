package dengine.api;

/// A comparison on a key that decides which branch of a [Transaction] runs.
///
/// ```java
/// Condition.absent("leader")
/// Condition.unchanged(seen)                       // since it was read
/// Condition.version("job", Comparison.LESS, 3)
/// ```
public sealed interface Condition {

  /// The key that is compared, or the start of the range.
  Bytes key();

  /// The comparison operator. The stored value is on the left, and the given value on the right.
  enum Comparison {
    /// The stored value equals the given one.
    EQUAL,
    /// The stored value differs from the given one.
    NOT_EQUAL,
    /// The stored value is greater than the given one.
    GREATER,
    /// The stored value is less than the given one.
    LESS;

    /// Whether a comparison with this result satisfies the condition.
    ///
    /// @param order negative, zero or positive, as returned by [Comparable#compareTo]
    public boolean accepts(int order) {
      return switch (this) {
        case EQUAL -> order == 0;
        case NOT_EQUAL -> order != 0;
        case GREATER -> order > 0;
        case LESS -> order < 0;
      };
    }
  }

  /// A numeric attribute of a key; see [KeyValue]. It is 0 for a key that does not exist.
  enum Counter {
    /// The number of writes to the key since it was created.
    VERSION,
    /// The revision of the write that created the key.
    CREATE_REVISION,
    /// The revision of the last write to the key.
    MOD_REVISION,
    /// The id of the lease that the key is attached to.
    LEASE
  }

  /// A condition on a key's value. Values are compared as unsigned bytes. The condition is always
  /// false for a key that does not exist.
  record OfValue(Bytes key, Comparison comparison, Bytes value) implements Condition {}

  /// A condition on a numeric attribute of a key.
  ///
  /// @param number 0 or more
  record OfCounter(Bytes key, Counter counter, Comparison comparison, long number)
      implements Condition {
    /// Throws [InvalidRequestException] if `number` is negative.
    public OfCounter {
      if (number < 0) {
        throw new InvalidRequestException("number of a condition", number, "0 or more");
      }
    }
  }

  /// A condition on every key in a range. An empty range is treated like a single missing key.
  ///
  /// @param each the condition that each key must satisfy; its own key is ignored
  record OfRange(KeyRange keys, Condition each) implements Condition {
    /// Throws [InvalidRequestException] if `each` is itself a condition on a range.
    public OfRange {
      if (each instanceof OfRange) {
        throw new InvalidRequestException(
            "a range condition cannot contain another range condition");
      }
    }

    @Override
    public Bytes key() {
      return keys.from();
    }
  }

  /// Requires a condition to hold for every key in a range:
  ///
  /// ```java
  /// Condition.all(KeyRange.prefix("/jobs/"), Condition.modRevision(Bytes.EMPTY, LESS, seen + 1))
  /// ```
  ///
  /// @param each the condition that each key must satisfy; its own key is ignored
  static Condition all(KeyRange keys, Condition each) {
    return new OfRange(keys, each);
  }

  /// The key has not been written, deleted or created since it was read.
  static Condition unchanged(KeyValue seen) {
    return modRevision(seen.key(), Comparison.EQUAL, seen.modRevision());
  }

  /// The key exists.
  static Condition exists(Bytes key) {
    return version(key, Comparison.GREATER, 0);
  }

  /// The key exists.
  static Condition exists(String key) {
    return exists(Bytes.of(key));
  }

  /// The key does not exist.
  static Condition absent(Bytes key) {
    return version(key, Comparison.EQUAL, 0);
  }

  /// The key does not exist.
  static Condition absent(String key) {
    return absent(Bytes.of(key));
  }

  /// The key has this value.
  static Condition value(String key, String value) {
    return value(Bytes.of(key), Comparison.EQUAL, Bytes.of(value));
  }

  /// Compares the key's value with the given value.
  static Condition value(Bytes key, Comparison comparison, Bytes value) {
    return new OfValue(key, comparison, value);
  }

  /// Compares the key's version, which is the number of writes since it was created.
  static Condition version(Bytes key, Comparison comparison, long number) {
    return new OfCounter(key, Counter.VERSION, comparison, number);
  }

  /// Compares the key's version, which is the number of writes since it was created.
  static Condition version(String key, Comparison comparison, long number) {
    return version(Bytes.of(key), comparison, number);
  }

  /// Compares the revision at which the key was created.
  static Condition createRevision(Bytes key, Comparison comparison, long revision) {
    return new OfCounter(key, Counter.CREATE_REVISION, comparison, revision);
  }

  /// Compares the id of the key's lease, which is 0 if it has none.
  static Condition lease(Bytes key, Comparison comparison, long id) {
    return new OfCounter(key, Counter.LEASE, comparison, id);
  }

  /// Compares the revision at which the key was last modified.
  static Condition modRevision(Bytes key, Comparison comparison, long revision) {
    return new OfCounter(key, Counter.MOD_REVISION, comparison, revision);
  }
}
