package dengine.json;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// One pass over a value, to write or hash it. Bounds the depth, and finds shared objects.
final class Visit {
  final Members.Sink members = new Members.Sink();

  private final int maxDepth;
  private final @Nullable Set<Object> seen;
  private int depth;

  Visit(Dialect dialect) {
    this.maxDepth = dialect.maxWriteDepth;
    this.seen =
        dialect == Dialect.STATE ? Collections.newSetFromMap(new IdentityHashMap<>()) : null;
  }

  static JsonException shared(Object value) {
    return new JsonException(
        ("this mutable %s is referenced twice or is part of a cycle, and a snapshot would restore"
                + " separate copies; keep it in one place and refer to it by an ID, or make it"
                + " immutable, for example with a record or List.copyOf")
            .formatted(value.getClass().getTypeName()));
  }

  void mutable(Object value) throws JsonException {
    if (seen != null && !seen.add(value)) {
      throw shared(value);
    }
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
