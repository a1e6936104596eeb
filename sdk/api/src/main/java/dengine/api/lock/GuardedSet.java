package dengine.api.lock;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A set in insertion order that virtual threads may change. The JDK's concurrent sets and blocking
/// queues use monitors or plain locks for that. Iteration sees a snapshot. Thread-safe.
@SuppressWarnings("exports") // a module that uses this does not need JSpecify to compile
public final class GuardedSet<T> implements Iterable<T> {
  private final int capacity;
  private final BargingLock lock = new BargingLock();
  private final Set<T> elements = new LinkedHashSet<>();
  private volatile int size;

  /// Creates a set whose size is bounded elsewhere.
  public GuardedSet() {
    this(Integer.MAX_VALUE);
  }

  /// Creates a set of at most so many elements.
  public GuardedSet(int capacity) {
    this.capacity = capacity;
  }

  /// Returns false if the set is full, or already has the element.
  public boolean add(T element) {
    try (var held = lock.hold()) {
      boolean added = size < capacity && elements.add(element);
      size = elements.size();
      return added;
    }
  }

  /// Returns whether the set had the element.
  public boolean remove(T element) {
    try (var held = lock.hold()) {
      boolean removed = elements.remove(element);
      size = elements.size();
      return removed;
    }
  }

  /// Returns the oldest element, or null if there is none.
  public @Nullable T peek() {
    try (var held = lock.hold()) {
      return isEmpty() ? null : elements.iterator().next();
    }
  }

  /// Removes and returns the oldest element, or null if there is none.
  public @Nullable T poll() {
    try (var held = lock.hold()) {
      T first = peek();
      if (first != null) {
        remove(first);
      }
      return first;
    }
  }

  public int size() {
    return size;
  }

  public boolean isEmpty() {
    return size == 0;
  }

  /// Returns the current elements.
  public List<T> snapshot() {
    if (isEmpty()) {
      return List.of();
    }
    try (var held = lock.hold()) {
      return List.copyOf(elements);
    }
  }

  @Override
  public Iterator<T> iterator() {
    return snapshot().iterator();
  }
}
