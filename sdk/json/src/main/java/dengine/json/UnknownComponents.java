package dengine.json;

import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Keeps the components that a later release has added to the rows that one command reads and
/// writes. Thread-safe.
///
/// They stay with the object that was read, wherever it is written. They also pass to a new object
/// that replaces a whole row. In any other case, a new object may be a modified copy that has lost
/// them, which [#requireNoneLost] detects.
public final class UnknownComponents {

  /// @param json the names and values, as they appear in an object
  private record Unknown(Class<?> type, String json) {}

  private final IdentityHashMap<Object, Unknown> ofObjects = new IdentityHashMap<>();

  /// How often each was overwritten or deleted, minus how often it was written.
  private final Map<Unknown, Integer> missing = new HashMap<>();

  /// The classes of the objects that were written, and had no unknown components of their own.
  private final Set<Class<?>> created = new HashSet<>();

  /// Like [#missing] and [#created], for the row that is being written. Otherwise a copy that is
  /// written elsewhere would hide a loss in the row itself.
  private final Map<Unknown, Integer> missingInRow = new HashMap<>();

  private final Set<Class<?>> createdInRow = new HashSet<>();

  /// The first unknown components that were read for each class.
  private final Map<Class<?>, Unknown> first = new HashMap<>();

  /// The classes that were read with different unknown components.
  private final Set<Class<?>> varied = new HashSet<>();

  private @Nullable Class<?> lost;

  /// Creates an instance for one command.
  public UnknownComponents() {}

  /// @param replaced whether the object's row is being overwritten or deleted
  synchronized void read(Object object, String json, boolean replaced) {
    Unknown unknown = new Unknown(object.getClass(), json);
    ofObjects.put(object, unknown);
    if (!first.computeIfAbsent(unknown.type, type -> unknown).equals(unknown)) {
      varied.add(unknown.type);
    }
    if (replaced) {
      missing.merge(unknown, 1, Integer::sum);
      missingInRow.merge(unknown, 1, Integer::sum);
    }
  }

  /// What to write along with an object; null for nothing.
  ///
  /// @param predecessor the row that the object replaces, if it is a whole row
  synchronized @Nullable String write(Object object, @Nullable Object predecessor) {
    Unknown unknown = ofObjects.get(object);
    if (unknown == null) {
      created.add(object.getClass());
      createdInRow.add(object.getClass());
      if (predecessor != null && predecessor.getClass() == object.getClass()) {
        unknown = ofObjects.get(predecessor);
      }
    }
    if (unknown == null) {
      return null;
    }
    missing.merge(unknown, -1, Integer::sum);
    missingInRow.merge(unknown, -1, Integer::sum);
    return unknown.json;
  }

  /// Whether a new object of a class could be a copy of rows with different unknown components.
  public synchronized boolean isAmbiguous(Class<?> type) {
    return varied.contains(type);
  }

  /// A row has been written or deleted.
  public synchronized void endRow() {
    findLoss(missingInRow, createdInRow);
    missingInRow.clear();
    createdInRow.clear();
  }

  private void findLoss(Map<Unknown, Integer> counts, Set<Class<?>> classes) {
    counts.forEach(
        (unknown, count) -> {
          if (count > 0 && classes.contains(unknown.type)) {
            lost = unknown.type;
          }
        });
  }

  /// Checks the command after its last write.
  ///
  /// @throws IllegalStateException if it may have dropped components
  public synchronized void requireNoneLost() {
    findLoss(missing, created);
    if (lost != null) {
      throw new IllegalStateException(
          ("the command may drop components that a later release has added to a stored %s; it"
                  + " needs a leader that runs that release")
              .formatted(lost.getSimpleName()));
    }
  }
}
