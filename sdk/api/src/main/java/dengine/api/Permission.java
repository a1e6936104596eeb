package dengine.api;

import java.util.Locale;

/// What a role may do with some keys.
///
/// @param access reading, writing, or both
/// @param range one key, all keys with one beginning, or any other range that has a key
public record Permission(Access access, KeyRange range) {

  /// What may be done. Compare-and-swap needs both, because its result says whether the value is as
  /// expected.
  public enum Access {
    READ,
    WRITE,
    READ_WRITE;

    /// Whether this permits reading.
    public boolean reads() {
      return this != WRITE;
    }

    /// Whether this permits writing.
    public boolean writes() {
      return this != READ;
    }
  }

  public Permission {
    if (!range.contains(range.from())) {
      throw new InvalidRequestException("range", range, "an end above its beginning");
    }
    if (range.isOneKey() && range.from().length() == 0) {
      throw new InvalidRequestException("key bytes", 0, "1 or more; a prefix may be empty");
    }
  }

  /// For one key, or for all keys that begin with it.
  public Permission(Access access, Bytes keys, boolean prefix) {
    this(access, prefix ? KeyRange.prefix(keys) : KeyRange.only(keys));
  }

  /// For one key.
  public static Permission key(Access access, String key) {
    return new Permission(access, Bytes.of(key), false);
  }

  /// For all keys that begin with a prefix, which may be empty.
  public static Permission prefix(Access access, String prefix) {
    return new Permission(access, Bytes.of(prefix), true);
  }

  /// Whether it is for all keys with one beginning.
  public boolean prefix() {
    return range.equals(KeyRange.prefix(range.from()));
  }

  /// The key, the prefix, or the beginning of the range.
  public Bytes keys() {
    return range.from();
  }

  /// Whether it covers this key.
  public boolean includes(Bytes key) {
    return range.contains(key);
  }

  /// Whether it covers all keys of a range.
  public boolean includesAll(KeyRange other) {
    return range.containsAll(other);
  }

  /// Whether it covers all keys with this beginning.
  public boolean includesAll(Bytes beginning) {
    return range.containsAll(KeyRange.prefix(beginning));
  }

  @Override
  public String toString() {
    String which =
        range.isOneKey() ? keys().toString() : prefix() ? keys() + "*" : range.toString();
    return access.name().toLowerCase(Locale.ROOT).replace('_', '-') + " " + which;
  }
}
