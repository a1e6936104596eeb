package dengine.json;

import java.util.IdentityHashMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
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

  static final String SHARES =
      "it shares its contents with another collection, and they are restored as separate copies;"
          + " if commands change them, store a copy, or create the view when it is needed";

  private final int maxDepth;
  private @Nullable IdentityHashMap<Object, Earlier> seen;

  /// The collections behind wrappers, each with its wrapper.
  private @Nullable IdentityHashMap<Object, Object> viewed;

  private @Nullable Wrappers wrappers;

  /// The collections that the initializers of the state have created.
  Predicate<Object> isInitial = container -> false;

  /// Those of them that commands have changed, so that a copy cannot stand in for a view of one.
  @Nullable Object[] changing = {};

  /// See [JsonState.Listener#doubt].
  BiConsumer<String, String> doubts = (field, reason) -> {};

  /// The field that is being written.
  String location = "";

  /// Whether this is a copy of the state, whose collections need only have the right contents.
  boolean isCopy;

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
    if (viewed != null && viewed.containsKey(value)) {
      doubt(SHARES);
    }
    if (seen != null && seen.putIfAbsent(value, EXCLUSIVE) != null) {
      throw shared(value);
    }
  }

  /// The collection behind a wrapper, or the value itself.
  Object backing(Object value) {
    if (!Wrappers.isWrapper(value)) {
      return value;
    }
    wrappers = wrappers == null ? Wrappers.create() : wrappers;
    return wrappers.backing(value);
  }

  /// Reports what may or may not behave differently after a restore.
  void doubt(String reason) {
    doubts.accept(location, reason);
  }

  /// Reports it if the state can reach a wrapper's collection in another way.
  void wrapped(Object wrapper, Object backing) {
    viewed = viewed == null ? new IdentityHashMap<>() : viewed;
    Object other = viewed.put(backing, wrapper);
    if ((seen != null && seen.containsKey(backing))
        || (other != null && !(Containers.isImmutable(wrapper) && Containers.isImmutable(other)))) {
      doubt(SHARES);
    }
  }

  /// Forgets what has been visited until the result is run, for contents that appear twice.
  Runnable setAside() {
    var seenBefore = seen;
    var viewedBefore = viewed;
    seen = new IdentityHashMap<>();
    viewed = null;
    return () -> {
      seen = seenBefore;
      viewed = viewedBefore;
    };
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
