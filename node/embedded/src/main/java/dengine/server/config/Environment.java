package dengine.server.config;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Reads settings from environment variables: `DENGINE__CLUSTER__NODE_ID=2`, with two underscores
/// between section and key. The prefix `RAFT__` of the original works too. Empty variables are
/// ignored.
final class Environment {

  static final String PREFIX = "DENGINE__";
  private static final String ORIGINAL_PREFIX = "RAFT__";

  private Environment() {}

  static Map<String, RawValue> read(Map<String, String> variables, List<ConfigProblem> problems) {
    Map<String, RawValue> values = new HashMap<>();
    new TreeMap<>(variables)
        .forEach(
            (name, value) -> {
              if (!value.isBlank()) {
                read(name, value, values, problems);
              }
            });
    return values;
  }

  private static void read(
      String name, String value, Map<String, RawValue> values, List<ConfigProblem> problems) {
    String prefix =
        name.startsWith(PREFIX) ? PREFIX : name.startsWith(ORIGINAL_PREFIX) ? ORIGINAL_PREFIX : "";
    if (prefix.isEmpty()) {
      similarKey(name).ifPresent(key -> problems.add(ignored(name, key)));
      return;
    }
    String key = name.substring(prefix.length()).replace("__", ".").toLowerCase(Locale.ROOT);
    Origin origin = new Origin.InEnvironment(name);
    RawValue before = values.get(key);
    if (Settings.named(key).isEmpty()) {
      problems.add(ConfigProblem.of(origin, key, UnknownKeys.message(origin, key)));
    } else if (before != null) {
      String message =
          origin + ": " + key + ": set by " + before.origin() + " too; remove one of them";
      problems.add(ConfigProblem.of(origin, key, message));
    } else {
      values.put(key, new RawValue(value, origin));
    }
  }

  /// The key of a setting whose variable differs from this one in its underscores only.
  private static Optional<String> similarKey(String name) {
    return Settings.ALL.stream()
        .map(Setting::key)
        .filter(key -> variable(key).replace("_", "").equals(name.replace("_", "")))
        .findFirst();
  }

  private static ConfigProblem ignored(String name, String key) {
    Origin origin = new Origin.InEnvironment(name);
    String message =
        origin
            + ": is ignored, because sections are separated by two underscores: did you mean "
            + variable(key)
            + "?";
    return ConfigProblem.of(origin, key, message);
  }

  /// The name of the variable that sets a key.
  static String variable(String key) {
    return PREFIX + key.replace(".", "__").toUpperCase(Locale.ROOT);
  }
}
