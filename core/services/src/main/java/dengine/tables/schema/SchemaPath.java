package dengine.tables.schema;

import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.regex.Pattern;

/// A place in the stored types of a service. Its text is stored and hashed, so it must not change.
/// [dengine.json.SchemaPaths] defines the steps inside a value.
///
/// | text | place |
/// |---|---|
/// | `jobs` | a table or a cell, by its stored name |
/// | `jobs#key` | the layout of its keys |
/// | `jobs#key..id` | a component of its keys |
/// | `jobs#1.text` | a component of its rows after one conversion |
/// | `#timer<Expire>.id` | a component of a timer |
public record SchemaPath(String text) {

  private static final String STEPS_IN_VALUE = ".<[{=";
  private static final String STEPS = "#" + STEPS_IN_VALUE;
  private static final String KEY = "#key";
  private static final Pattern ROW = Pattern.compile("^[^#]+#\\d+");

  /// The layout of a table's keys.
  public static SchemaPath ofKeyLayout(String table) {
    return new SchemaPath(table + KEY);
  }

  /// The type of a table's keys.
  public static SchemaPath ofKey(String table) {
    return ofKeyLayout(table).component("");
  }

  /// The type of a table's rows after a number of conversions.
  public static SchemaPath ofRow(String table, long conversions) {
    return new SchemaPath(table + "#" + conversions);
  }

  /// Selects the paths in all the types that a table's rows have had.
  public static <V> SortedMap<String, V> inRowsOf(String table, SortedMap<String, V> paths) {
    return paths.subMap(table + "#0", table + "#:"); // the colon follows the digits
  }

  /// A component of the record at this path.
  public SchemaPath component(String name) {
    return new SchemaPath(text + "." + name);
  }

  SchemaPath constant(String name) {
    return new SchemaPath(text + "=" + name);
  }

  /// The stored name of the table.
  public String table() {
    return text.split("#", 2)[0];
  }

  boolean isTable() {
    return !text.contains("#");
  }

  boolean isInKey() {
    return text.startsWith(KEY, table().length());
  }

  /// Whether this is the type of a table's rows, or a part of it.
  boolean isInRow() {
    return ROW.matcher(text).lookingAt();
  }

  /// The steps from the row to this place, such as `.address.city`.
  String stepsInRow() {
    return ROW.matcher(text).replaceFirst("");
  }

  /// The name of the outermost variant, which is the kind of a timer or an event.
  String variant() {
    return text.substring(text.indexOf('<') + 1).split(">", 2)[0];
  }

  boolean isVariantOf(String root) {
    return text.equals(root + "<" + variant() + ">");
  }

  /// The name of the innermost component or variant, followed by any further steps.
  Optional<String> lastField() {
    int start = Math.max(text.lastIndexOf('.'), text.lastIndexOf('<')) + 1;
    return start == 0 ? Optional.empty() : Optional.of(text.substring(start).replace(">", ""));
  }

  /// The innermost record around this place; the empty path if there is none.
  SchemaPath enclosingRecord() {
    return new SchemaPath(text.substring(0, Math.max(text.lastIndexOf('.'), 0)));
  }

  /// The longest of the paths that is this one or leads to it; the empty path if there is none.
  SchemaPath nearestIn(Set<String> paths) {
    for (int end = text.length(); end > 0; end--) {
      if (endsStepAt(end) && paths.contains(text.substring(0, end))) {
        return new SchemaPath(text.substring(0, end));
      }
    }
    return new SchemaPath("");
  }

  /// Whether the other path is this one, or leads to it.
  boolean isWithin(SchemaPath other) {
    return text.startsWith(other.text) && endsStepAt(other.text.length());
  }

  private boolean endsStepAt(int position) {
    return position == text.length() || STEPS.indexOf(text.charAt(position)) >= 0;
  }

  /// The steps from an ancestor to this place.
  String stepsFrom(SchemaPath ancestor) {
    return text.substring(ancestor.text.length());
  }

  /// The name in the first step from an ancestor to this place.
  String nameBelow(SchemaPath ancestor) {
    return stepsFrom(ancestor).substring(1).split("[#.<>\\[{=]", 2)[0];
  }

  /// The name of this component; empty unless it belongs directly to the ancestor.
  Optional<String> componentOf(SchemaPath ancestor) {
    return Optional.of(stepsFrom(ancestor))
        .filter(steps -> steps.startsWith("."))
        .map(steps -> steps.substring(1))
        .filter(name -> name.chars().noneMatch(it -> STEPS_IN_VALUE.indexOf(it) >= 0));
  }
}
