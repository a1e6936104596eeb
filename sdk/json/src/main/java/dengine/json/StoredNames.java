package dengine.json;

import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The names under which the parts of an application's types are stored, where its releases have
/// renamed or removed them. A part is a component, an enum constant or a variant of a sealed
/// interface. Immutable.
public final class StoredNames {

  /// Every part is stored under its own name.
  public static final StoredNames UNCHANGED = new StoredNames(List.of());

  /// @param current null if the part was removed
  private record Change(Class<?> type, String stored, @Nullable String current) {}

  private final List<Change> changes;

  private StoredNames(List<Change> changes) {
    this.changes = changes;
  }

  /// Adds a part that is stored under an earlier name.
  public StoredNames renamed(Class<?> type, String stored, String current) {
    return with(new Change(type, stored, Objects.requireNonNull(current, "the new name")));
  }

  /// Adds a stored part that the type no longer has.
  public StoredNames removed(Class<?> type, String stored) {
    return with(new Change(type, stored, null));
  }

  private StoredNames with(Change added) {
    for (Change change : changes) {
      if (change.type == added.type
          && (change.stored.equals(added.stored)
              || added.stored.equals(change.current)
              || (added.current != null && added.current.equals(change.current)))) {
        throw new IllegalArgumentException(
            ("%s already has a declaration for \"%s\"; keep only one, with the name under which it"
                    + " was first stored")
                .formatted(added.type.getSimpleName(), change.stored));
      }
    }
    return new StoredNames(Stream.concat(changes.stream(), Stream.of(added)).toList());
  }

  /// The name under which a part is stored.
  ///
  /// @throws IllegalArgumentException if that name belongs to a renamed or removed part
  public String of(Class<?> type, String current) {
    boolean taken = false;
    for (Change change : changes) {
      if (change.type == type && current.equals(change.current)) {
        return change.stored;
      }
      taken |= change.type == type && change.stored.equals(current);
    }
    if (taken) {
      throw new IllegalArgumentException(
          ("%s has \"%s\", which is declared as renamed or removed, so old data is stored under"
                  + " that name; choose another name")
              .formatted(type.getSimpleName(), current));
    }
    return current;
  }

  /// The current name of a stored part; null if it was removed.
  public @Nullable String current(Class<?> type, String stored) {
    for (Change change : changes) {
      if (change.type == type && change.stored.equals(stored)) {
        return change.current;
      }
    }
    return stored;
  }

  /// Whether a part of any of these types was renamed or removed.
  boolean changesAny(Predicate<Class<?>> types) {
    return changes.stream().anyMatch(change -> types.test(change.type));
  }

  /// Names the declarations for a stored part that a release lacks.
  public static String advice(Class<?> owner, String kind, String name) {
    return ("%1$s lacks the stored %2$s \"%3$s\": declare .renamed(%1$s.class, \"%3$s\","
            + " \"newName\") or .removed(%1$s.class, \"%3$s\").")
        .formatted(owner.getSimpleName(), kind, name);
  }

  /// The stored names of a type's removed parts.
  public List<String> removed(Class<?> type) {
    return changes.stream()
        .filter(change -> change.type == type && change.current == null)
        .map(Change::stored)
        .toList();
  }
}
