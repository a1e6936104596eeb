package dengine.server.config;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/// The error messages for keys that do not exist, with what the user probably meant: advice for a
/// key of the original d-engine, otherwise the most similar key.
final class UnknownKeys {

  private UnknownKeys() {}

  /// The message for a key that no setting has.
  static String message(Origin origin, String key) {
    return message(origin, key, Settings.ALL.stream().map(Setting::key).toList());
  }

  /// The message for a section that no setting is in.
  static String sectionMessage(Origin origin, String section) {
    List<String> sections =
        Settings.ALL.stream()
            .map(Setting::key)
            .<String>mapMulti(UnknownKeys::sectionsOf)
            .distinct()
            .toList();
    return message(origin, section, sections);
  }

  private static void sectionsOf(String key, Consumer<String> each) {
    for (int dot = key.indexOf('.'); dot > 0; dot = key.indexOf('.', dot + 1)) {
      each.accept(key.substring(0, dot));
    }
  }

  private static String message(Origin origin, String key, List<String> known) {
    return origin
        + ": "
        + key
        + ": unknown key"
        + LegacyKeys.adviceFor(key)
            .filter(advice -> !key.startsWith("monitoring.") || similar(key, known).isEmpty())
            .map(advice -> " (only the original d-engine has it): " + advice)
            .orElseGet(() -> suggestion(key, known));
  }

  /// `, did you mean x?` for a key with dots: the one with a similar spelling, otherwise the only
  /// one that has the same last part in another section or continues where this key ends.
  private static String suggestion(String given, Collection<String> known) {
    String similar = similar(given, known);
    List<String> elsewhere =
        known.stream()
            .filter(k -> lastPart(k).equals(lastPart(given)) || k.startsWith(given + "_"))
            .toList();
    return similar.isEmpty() && elsewhere.size() == 1
        ? ", did you mean " + elsewhere.getFirst() + "?"
        : similar;
  }

  private static String lastPart(String key) {
    return key.substring(key.lastIndexOf('.') + 1);
  }

  /// `, did you mean x?` for the known word that differs in the fewest letters, or nothing if none
  /// is similar.
  static String similar(String given, Collection<String> known) {
    return known.stream()
        .min(Comparator.<String>comparingInt(k -> distance(given, k)).thenComparing(k -> k))
        .filter(nearest -> distance(given, nearest) <= tolerance(given))
        .map(nearest -> ", did you mean " + nearest + "?")
        .orElse("");
  }

  // A third of the last part only: a third of a whole path would match quite different keys.
  private static int tolerance(String given) {
    int last = given.length() - given.lastIndexOf('.') - 1;
    return Math.max(2, last / 3);
  }

  /// The Levenshtein distance: how many letters must be changed, added or removed.
  private static int distance(String a, String b) {
    int[] previous = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      previous[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      int[] current = new int[b.length() + 1];
      current[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int change = previous[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        current[j] = Math.min(change, 1 + Math.min(previous[j], current[j - 1]));
      }
      previous = current;
    }
    return previous[b.length()];
  }
}
