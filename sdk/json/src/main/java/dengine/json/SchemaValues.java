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

  private SchemaValues() {}

  /// Whether the maps in two otherwise equal values have the same order.
  static boolean haveSameOrder(@Nullable Object one, @Nullable Object other) {
    return Objects.equals(comparable(one), comparable(other));
  }

  private static Object comparable(@Nullable Object value) {
    if (value instanceof FieldsShape.Values record) {
      Map<String, Object> fields = new HashMap<>();
      record.forEach((name, field) -> fields.put(name, comparable(field)));
      return fields;
    }
    if (value instanceof Map<?, ?> map) {
      return List.of(comparable(map.keySet()), comparable(map.values()));
    }
    if (value instanceof Collection || value instanceof Object[] || value instanceof Optional) {
      return elements(value).stream().map(SchemaValues::comparable).toList();
    }
    return value instanceof byte[] bytes ? Arrays.toString(bytes) : String.valueOf(value);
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
    if (!(old instanceof Map<?, ?> before && next instanceof Map<?, ?> after)) {
      return erasedInElements(elements(old), elements(next));
    }
    for (Map.Entry<?, ?> entry : before.entrySet()) {
      String name = String.valueOf(entry.getKey());
      if (old instanceof FieldsShape.Values record
          && !after.containsKey(name)
          && record.needs(name)) {
        return Optional.of(name);
      }
      Optional<String> below = erasedField(entry.getValue(), after.get(entry.getKey()));
      if (below.isPresent()) {
        return Optional.of(name + " > " + below.get());
      }
    }
    return Optional.empty();
  }

  /// Pairs the elements that have changed, in their order. The others may only have moved.
  private static Optional<String> erasedInElements(List<?> old, List<?> next) {
    List<?> before = without(old, next);
    List<?> after = without(next, old);
    Optional<String> erased = Optional.empty();
    for (int i = 0; i < Math.min(before.size(), after.size()) && erased.isEmpty(); i++) {
      erased = erasedField(before.get(i), after.get(i));
    }
    return erased;
  }

  private static List<?> without(List<?> all, List<?> others) {
    List<?> left = new ArrayList<>(all);
    left.removeAll(new HashSet<>(others));
    return left;
  }
}
