package dengine.json;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the functions that were passed to `Comparator.comparing` and its relatives. All of those
/// comparators have the same class, but serialization reveals their parts, as in [Wrappers].
final class SortKeys extends ObjectOutputStream {
  private final List<Object> functions = new ArrayList<>();

  private SortKeys() throws IOException {
    super(OutputStream.nullOutputStream());
    enableReplaceObject(true);
  }

  /// Whether two comparators are known to sort one of the elements by different keys.
  static boolean differ(
      @Nullable Comparator<?> one, @Nullable Comparator<?> other, Collection<?> elements) {
    try {
      List<Object> these = of(one);
      List<Object> those = of(other);
      for (int i = 0; i < Math.min(these.size(), those.size()); i++) {
        Object first = these.get(i);
        Object second = those.get(i);
        // Two functions that capture something may each look up keys in their own state.
        if (first.getClass() != second.getClass()
            && !(captures(first) && captures(second))
            && elements.stream().anyMatch(it -> !Objects.equals(key(first, it), key(second, it)))) {
          return true;
        }
      }
      return these.size() != those.size();
    } catch (IOException | RuntimeException unknown) {
      return false;
    }
  }

  /// Whether a comparator refers to an object, such as the empty state that it was created for.
  static boolean mayLookUpState(@Nullable Comparator<?> comparator) {
    try {
      return of(comparator).stream()
          .flatMap(function -> Stream.of(function.getClass().getDeclaredFields()))
          .filter(field -> !Modifier.isStatic(field.getModifiers()))
          .anyMatch(field -> !Scalars.includes(field.getType()));
    } catch (IOException | RuntimeException unknown) {
      return true;
    }
  }

  private static boolean captures(Object function) {
    return function.getClass().getDeclaredFields().length > 0;
  }

  private static List<Object> of(@Nullable Comparator<?> comparator) throws IOException {
    try (SortKeys parts = new SortKeys()) {
      parts.writeObject(comparator);
      return parts.functions;
    }
  }

  @SuppressWarnings("unchecked") // a wrong type makes the result unknown
  private static @Nullable Object key(Object function, @Nullable Object element) {
    if (function instanceof ToIntFunction) {
      return ((ToIntFunction<@Nullable Object>) function).applyAsInt(element);
    } else if (function instanceof ToLongFunction) {
      return ((ToLongFunction<@Nullable Object>) function).applyAsLong(element);
    } else if (function instanceof ToDoubleFunction) {
      return ((ToDoubleFunction<@Nullable Object>) function).applyAsDouble(element);
    }
    return function instanceof Function
        ? ((Function<@Nullable Object, @Nullable Object>) function).apply(element)
        : null;
  }

  @Override
  protected @Nullable Object replaceObject(Object object) {
    if (object instanceof Serializable && object.getClass().getClassLoader() == null) {
      return object;
    }
    functions.add(object);
    return null;
  }
}
