package dengine.json;

import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Verifies the JSON of a state without building that state. Everything is parsed and constructed
/// as for a restore, but a collection lets go of its items once their JSON exceeds [#MAX_BYTES].
/// It then yields [#DROPPED], and so does all that contains it.
///
/// The constructor of a record around such a collection cannot be tried that way. The writer tries
/// it instead, on read-only views of the original contents.
final class ReadBack {
  static final int MAX_BYTES = 1 << 20;

  static final Object DROPPED = new Object();

  private ReadBack() {}

  @SuppressWarnings("ReferenceEquality")
  static boolean isDropped(@Nullable Object value) {
    return value == DROPPED;
  }

  static boolean anyDropped(@Nullable Object[] values) {
    for (Object value : values) {
      if (isDropped(value)) {
        return true;
      }
    }
    return false;
  }

  /// Creates a record, and fails if its constructor changes what it was given.
  static Object create(Members access, List<ObjectShape.Member> members, @Nullable Object[] values)
      throws JsonException {
    return create(access, members, values, values);
  }

  /// @param arguments stand in for the values
  @SuppressWarnings("ReferenceEquality")
  private static Object create(
      Members access,
      List<ObjectShape.Member> members,
      @Nullable Object[] values,
      @Nullable Object[] arguments)
      throws JsonException {
    long[] given = new long[values.length];
    for (int i = 0; i < values.length; i++) {
      given[i] = hash(members.get(i).shape(), values[i]);
    }
    Object created = access.create(arguments.clone());
    @Nullable Object[] kept = access.get(created);
    for (int i = 0; i < values.length; i++) {
      Shape shape = members.get(i).shape();
      Object now = kept[i];
      boolean isReadOnlyView =
          now != null && now == arguments[i] && now != values[i] && Wrappers.isWrapper(now);
      boolean same =
          shape instanceof ScalarShape
              ? Objects.equals(values[i], now)
              : isReadOnlyView || given[i] == hash(shape, now);
      if (!same) {
        throw new JsonException("the constructor changes this value when a snapshot is restored")
            .in(members.get(i).location());
      }
    }
    return created;
  }

  /// Null is the same as an empty value, as in the digest of a state.
  static long hash(Shape shape, @Nullable Object value) {
    if (value == null || shape instanceof ScalarShape || shape.isDefault(value)) {
      return 0;
    }
    Digest digest = new Digest(Dialect.STATE, Long.MAX_VALUE);
    digest.visit.isCopy = true;
    return digest.part(shape, value);
  }

  /// Tries the constructor of a record on its own components, unless it could change them.
  static void tryConstructor(
      Members access, Class<?> type, List<ObjectShape.Member> members, @Nullable Object[] values)
      throws JsonException {
    RecordComponent[] components = type.getRecordComponents();
    @Nullable Object[] arguments = values.clone();
    for (int i = 0; i < values.length; i++) {
      Object value = values[i];
      arguments[i] = value == null ? null : readOnly(value, components[i].getType());
      if (isDropped(arguments[i])) {
        return;
      }
    }
    try {
      var unused = create(access, members, values, arguments);
    } catch (JsonException failure) {
      // These may be due to the views, which a restore would not pass.
      if (!(failure.getCause() instanceof UnsupportedOperationException
          || failure.getCause() instanceof ClassCastException)) {
        throw failure;
      }
    }
  }

  private static Object readOnly(Object value, Class<?> declared) {
    Object view = value;
    if (value instanceof NavigableMap<?, ?> map) {
      view = Collections.unmodifiableNavigableMap(map);
    } else if (value instanceof Map<?, ?> map) {
      view = Collections.unmodifiableMap(map);
    } else if (value instanceof NavigableSet<?> set) {
      view = Collections.unmodifiableNavigableSet(set);
    } else if (value instanceof Set<?> set) {
      view = Collections.unmodifiableSet(set);
    } else if (value instanceof List<?> list) {
      view = new ArrayList<>(list); // cheap, and a constructor may sort it
    } else if (value instanceof Collection<?> other) {
      view = Collections.unmodifiableCollection(other);
    } else if (declared.isArray()) {
      int length = Array.getLength(value);
      view = Array.newInstance(declared.getComponentType(), length);
      System.arraycopy(value, 0, view, 0, length);
    }
    return declared.isPrimitive() || declared.isInstance(view) ? view : DROPPED;
  }

  /// Watches the items of one collection or array while they are read.
  static final class Items {
    private final JsonInput in;
    private final List<@Nullable Object> items;
    private final long start;

    /// The number of items for each key or element.
    private final int width;

    /// Null unless two keys could be equal although the original has kept them apart.
    private final @Nullable Shape keys;

    private final LongStream.Builder hashes = LongStream.builder();
    private boolean dropping;

    /// @param container null for an array
    Items(JsonInput in, List<@Nullable Object> items, @Nullable ContainerShape container) {
      this.in = in;
      this.items = items;
      this.start = in.length();
      this.width = container != null && container.values() != null ? 2 : 1;
      boolean hashed =
          container != null
              && !(container.keys() instanceof ScalarShape)
              && Containers.comparator(container.sample()) == null
              && (container.sample() instanceof Map || container.sample() instanceof Set);
      this.keys = hashed && container != null ? container.keys() : null;
    }

    /// An element or an entry has been read.
    static void added(@Nullable Items trial) throws IOException {
      if (trial != null) {
        trial.dropIfLarge();
      }
    }

    private void dropIfLarge() throws IOException {
      dropping |=
          in.length() - start > MAX_BYTES
              || isDropped(items.get(items.size() - 1))
              || isDropped(items.get(items.size() - width));
      if (!dropping) {
        return;
      }
      for (int i = 0; keys != null && i < items.size(); i += width) {
        Object key = items.get(i);
        if (key != null && !isDropped(key) && hasEquals(key)) {
          hashes.add(hashJson(keys, key));
        }
      }
      items.clear();
    }

    /// Unlike a digest, this tells null from zero.
    private static long hashJson(Shape keys, Object key) throws IOException {
      JsonOutput out = new JsonOutput(Dialect.STATE, null);
      out.visit.isCopy = true;
      out.value(keys, key);
      return Digest.of(new String(out.toBytes(), StandardCharsets.UTF_8));
    }

    private static boolean hasEquals(Object key) {
      return key.hashCode() != System.identityHashCode(key);
    }

    /// Returns whether the items were dropped.
    boolean finish() throws JsonException {
      if (!dropping) {
        return false;
      }
      long[] sorted = hashes.build().sorted().toArray();
      for (int i = 1; i < sorted.length; i++) {
        if (sorted[i] == sorted[i - 1] && sorted[i] != 0) {
          throw new JsonException("two keys are equal, because one was changed after it was added");
        }
      }
      return true;
    }
  }
}
