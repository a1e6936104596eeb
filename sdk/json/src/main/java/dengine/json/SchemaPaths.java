package dengine.json;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Describes stored types as a flat list, so that two releases can be compared line by line. A path
/// grows by `.name` for a component, `<Name>` for a variant, `=NAME` for an enum constant, `[]` for
/// the elements of a collection or the values of a map, and `{}` for the keys of a map.
public final class SchemaPaths {

  /// The type of a part that was declared as removed.
  public static final String REMOVED = "removed";

  private static final int MAX_PATHS = 10_000;

  /// What a path leads to.
  ///
  /// @param type such as `record` or `long`; `Long` may be null
  /// @param owner the class whose parts the longer paths name; null if there is none
  public record Part(String type, @Nullable Class<?> owner) {}

  private final SortedMap<String, Part> parts = new TreeMap<>();

  /// Creates an empty description.
  public SchemaPaths() {}

  /// Adds a path.
  ///
  /// @throws IllegalArgumentException if there are too many
  public void add(String path, String type, @Nullable Class<?> owner) {
    Part before = parts.put(path, new Part(type, owner));
    if (before != null && before.type.equals("constant") && type.equals("constant")) {
      throw new IllegalArgumentException(
          "two enum constants are stored as " + path + "; choose another name for the new one");
    }
    if (parts.size() > MAX_PATHS) {
      throw new IllegalArgumentException(
          "the tables' types have more than " + MAX_PATHS + " components and constants");
    }
  }

  /// All paths, in ascending order.
  public SortedMap<String, Part> parts() {
    return Collections.unmodifiableSortedMap(parts);
  }
}
