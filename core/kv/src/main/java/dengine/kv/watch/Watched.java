package dengine.kv.watch;

import dengine.api.Bytes;

/// What a watch covers: one key, or all keys that begin with a prefix.
///
/// @param bytes the key, or the prefix; an empty prefix covers all keys
public record Watched(Bytes bytes, boolean prefix) {

  /// One key.
  public static Watched key(Bytes key) {
    return new Watched(key, false);
  }

  /// All keys that begin with a prefix.
  public static Watched prefix(Bytes prefix) {
    return new Watched(prefix, true);
  }

  /// Nobody watches the empty key: it has the rules of access.
  boolean includes(RecordedChange change) {
    return change.keyLength() > 0 && (prefix ? change.hasPrefix(bytes) : change.hasKey(bytes));
  }
}
