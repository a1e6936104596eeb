package dengine.json;

import java.util.IdentityHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// One pass over a value, to write or hash it. Bounds the depth, and finds shared objects.
final class Visit {
  /// A value that has been visited completely, and that a [SharedShape] may refer to.
  ///
  /// @param result its number in the JSON, or its hash
  /// @param values how many values in it count toward the limit of a digest
  record Earlier(Object kind, long result, long values) {}

  /// Stands for a mutable object that is being visited, or that may not be shared.
  private static final Earlier EXCLUSIVE = new Earlier(new Object(), 0, 0);

  private final int maxDepth;
  private final @Nullable Map<Object, Earlier> seen;
  private long mutables;
  private int depth;

  Visit(Dialect dialect) {
    this.maxDepth = dialect.maxWriteDepth;
    this.seen = dialect == Dialect.STATE ? new IdentityHashMap<>() : null;
  }

  static JsonException shared(Object value) {
    return new JsonException(
        ("this mutable %s is referenced twice or is part of a cycle, and a snapshot would restore"
                + " separate copies; copy it, make it a record, or keep it in one place and refer"
                + " to it by an ID")
            .formatted(value.getClass().getTypeName()));
  }

  void mutable(Object value) throws JsonException {
    mutables++;
    if (seen != null && seen.putIfAbsent(value, EXCLUSIVE) != null) {
      throw shared(value);
    }
  }

  /// How often this pass has come across something mutable.
  long mutables() {
    return mutables;
  }

  void remember(Object value, Earlier earlier) {
    if (seen != null) {
      seen.put(value, earlier);
    }
  }

  @Nullable Earlier earlier(Object value, Object kind) {
    Earlier earlier = seen == null ? null : seen.get(value);
    if (earlier == null || !earlier.kind().equals(kind)) {
      return null;
    }
    mutables++;
    return earlier;
  }

  void descend() throws JsonException {
    if (depth == maxDepth) {
      throw JsonException.tooDeep(maxDepth);
    }
    depth++;
  }

  void ascend() {
    depth--;
  }
}
