package dengine.api;

import java.time.Duration;
import java.util.Optional;

/// A read or write within a [Transaction].
public sealed interface Operation {

  /// The key that is read or written, or the start of the range.
  Bytes key();

  /// Stores a value.
  ///
  /// @param ttl see [Client#put(Bytes, Bytes, Duration)]; empty for a key that never expires. If
  ///     several keys have the same TTL, each expires a millisecond after the one before
  record Put(Bytes key, Bytes value, Optional<Duration> ttl) implements Operation {}

  /// Deletes a key. It is not an error if the key does not exist.
  record Delete(Bytes key) implements Operation {}

  /// Reads a key. The read sees the transaction's earlier operations.
  record Get(Bytes key) implements Operation {}

  /// Reads a range of keys. The read sees the transaction's earlier operations.
  record Query(RangeQuery query) implements Operation {
    @Override
    public Bytes key() {
      return query.keys().from();
    }
  }

  /// Removes all keys in a range.
  record DeleteRange(KeyRange keys) implements Operation {
    @Override
    public Bytes key() {
      return keys.from();
    }
  }

  /// Changes a key's TTL without changing its value.
  ///
  /// @param ttl empty for a key that never expires
  record Touch(Bytes key, Optional<Duration> ttl) implements Operation {}

  /// A nested transaction. Its conditions are evaluated before any operation is applied.
  record Nested(Transaction transaction) implements Operation {
    @Override
    public Bytes key() {
      return Bytes.EMPTY;
    }
  }

  /// Stores a value.
  static Operation put(Bytes key, Bytes value) {
    return new Put(key, value, Optional.empty());
  }

  /// Stores a string.
  static Operation put(String key, String value) {
    return put(Bytes.of(key), Bytes.of(value));
  }

  /// Stores a value that expires; see [Client#put(Bytes, Bytes, Duration)].
  static Operation put(Bytes key, Bytes value, Duration ttl) {
    return new Put(key, value, Optional.of(ttl));
  }

  /// Stores a string that expires.
  static Operation put(String key, String value, Duration ttl) {
    return put(Bytes.of(key), Bytes.of(value), ttl);
  }

  /// Removes all keys in a range.
  static Operation delete(KeyRange keys) {
    return new DeleteRange(keys);
  }

  /// Reads a range of keys.
  static Operation query(RangeQuery query) {
    return new Query(query);
  }

  /// Removes a key.
  static Operation delete(Bytes key) {
    return new Delete(key);
  }

  /// Removes a key.
  static Operation delete(String key) {
    return delete(Bytes.of(key));
  }

  /// Reads a key.
  static Operation get(Bytes key) {
    return new Get(key);
  }

  /// Reads a key.
  static Operation get(String key) {
    return get(Bytes.of(key));
  }
}
