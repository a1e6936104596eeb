package dengine.json;

import com.google.gson.Gson;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.TypeAdapter;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// What the classes of collections and maps imply about their behavior.
final class Containers {
  private static final Pattern IMMUTABLE =
      Pattern.compile(
          "Immutable|Unmodifiable|Collections\\$(Empty|Singleton|Copies)"
              + "|^kotlin\\.(collections\\.(Empty|builders\\.\\w+Builder$)|enums\\.)");

  private static final ClassValue<Boolean> IS_IMMUTABLE =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          // An application's subclass of ArrayList is mutable, whatever its name.
          return IMMUTABLE.matcher(type.getName()).find()
              && DEFAULTS.stream().noneMatch(one -> one.get().getClass().isAssignableFrom(type));
        }
      };

  /// The first of these that fits the declared type is used.
  private static final List<Supplier<Object>> DEFAULTS =
      List.of(
          ArrayList::new,
          LinkedHashSet::new,
          TreeSet::new,
          ArrayDeque::new,
          LinkedHashMap::new,
          TreeMap::new,
          ConcurrentHashMap::new,
          HashMap::new,
          HashSet::new);

  private Containers() {}

  /// Creates empty instances of a declared type.
  static Supplier<Object> factory(Gson gson, Type type) {
    Class<?> raw = Types.raw(type);
    for (Supplier<Object> factory : DEFAULTS) {
      Class<?> made = factory.get().getClass();
      if (made == raw || (Modifier.isAbstract(raw.getModifiers()) && raw.isAssignableFrom(made))) {
        return factory;
      }
    }
    TypeAdapter<Object> adapter = Members.builtIn(gson, type);
    boolean isMap = Map.class.isAssignableFrom(raw);
    return () -> raw.cast(adapter.fromJsonTree(isMap ? new JsonObject() : new JsonArray()));
  }

  static boolean isImmutable(Object container) {
    return IS_IMMUTABLE.get(container.getClass());
  }

  static boolean canRefill(@Nullable Object initial) {
    return (initial instanceof Collection || initial instanceof Map)
        && !isImmutable(initial)
        && !isView(initial)
        && !initial.getClass().getName().equals("java.util.Arrays$ArrayList");
  }

  static boolean isSequence(Object container) {
    return !(container instanceof Set || container instanceof Map || isSorted(container));
  }

  static boolean isSorted(Object container) {
    return container instanceof SortedSet
        || container instanceof SortedMap
        || container instanceof EnumSet
        || container instanceof EnumMap
        || container instanceof PriorityQueue
        || container instanceof PriorityBlockingQueue;
  }

  static @Nullable Comparator<?> comparator(Object container) {
    if (container instanceof SortedSet<?> set) {
      return set.comparator();
    }
    if (container instanceof SortedMap<?, ?> map) {
      return map.comparator();
    }
    if (container instanceof PriorityQueue<?> queue) {
      return queue.comparator();
    }
    return container instanceof PriorityBlockingQueue<?> queue ? queue.comparator() : null;
  }

  /// Fails unless the contents of `value` would behave the same in a container like `restored`.
  static void requireRestorable(Object value, Object restored) throws JsonException {
    if (value.getClass() != restored.getClass()) {
      String name = value.getClass().getName();
      if (isView(value)) {
        throw new JsonException(
            name + " is a view of another collection, and would be restored as a copy; copy it");
      }
      if (isSorted(value) != isSorted(restored)
          || isSequence(value) != isSequence(restored)
          || (value instanceof Set) != (restored instanceof Set)
          || (isLinked(value) && !isLinked(restored))
          || HiddenSettings.isStack(value) != HiddenSettings.isStack(restored)
          || !(isImmutable(value) || (isStandard(value) && isStandard(restored)))) {
        throw new JsonException(
            ("a %s would be restored as a %s; declare it with its own class, or create it in the"
                    + " initializer of a final field")
                .formatted(name, restored.getClass().getName()));
      }
    }
    requireSameComparator(value, restored);
  }

  /// Fails unless a copy in a container like `restored` can stand in for the one behind a wrapper.
  static void requireRestorableBehind(Object wrapper, Object backing, Object restored, Visit visit)
      throws JsonException {
    if (isView(backing)) {
      visit.doubt(Visit.SHARES);
      return;
    }
    if (backing instanceof IdentityHashMap) {
      throw new JsonException("an IdentityHashMap can have equal keys; use a LinkedHashMap");
    }
    if (!isImmutable(wrapper)) {
      if (isSorted(backing) != isSorted(restored)) {
        throw HiddenSettings.lost("the ordering", wrapper);
      }
      return;
    }
    Comparator<?> order = comparator(backing);
    if (order == null
        || order.equals(Comparator.naturalOrder())
        || order.equals(Comparator.reverseOrder())
        || isSorted(wrapper)) {
      return;
    }
    // A copy keeps the order of contents that never change, but it finds them with `equals`.
    if (!isSequence(restored)
        && (!isLinked(restored) || order.equals(String.CASE_INSENSITIVE_ORDER))) {
      throw HiddenSettings.lost("the ordering", wrapper);
    }
    visit.doubt("it is restored in the same order, but lookups no longer use its comparator");
  }

  static JsonException isViewed(Object container) {
    return new JsonException(
        ("this %s shares its contents with another collection, and they would be restored as"
                + (" separate copies; store a copy, or create the view in a method when it is"
                    + " needed"))
            .formatted(container.getClass().getName()));
  }

  /// Fails if the copy of a row's container would have another order, or other keys that are equal.
  static void requireSameOrder(Object value, Object restored) throws JsonException {
    if (comparator(value) != null
        || (value instanceof Queue && isSorted(value) && !isSorted(restored))) {
      throw new JsonException(
          ("a row cannot keep the ordering of this %s; store a list, or use a table whose keys"
                  + " have that order")
              .formatted(value.getClass().getName()));
    }
  }

  /// Comparators have no useful `equals`, so this compares their classes.
  static void requireSameComparator(Object value, Object restored) throws JsonException {
    Comparator<?> actual = comparator(value);
    Comparator<?> expected = comparator(restored);
    if ((actual == null || expected == null)
        ? actual != null || expected != null
        : actual.getClass() != expected.getClass()) {
      throw HiddenSettings.lost("the comparator", value);
    }
  }

  static boolean isLinked(Object container) {
    return container instanceof LinkedHashMap || container instanceof LinkedHashSet;
  }

  private static boolean isStandard(Object container) {
    return isJdk(container)
        || container.getClass().getName().equals("kotlin.collections.ArrayDeque");
  }

  private static boolean isJdk(Object container) {
    return container.getClass().getName().startsWith("java.");
  }

  /// The results of `keySet`, `values`, `subList` and the like.
  static boolean isView(Object container) {
    if (isImmutable(container) || !isJdk(container)) {
      return false;
    }
    if (container instanceof ConcurrentHashMap.KeySetView<?, ?> keys) {
      return keys.getMappedValue() == null;
    }
    Class<?> owner = container.getClass().getEnclosingClass();
    return owner != null
        && (Map.class.isAssignableFrom(owner) || Collection.class.isAssignableFrom(owner));
  }
}
