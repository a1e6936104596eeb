package dengine.json;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Compares the values that [SchemaJson] decodes.
final class SchemaValues {
  private static final Set<Object> ZEROS = Set.of(false, '\0', (byte) 0, (short) 0, 0, 0L, 0f, 0d);

  /// Keeps the comparison of two lists linear.
  private static final int MAX_SHIFT = 16;

  private SchemaValues() {}

  /// Converts a value so that `equals` ignores the order of a record's fields and the notation of
  /// decimals, but not the order of a map or a set.
  ///
  /// @param ignoresNulls whether a field that is null counts as absent
  static Object comparable(@Nullable Object value, boolean ignoresNulls) {
    if (value == null) {
      return Optional.empty();
    }
    if (value instanceof FieldsShape.Values record) {
      Map<String, Object> fields = new HashMap<>();
      record.forEach(
          (name, field) -> {
            if (!ignoresNulls || (field != null && !Optional.empty().equals(field))) {
              fields.put(name, comparable(field, ignoresNulls));
            }
          });
      return fields;
    }
    if (value instanceof Map<?, ?> map) {
      return Map.entry(
          comparable(map.keySet(), ignoresNulls), comparable(map.values(), ignoresNulls));
    }
    if (value instanceof Collection || value instanceof Object[] || value instanceof Optional) {
      return elements(value).stream().map(it -> comparable(it, ignoresNulls)).toList();
    }
    return value instanceof byte[] bytes
        ? Arrays.toString(bytes)
        : Objects.requireNonNullElse(Decimals.numberOf(value), value);
  }

  private static List<?> elements(@Nullable Object value) {
    if (value instanceof Collection<?> collection) {
      return new ArrayList<>(collection);
    }
    if (value instanceof Optional<?> optional) {
      return optional.stream().toList();
    }
    return value instanceof Object[] array ? Arrays.asList(array) : List.of();
  }

  /// Whether a value is null, an empty container, or the zero of a primitive type.
  static boolean isDefault(@Nullable Object value, String type) {
    return value == null
        || (value instanceof Collection<?> collection && collection.isEmpty())
        || (value instanceof Map<?, ?> map
            && map.isEmpty()
            && !(value instanceof FieldsShape.Values))
        || (Character.isLowerCase(type.charAt(0)) && ZEROS.contains(value));
  }

  /// See [SchemaJson#erasedField].
  static Optional<String> erasedField(@Nullable Object old, @Nullable Object next) {
    return find(old, next, SchemaValues::erasedIn);
  }

  private static Optional<String> erasedIn(@Nullable Object old, @Nullable Object next) {
    return old instanceof FieldsShape.Values record && next instanceof Map<?, ?> after
        ? record.keySet().stream()
            .filter(name -> !after.containsKey(name) && record.needs(name))
            .findFirst()
        : Optional.empty();
  }

  /// Describes a difference between two values, without looking inside their parts.
  interface Check {
    Optional<String> of(@Nullable Object old, @Nullable Object next);
  }

  /// The first result of a check at any depth, after the path that leads to it.
  static Optional<String> find(@Nullable Object old, @Nullable Object next, Check check) {
    Optional<String> here = check.of(old, next);
    if (here.isPresent()) {
      return here;
    }
    if (!(old instanceof Map<?, ?> before && next instanceof Map<?, ?> after)) {
      return findInElements(elements(old), elements(next), check);
    }
    for (Map.Entry<?, ?> entry : before.entrySet()) {
      Optional<String> below = find(entry.getValue(), after.get(entry.getKey()), check);
      if (below.isPresent()) {
        return Optional.of(entry.getKey() + " > " + below.get());
      }
    }
    return Optional.empty();
  }

  /// Pairs the elements that have changed, in their order. The others may only have moved.
  private static Optional<String> findInElements(List<?> old, List<?> next, Check check) {
    List<?> before = without(old, next);
    List<?> after = without(next, old);
    Optional<String> found = Optional.empty();
    for (int i = 0; i < Math.min(before.size(), after.size()) && found.isEmpty(); i++) {
      found = find(before.get(i), after.get(i), check);
    }
    // An insertion or a removal shifts the pairs.
    for (int i = 0; i < after.size() && found.isEmpty(); i++) {
      int end = after.get(i) instanceof Map ? 0 : Math.min(before.size(), i + MAX_SHIFT);
      for (int j = Math.max(0, i - MAX_SHIFT); j < end && found.isEmpty(); j++) {
        found = check.of(before.get(j), after.get(i));
      }
    }
    return found;
  }

  private static List<?> without(List<?> all, List<?> others) {
    List<?> left = new ArrayList<>(all);
    left.removeAll(new HashSet<>(others));
    return left;
  }
}
