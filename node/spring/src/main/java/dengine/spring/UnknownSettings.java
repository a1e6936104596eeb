package dengine.spring;

import static dengine.spring.DEngineProperties.invalid;
import static dengine.spring.SettingProperties.PREFIX;

import dengine.server.config.ConfigException;
import dengine.server.config.ServerConfig;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.beans.PropertyMatches;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.util.NumberUtils;

/// The errors for an unknown name under `dengine.embedded`, with the one that was probably meant.
final class UnknownSettings {

  /// The value may be a secret that was put in the wrong place.
  private static final String HIDDEN = "(hidden)";

  private static final Pattern SUGGESTION = Pattern.compile("did you mean (\\S+)\\?");

  private UnknownSettings() {}

  static RuntimeException forProperty(ConfigurationPropertyName name, String value) {
    String advice = advice(name, value, SettingProperties::property);
    return invalid(name.toString(), HIDDEN, "there is no such setting; " + advice);
  }

  static RuntimeException forVariable(String variable, String value) {
    var name = ConfigurationPropertyName.adapt(variable.replace('.', '_'), '_');
    String advice = advice(name, value, SettingProperties::variable);
    return invalid(
        name.toString(),
        HIDDEN,
        "the variable %s is not a setting; %s If it is your own, give it another prefix."
            .formatted(variable, advice.endsWith("?") ? advice : advice + "."));
  }

  /// @param spelling turns a setting's key into its property or its variable
  private static String advice(
      ConfigurationPropertyName name, String value, UnaryOperator<String> spelling) {
    String key = (name + ".").substring(PREFIX.length()).replace('-', '_').replaceAll("\\.$", "");
    String letters = lettersOf(key);
    if (letters.equals("clusterid")) {
      return "replace it with %s=%s (the id in hexadecimal, which needs quotes in YAML)"
          .formatted(spelling.apply("cluster.cluster_id"), hexadecimal(value.strip()));
    }
    return sameLetters(letters)
        .or(() -> similarShortProperty(letters))
        .or(() -> similarKey(key))
        .map(meant -> "did you mean " + spelling.apply(meant) + "?")
        .orElse("docs/spring-boot.md and docs/configuration.md list the settings");
  }

  /// `dengine.embedded.cluster-id` was a decimal number, and the cluster must keep its id.
  private static String hexadecimal(String id) {
    try {
      return Long.toHexString(NumberUtils.parseNumber(id, Long.class));
    } catch (NumberFormatException notDecimal) {
      return id;
    }
  }

  private static String lettersOf(String key) {
    return key.replaceAll("[._]", "");
  }

  /// The key that differs only in its separators, or in the missing section `cluster`.
  private static Optional<String> sameLetters(String letters) {
    return SettingProperties.KEYS.stream()
        .filter(key -> lettersOf(key).equals(letters) || lettersOf(key).equals("cluster" + letters))
        .findFirst();
  }

  private static Optional<String> similarShortProperty(String letters) {
    var matches = PropertyMatches.forField(letters, DEngineProperties.Embedded.class);
    return Stream.of(matches.getPossibleMatches())
        .map(field -> field.replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT))
        .findFirst();
  }

  /// The suggestion that the same mistake gets in a configuration file.
  private static Optional<String> similarKey(String key) {
    try {
      ServerConfig.builder().set(key, "").build();
      return Optional.empty();
    } catch (ConfigException rejected) {
      return SUGGESTION
          .matcher(rejected.problems().get(0))
          .results()
          .map(m -> m.group(1))
          .findAny();
    }
  }
}
