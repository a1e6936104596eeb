package dengine.spring;

import dengine.api.KeyValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;

/// A `dengine:` location in `spring.config.import`.
///
/// Spring Boot resolves imports before it has read profile-specific files, which may name another
/// cluster. So the loader only adds an empty marker that fixes the import's precedence, and
/// [InitialConfigLoad] adds the properties next to it. As a result, `/actuator/refresh`, which runs
/// the loader again, opens no connection and leaves the properties alone.
final class ConfigImport extends ConfigDataResource {

  static final String PROPERTY = "spring.config.import";

  private static final String SCHEME = "dengine:";

  /// What [#connectionIn] binds. Other settings may have placeholders that only an import fills.
  private static final List<String> SETTINGS =
      List.of(
          "endpoints",
          "user",
          "password",
          "password-file",
          "allow-plaintext-password",
          "server-name",
          "deadline",
          "tls",
          "config.watch",
          "embedded.temporary");

  final String prefix;
  final boolean optional;

  private ConfigImport(String prefix, boolean optional) {
    super(optional);
    this.prefix = prefix.endsWith("/") ? prefix : prefix + "/";
    this.optional = optional;
  }

  static List<ConfigImport> allIn(ConfigurableEnvironment environment) {
    return environment.getPropertySources().stream()
        .<Object>map(PropertySource::getSource)
        .filter(ConfigImport.class::isInstance)
        .map(ConfigImport.class::cast)
        .toList();
  }

  /// The settings for the imports' connection. They ignore imported properties, which could
  /// otherwise point the watch at another cluster or user than the one that was read at startup.
  static DEngineProperties connectionIn(ConfigurableEnvironment environment) {
    MutablePropertySources local = new MutablePropertySources(environment.getPropertySources());
    allIn(environment).forEach(location -> local.remove(location.toString()));
    // Spring Boot's view of all sources, through which placeholders would still reach the imports.
    environment.getPropertySources().stream()
        .filter(ConfigurationPropertySources::isAttachedConfigurationPropertySource)
        .forEach(view -> local.remove(view.getName()));
    List<ConfigurationPropertySource> sources = new ArrayList<>();
    boolean embedsNode = NodeIsConfigured.propertyIn(environment).isPresent();
    for (ConfigurationPropertySource source : ConfigurationPropertySources.from(local)) {
      var used = embedsNode ? RemoteEndpoints.withoutVariable(source) : source;
      sources.add(used.filter(ConfigImport::isNeeded));
    }
    return new Binder(sources, new PropertySourcesPlaceholdersResolver(local))
        .bindOrCreate("dengine", DEngineProperties.class);
  }

  private static boolean isNeeded(ConfigurationPropertyName name) {
    return SETTINGS.stream()
        .map(setting -> ConfigurationPropertyName.of("dengine." + setting))
        .anyMatch(setting -> setting.equals(name) || setting.isAncestorOf(name));
  }

  /// Replaces this import's properties, and returns the names of those that changed.
  Set<String> update(ConfigurableEnvironment environment, List<KeyValue> keys) {
    Map<String, Object> properties = properties(keys, "");
    String[] active = environment.getActiveProfiles();
    for (String profile : active.length > 0 ? active : environment.getDefaultProfiles()) {
      properties.putAll(properties(keys, "@" + profile + "/"));
    }
    MutablePropertySources sources = environment.getPropertySources();
    Set<String> changed = new HashSet<>(properties.keySet());
    MapPropertySource updated = new MapPropertySource(toString(), Map.copyOf(properties));
    if (sources.get(toString()) instanceof EnumerablePropertySource<?> old) {
      changed.addAll(List.of(old.getPropertyNames()));
      changed.removeIf(name -> Objects.equals(properties.get(name), old.getProperty(name)));
      sources.replace(toString(), updated);
    } else {
      sources.addBefore(markerName(), updated);
    }
    return changed;
  }

  private Map<String, Object> properties(List<KeyValue> keys, String directory) {
    String start = prefix + directory;
    Map<String, Object> properties = new HashMap<>();
    for (KeyValue key : keys) {
      String path = key.key().text();
      if (path.startsWith(start) && !path.startsWith(start + "@") && !path.endsWith("/")) {
        properties.put(path.substring(start.length()).replace('/', '.'), key.text());
      }
    }
    return properties;
  }

  private String markerName() {
    return "Import of " + this;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ConfigImport that && prefix.equals(that.prefix);
  }

  @Override
  public int hashCode() {
    return prefix.hashCode();
  }

  @Override
  public String toString() {
    return SCHEME + prefix;
  }

  static final class Resolver implements ConfigDataLocationResolver<ConfigImport> {

    @Override
    public boolean isResolvable(
        ConfigDataLocationResolverContext context, ConfigDataLocation location) {
      return location.hasPrefix(SCHEME);
    }

    @Override
    public List<ConfigImport> resolve(
        ConfigDataLocationResolverContext context, ConfigDataLocation location) {
      String prefix = location.getNonPrefixedValue(SCHEME);
      if (prefix.isBlank()) {
        throw DEngineProperties.invalid(
            PROPERTY, location, "the key prefix is missing; for example, use dengine:/config/");
      }
      if (prefix.startsWith("//")) {
        throw DEngineProperties.invalid(
            PROPERTY,
            location,
            "a location is a key prefix, as in dengine:/config/, not a URL."
                + " Put the servers in dengine.endpoints");
      }
      return List.of(new ConfigImport(prefix, location.isOptional()));
    }
  }

  static final class Loader implements ConfigDataLoader<ConfigImport> {

    @Override
    public ConfigData load(ConfigDataLoaderContext context, ConfigImport location) {
      return new ConfigData(
          List.of(
              new EnumerablePropertySource<>(location.markerName(), location) {
                @Override
                public String[] getPropertyNames() {
                  return new String[0];
                }

                @Override
                public @Nullable Object getProperty(String name) {
                  return null;
                }
              }));
    }
  }
}
