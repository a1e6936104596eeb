package dengine.machine.service;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The top-level fields of a state in outline: simple values, and the sizes of collections. That is
/// enough to notice a forgotten field in a state whose types only the application's codec knows.
record FieldOutline(Map<String, String> fields) {

  static FieldOutline of(Object state) {
    Map<String, String> fields = new HashMap<>();
    for (Class<?> type = state.getClass(); type != null; type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
            && !field.isSynthetic()
            && field.trySetAccessible()) {
          fields.put(type.getSimpleName() + "." + field.getName(), outline(read(field, state)));
        }
      }
    }
    return new FieldOutline(fields);
  }

  private static @Nullable Object read(Field field, Object state) {
    try {
      return field.get(state);
    } catch (IllegalAccessException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private static String outline(@Nullable Object value) {
    return switch (value) {
      case null -> "null";
      case Collection<?> all -> "size " + all.size();
      case Map<?, ?> all -> "size " + all.size();
      case String text -> "text " + text.hashCode();
      case Number number -> number.toString();
      case Boolean flag -> flag.toString();
      case Enum<?> constant -> constant.name();
      default -> value.getClass().isArray() ? "size " + Array.getLength(value) : "an object";
    };
  }

  /// A field that has changed since the initial state, but is back at its initial value.
  Optional<String> lostIn(FieldOutline restored, FieldOutline initial) {
    return restored.fields.entrySet().stream()
        .filter(field -> field.getValue().equals(initial.fields.get(field.getKey())))
        .filter(field -> !field.getValue().equals(fields.get(field.getKey())))
        .map(Map.Entry::getKey)
        .sorted()
        .findFirst();
  }
}
