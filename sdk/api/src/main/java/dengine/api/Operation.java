package dengine.api;

import java.time.Duration;
import java.util.Optional;

/// One of the things that a [Transaction] does.
public sealed interface Operation {

  /// The key that is read or written; of a range where it begins.
  Bytes key();

  /// Stores a value.
  ///
  /// @param ttl see [Client#put(Bytes, Bytes, Duration)]; empty for a key that never expires. Of
  ///     several keys with the same time to live, each expires a millisecond after the one before
  record Put(Bytes key, Bytes value, Optional<Duration> ttl) implements Operation {}

  /// Removes a key. One that does not exist is no error.
  record Delete(Bytes key) implements Operation {}

  /// Reads a key, as the operations before it have left it.
  record Get(Bytes key) implements Operation {}

  /// Reads a range of keys, as the operations before it have left it.
  record Query(RangeQuery query) implements Operation {
    @Override
    public Bytes key() {
      return query.keys().from();
    }
  }

  /// Removes all keys of a range.
  record DeleteRange(KeyRange keys) implements Operation {
    @Override
    public Bytes key() {
      return keys.from();
    }
  }

  /// Gives a key another time to live, and leaves its value.
  ///
  /// @param ttl empty for a key that never expires
  record Touch(Bytes key, Optional<Duration> ttl) implements Operation {}

  /// Does what another transaction says. Its conditions are about the state before all operations.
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

  /// Stores a text.
  static Operation put(String key, String value) {
    return put(Bytes.of(key), Bytes.of(value));
  }

  /// Stores a value that expires, see [Client#put(Bytes, Bytes, Duration)].
  static Operation put(Bytes key, Bytes value, Duration ttl) {
    return new Put(key, value, Optional.of(ttl));
  }

  /// Stores a text that expires.
  static Operation put(String key, String value, Duration ttl) {
    return put(Bytes.of(key), Bytes.of(value), ttl);
  }

  /// Removes all keys of a range.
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
