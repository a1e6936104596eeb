package dengine.kv.watch;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import java.util.Arrays;
import java.util.Optional;

/// What a watch covers: one key, all keys that begin with a prefix, or a range of these.
///
/// @param bytes the key, or the prefix; an empty prefix covers all keys
/// @param range if present, only these keys of the prefix
public record Watched(Bytes bytes, boolean prefix, Optional<KeyRange> range) {

  /// One key, or all keys of a prefix.
  public Watched(Bytes bytes, boolean prefix) {
    this(bytes, prefix, Optional.empty());
  }

  /// All keys of a range. Changes find it by the prefix that its two ends share.
  public static Watched range(KeyRange keys) {
    byte[] from = keys.from().unsafeArray();
    int differ = Arrays.mismatch(from, keys.to().orElse(Bytes.EMPTY).unsafeArray());
    Bytes shared = differ < 0 ? keys.from() : Bytes.wrap(Arrays.copyOf(from, differ));
    return new Watched(shared, true, Optional.of(keys));
  }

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
    return change.keyLength() > 0
        && (prefix ? change.hasPrefix(bytes) : change.hasKey(bytes))
        && isInRange(change);
  }

  boolean isInRange(RecordedChange change) {
    return range.isEmpty() || change.isIn(range.get());
  }
}
