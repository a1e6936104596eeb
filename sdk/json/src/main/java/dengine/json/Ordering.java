package dengine.json;

import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.PriorityBlockingQueue;
import org.jspecify.annotations.Nullable;

/// Checks that a sorted collection could be filled again with the same result. Its comparator may
/// depend on values that have changed, or may differ from that of a restored collection.
final class Ordering {

  private Ordering() {}

  /// @param restored a collection like the one that a restore would fill
  static void requireIntact(Object value, Object restored, Visit visit) throws JsonException {
    boolean isHeap = value instanceof PriorityQueue || value instanceof PriorityBlockingQueue;
    if (!isHeap && !(value instanceof SortedSet) && !(value instanceof SortedMap)) {
      return;
    }
    Collection<?> keys = value instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) value;
    try {
      // A queue loses nothing if it is out of order.
      if (!ascends(keys, Containers.comparator(value)) && !isHeap) {
        throw new JsonException(
            "the keys are no longer in order; remove one before you change what it is sorted by");
      }
    } catch (RuntimeException failure) {
      throw new JsonException("the comparator fails for one of the elements: " + failure, failure);
    }
    Comparator<?> other = Containers.comparator(restored);
    Comparator<?> own = Containers.comparator(value);
    if (Objects.equals(other, own)) {
      return;
    }
    if (SortKeys.differ(own, other, keys)) {
      throw HiddenSettings.lost("the comparator", value);
    }
    if (!isHeap && !agrees(keys, other)) {
      if (!SortKeys.mayLookUpState(other)) {
        throw HiddenSettings.lost("the comparator", value);
      }
      visit.doubt("it is restored with the comparator of its initializer, which may differ");
    }
  }

  private static boolean agrees(Collection<?> keys, @Nullable Comparator<?> other) {
    try {
      // A comparator that looks up the elements in another, empty state finds them all equal.
      return ascends(keys, other == null ? null : orEqual(other));
    } catch (RuntimeException looksAtOtherState) {
      return true;
    }
  }

  private static <T> Comparator<T> orEqual(Comparator<T> order) {
    return (one, next) -> order.compare(one, next) <= 0 ? -1 : 1;
  }

  @SuppressWarnings("unchecked") // the collection has compared its elements in the same way
  private static boolean ascends(Collection<?> keys, @Nullable Comparator<?> given) {
    Comparator<Object> order =
        given == null
            ? (one, other) -> ((Comparable<Object>) one).compareTo(other)
            : (Comparator<Object>) given;
    boolean ascends = true;
    Iterator<?> all = keys.iterator();
    if (!all.hasNext()) {
      return true;
    }
    Object previous = all.next();
    while (all.hasNext()) {
      Object next = all.next();
      // A comparator that keeps duplicates calls each of two equal elements the greater one.
      ascends &= order.compare(previous, next) < 0 || order.compare(next, previous) > 0;
      previous = next;
    }
    return ascends;
  }
}
