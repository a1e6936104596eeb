package dengine.spring;

import static dengine.spring.DEngineProperties.invalid;

import dengine.server.config.ConfigException;
import dengine.server.config.EffectiveSetting;
import dengine.server.config.ServerConfig;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/// Reads the long form of each setting: `dengine.embedded.cluster.member-pattern` for
/// `cluster.member_pattern`. The names come from [ServerConfig], so a new setting needs no change
/// here.
final class SettingProperties {

  static final String PREFIX = "dengine.embedded.";

  private static final List<String> KEYS =
      ServerConfig.defaults().effective().stream().map(EffectiveSetting::key).toList();

  private static final Set<ConfigurationPropertyName> SECTIONS =
      KEYS.stream()
          .map(key -> name(key.substring(0, key.indexOf('.'))))
          .collect(Collectors.toUnmodifiableSet());

  private static final Pattern SUGGESTION = Pattern.compile("did you mean (\\S+)\\?");

  private SettingProperties() {}

  /// The property for a setting's key.
  static String property(String key) {
    return PREFIX + key.replace('_', '-');
  }

  /// The values by key, with commas between the elements of a list. Empty values are left out.
  static Map<String, String> read(Environment environment) {
    Iterable<ConfigurationPropertySource> sources = ConfigurationPropertySources.get(environment);
    sources.forEach(SettingProperties::rejectUnknown);
    Binder binder = Binder.get(environment);
    Map<String, String> values = new LinkedHashMap<>();
    for (String key : KEYS) {
      String value = read(name(key), sources, binder);
      if (!value.isBlank()) {
        values.put(key, value);
      }
    }
    return values;
  }

  /// The first source decides whether it is a list. Binding a path as a list would split it.
  private static String read(
      ConfigurationPropertyName name,
      Iterable<ConfigurationPropertySource> sources,
      Binder binder) {
    for (ConfigurationPropertySource source : sources) {
      if (source.getConfigurationProperty(name) != null) {
        return binder.bind(name, Bindable.of(String.class)).orElse("");
      }
      if (source.getConfigurationProperty(name.append("[0]")) != null) {
        return String.join(",", binder.bind(name, Bindable.listOf(String.class)).get());
      }
    }
    return "";
  }

  /// Unlike Spring Boot's check, this covers environment variables and system properties.
  private static void rejectUnknown(ConfigurationPropertySource source) {
    if (!(source instanceof IterableConfigurationPropertySource names)) {
      return;
    }
    boolean variables = source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
    for (ConfigurationPropertyName name : names) {
      if (isInSection(name) && !isKnown(name, variables)) {
        throw unknown(name);
      }
    }
  }

  private static RuntimeException unknown(ConfigurationPropertyName name) {
    String advice =
        similarKey(name.toString().substring(PREFIX.length()).replace('-', '_'))
            .map(key -> "did you mean " + property(key) + "?")
            .orElse("docs/spring-boot.md and docs/configuration.md list the settings");
    // The value may be a secret that was put in the wrong place.
    return invalid(name.toString(), "(hidden)", "there is no such setting; " + advice);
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

  private static boolean isKnown(ConfigurationPropertyName name, boolean variable) {
    int size = name.getNumberOfElements();
    ConfigurationPropertyName whole = name.isNumericIndex(size - 1) ? name.chop(size - 1) : name;
    if (KEYS.stream().map(SettingProperties::name).anyMatch(whole::equals)) {
      return true;
    }
    // A variable may have an underscore for each dash, which Spring Boot lists as a dot.
    return variable
        && (whole.equals(name("cluster.id")) // the short property cluster-id
            || KEYS.stream().map(key -> name(key.replace('_', '.'))).anyMatch(whole::equals));
  }

  /// Whether a variable is in a section of the settings, where [#read] rejects unknown names.
  static boolean isInSection(String variable) {
    return isInSection(ConfigurationPropertyName.adapt(variable, '_'));
  }

  private static boolean isInSection(ConfigurationPropertyName name) {
    return SECTIONS.stream().anyMatch(section -> section.isAncestorOf(name));
  }

  private static ConfigurationPropertyName name(String key) {
    return ConfigurationPropertyName.of(property(key));
  }

  /// Keeps Spring Boot from rejecting the long forms, which [DEngineProperties] does not bind,
  /// and replaces its errors for a misspelled name and for a hexadecimal cluster id.
  static final class LongFormExemption extends AbstractBindHandler {

    LongFormExemption(BindHandler parent) {
      super(parent);
    }

    @Override
    public @Nullable Object onFailure(
        ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
        throws Exception {
      if (name.equals(name("cluster_id")) && error instanceof ConversionFailedException failed) {
        throw invalid(
            name.toString(),
            String.valueOf(failed.getValue()),
            "this property is a decimal number; for a hexadecimal id, as the tools print it, set "
                + property("cluster.cluster_id")
                + " instead");
      }
      return super.onFailure(name, target, context, error);
    }

    @Override
    public void onFinish(
        ConfigurationPropertyName name,
        Bindable<?> target,
        BindContext context,
        @Nullable Object result)
        throws Exception {
      try {
        super.onFinish(name, target, context, result);
      } catch (UnboundConfigurationPropertiesException unbound) {
        Set<ConfigurationProperty> unknown =
            unbound.getUnboundProperties().stream()
                .filter(property -> !isInSection(property.getName()))
                .collect(Collectors.toSet());
        for (ConfigurationProperty property : new TreeSet<>(unknown)) {
          if (property.getName().toString().startsWith(PREFIX)) {
            throw unknown(property.getName());
          }
        }
        if (!unknown.isEmpty()) {
          throw new UnboundConfigurationPropertiesException(unknown);
        }
      }
    }
  }
}
