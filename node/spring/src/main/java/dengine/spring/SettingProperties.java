package dengine.spring;

import dengine.server.config.EffectiveSetting;
import dengine.server.config.ServerConfig;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/// Reads the long form of each setting: `dengine.embedded.cluster.member-pattern` for
/// `cluster.member_pattern`. The names come from [ServerConfig], so a new setting needs no change
/// here.
final class SettingProperties {

  static final String PREFIX = "dengine.embedded.";

  static final List<String> KEYS =
      ServerConfig.defaults().effective().stream().map(EffectiveSetting::key).toList();

  private static final ConfigurationPropertyName ROOT =
      ConfigurationPropertyName.of("dengine.embedded");

  /// The short properties and the long forms. Their dashes do not count in a comparison.
  private static final Set<ConfigurationPropertyName> NAMES =
      Stream.concat(
              KEYS.stream(),
              Stream.of(DEngineProperties.Embedded.class.getRecordComponents())
                  .map(component -> component.getName().toLowerCase(Locale.ROOT)))
          .map(SettingProperties::name)
          .collect(Collectors.toUnmodifiableSet());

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

  /// Unlike Spring Boot's check, this covers system properties. Variables are left to
  /// [UnknownVariables].
  private static void rejectUnknown(ConfigurationPropertySource source) {
    if (source instanceof IterableConfigurationPropertySource names
        && !(source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource)) {
      for (ConfigurationPropertyName name : names) {
        ConfigurationProperty property = source.getConfigurationProperty(name);
        if (property != null) {
          rejectUnknown(property);
        }
      }
    }
  }

  private static void rejectUnknown(ConfigurationProperty property) {
    ConfigurationPropertyName name = property.getName();
    if (ROOT.isAncestorOf(name)) {
      int last = name.getNumberOfElements() - 1;
      if (!NAMES.contains(name.isNumericIndex(last) ? name.chop(last) : name)) {
        throw UnknownSettings.forProperty(name, String.valueOf(property.getValue()));
      }
    }
  }

  /// The variable for a setting's key.
  static String variable(String key) {
    return property(key).replace("-", "").replace('.', '_').toUpperCase(Locale.ROOT);
  }

  /// Whether Spring Boot reads a long form from a variable. It also accepts an underscore for each
  /// dash, and the index of a list.
  static boolean isVariable(String name) {
    String whole = name.replaceFirst("_\\d+$", "");
    return KEYS.stream()
        .flatMap(key -> Stream.of(variable(key), variable(key.replace('_', '.'))))
        .anyMatch(whole::equals);
  }

  private static ConfigurationPropertyName name(String key) {
    return ConfigurationPropertyName.of(property(key));
  }

  /// Keeps Spring Boot from rejecting the long forms, which [DEngineProperties] does not bind,
  /// and replaces its error for a misspelled name.
  static final class LongFormExemption extends AbstractBindHandler {

    LongFormExemption(BindHandler parent) {
      super(parent);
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
        Set<ConfigurationProperty> unknown = new TreeSet<>(unbound.getUnboundProperties());
        unknown.forEach(SettingProperties::rejectUnknown);
        unknown.removeIf(property -> ROOT.isAncestorOf(property.getName()));
        if (!unknown.isEmpty()) {
          throw new UnboundConfigurationPropertiesException(unknown);
        }
      }
    }
  }
}
