package dengine.kv.watch;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.api.WatchEvent;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A change of a key as the history keeps it: by reference. Key and value are copied only when a
/// watch gets an event of it.
///
/// @param sequence its number: changes are counted without gaps
/// @param previous the value before the change; null if there was none, or no watch wanted it
/// @param value null unless something was stored
record RecordedChange(
    long sequence,
    long revision,
    Kind kind,
    byte[] key,
    int keyAt,
    int keyLength,
    byte @Nullable [] value,
    int valueAt,
    int valueLength,
    @Nullable Bytes previous) {

  private static final int OVERHEAD_BYTES = 128;
  private static final byte[] NOTHING = {};

  enum Kind {
    PUT,
    DELETE,
    EXPIRY,

    /// A snapshot replaced the whole state of the store.
    REPLACEMENT
  }

  static RecordedChange replacement(long sequence, long revision) {
    return new RecordedChange(
        sequence, revision, Kind.REPLACEMENT, NOTHING, 0, 0, null, 0, 0, null);
  }

  /// The revision up to which the changes before this one are complete; 0 if that is unknown, since
  /// the changes that led to a replacement are.
  long completes() {
    return kind == Kind.REPLACEMENT ? 0 : revision - 1;
  }

  /// Bytes that the change keeps in memory, roughly. Key and value are usually parts of the same
  /// command, which then counts once.
  @SuppressWarnings("ReferenceEquality") // whether it is the same array, not whether it is alike
  long bytes() {
    long held = OVERHEAD_BYTES + (long) key.length;
    if (value != null && value != key) {
      held += value.length;
    }
    return previous == null ? held : held + previous.length();
  }

  /// A copy of the key.
  Bytes copyKey() {
    return Bytes.wrap(Arrays.copyOfRange(key, keyAt, keyAt + keyLength));
  }

  boolean hasKey(Bytes wanted) {
    byte[] bytes = wanted.unsafeArray();
    return Arrays.equals(key, keyAt, keyAt + keyLength, bytes, 0, bytes.length);
  }

  boolean isIn(KeyRange keys) {
    return compareKey(keys.from()) >= 0 && (keys.to().isEmpty() || compareKey(keys.to().get()) < 0);
  }

  private int compareKey(Bytes other) {
    byte[] bytes = other.unsafeArray();
    return Arrays.compareUnsigned(key, keyAt, keyAt + keyLength, bytes, 0, bytes.length);
  }

  boolean hasPrefix(Bytes prefix) {
    byte[] bytes = prefix.unsafeArray();
    return keyLength >= bytes.length
        && Arrays.equals(key, keyAt, keyAt + bytes.length, bytes, 0, bytes.length);
  }

  /// The event for watches of the key.
  ///
  /// @param ownKey a copy of the key, from [#copyKey]
  WatchEvent event(Bytes ownKey, boolean withPrevious) {
    Optional<Bytes> before = withPrevious ? Optional.ofNullable(previous) : Optional.empty();
    return switch (kind) {
      case PUT -> {
        byte[] source = value == null ? NOTHING : value;
        Bytes stored = Bytes.wrap(Arrays.copyOfRange(source, valueAt, valueAt + valueLength));
        yield new WatchEvent.Put(revision, ownKey, stored, before);
      }
      case DELETE -> new WatchEvent.Delete(revision, ownKey, before, false);
      case EXPIRY -> new WatchEvent.Delete(revision, ownKey, before, true);
      case REPLACEMENT -> throw new IllegalStateException("no change of a key");
    };
  }
}
