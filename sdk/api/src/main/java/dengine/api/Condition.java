package dengine.api;

/// What must be true of a key for a [Transaction] to do one thing instead of another.
///
/// ```java
/// Condition.absent("leader")
/// Condition.unchanged(seen)                       // since it was read
/// Condition.version("job", Comparison.LESS, 3)
/// ```
public sealed interface Condition {

  /// The key that is looked at; of a range where it begins.
  Bytes key();

  /// How what is there is compared to what is given: it must be…
  enum Comparison {
    EQUAL,
    NOT_EQUAL,
    GREATER,
    LESS;

    /// Whether a comparison with this result fulfils the condition.
    ///
    /// @param order below, equal to, or above 0, as of [Comparable#compareTo]
    public boolean accepts(int order) {
      return switch (this) {
        case EQUAL -> order == 0;
        case NOT_EQUAL -> order != 0;
        case GREATER -> order > 0;
        case LESS -> order < 0;
      };
    }
  }

  /// A number that the store keeps of each key, see [KeyValue]. It is 0 of a key that does not
  /// exist.
  enum Counter {
    VERSION,
    CREATE_REVISION,
    MOD_REVISION,
    /// The lease that the key ends with.
    LEASE
  }

  /// About the value. Values are compared byte by byte, as unsigned numbers. A key that does not
  /// exist has none, and fulfils no condition of this kind.
  record OfValue(Bytes key, Comparison comparison, Bytes value) implements Condition {}

  /// About a number.
  ///
  /// @param number 0 or more
  record OfCounter(Bytes key, Counter counter, Comparison comparison, long number)
      implements Condition {
    public OfCounter {
      if (number < 0) {
        throw new InvalidRequestException("number of a condition", number, "0 or more");
      }
    }
  }

  /// About every key of a range. If there is none, it is as if there were one key that does not
  /// exist.
  ///
  /// @param each what must be true of each key; its own key does not count
  record OfRange(KeyRange keys, Condition each) implements Condition {
    public OfRange {
      if (each instanceof OfRange) {
        throw new InvalidRequestException("a condition of a range cannot have another one in it");
      }
    }

    @Override
    public Bytes key() {
      return keys.from();
    }
  }

  /// The same is true of every key in a range:
  ///
  /// ```java
  /// Condition.all(KeyRange.prefix("/jobs/"), Condition.modRevision(Bytes.EMPTY, LESS, seen + 1))
  /// ```
  ///
  /// @param each whose own key does not count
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

  /// The key has a value that compares so with this one.
  static Condition value(Bytes key, Comparison comparison, Bytes value) {
    return new OfValue(key, comparison, value);
  }

  /// The key has been written so often since it was created.
  static Condition version(Bytes key, Comparison comparison, long number) {
    return new OfCounter(key, Counter.VERSION, comparison, number);
  }

  /// The key has been written so often since it was created.
  static Condition version(String key, Comparison comparison, long number) {
    return version(Bytes.of(key), comparison, number);
  }

  /// The key was created at such a revision.
  static Condition createRevision(Bytes key, Comparison comparison, long revision) {
    return new OfCounter(key, Counter.CREATE_REVISION, comparison, revision);
  }

  /// The key ends with such a lease; 0 for none.
  static Condition lease(Bytes key, Comparison comparison, long id) {
    return new OfCounter(key, Counter.LEASE, comparison, id);
  }

  /// The key was last written at such a revision.
  static Condition modRevision(Bytes key, Comparison comparison, long revision) {
    return new OfCounter(key, Counter.MOD_REVISION, comparison, revision);
  }
}
