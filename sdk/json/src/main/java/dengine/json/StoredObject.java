package dengine.json;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The fields that a snapshot has for one object.
///
/// @param values [Members.Mark#ABSENT] for each field that the snapshot lacks
/// @param bytes the length of the object's JSON
@SuppressWarnings("ArrayRecordComponent") // never compared
record StoredObject(List<ObjectShape.Member> members, @Nullable Object[] values, long bytes) {

  /// Many objects may share one collection, and copying a large one for each would take quadratic
  /// time. A value of the object's own always has fewer parts than its JSON has bytes.
  private static final int MAX_SHARED_VALUES = 1000;

  boolean has(int field) {
    return values[field] != Members.Mark.ABSENT;
  }

  /// Whether a field is null, 0, false or empty.
  boolean isEmpty(int field) {
    Object value = values[field];
    return value == null || members.get(field).shape().isDefault(value);
  }

  /// A copy that the application's code may change without harm to the stored value.
  @Nullable Object copyOf(int field) throws IOException {
    Object value = values[field];
    if (value == null || !Mutability.mayChange(value)) {
      return value;
    }
    Shape shape = members.get(field).shape();
    Digest size = new Digest(Dialect.STATE, bytes + MAX_SHARED_VALUES);
    if (size.finish(size.part(shape, value)).isEmpty()) {
      throw new JsonException("the value is shared, and too large to copy");
    }
    JsonOutput out = new JsonOutput(Dialect.STATE, null);
    out.value(shape, value);
    return JsonInput.of(Dialect.STATE, out.toBytes()).value(shape);
  }

  /// Whether two values of a field have the same digest. False if one of them cannot be saved.
  boolean areEqual(int field, @Nullable Object one, @Nullable Object other) {
    try {
      return !(one instanceof Members.Mark || other instanceof Members.Mark)
          && digest(field, one) == digest(field, other);
    } catch (JsonException | RuntimeException unsupported) {
      return false;
    }
  }

  private long digest(int field, @Nullable Object value) throws JsonException {
    Digest digest = new Digest(Dialect.STATE, Long.MAX_VALUE);
    return digest.finish(digest.field(members.get(field), value)).orElseThrow();
  }
}
