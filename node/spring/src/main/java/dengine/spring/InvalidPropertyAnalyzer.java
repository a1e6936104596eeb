package dengine.spring;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.origin.Origin;
import org.springframework.core.env.Environment;

/// A failure analyzer that reports which property prevented startup. Spring Boot's own analyzer
/// prints a stack trace instead if the property is missing or is a YAML list.
final class InvalidPropertyAnalyzer
    extends AbstractFailureAnalyzer<InvalidConfigurationPropertyValueException> {

  private static final List<String> DIRECTORIES =
      List.of("dengine.embedded.directory", "dengine.embedded.cluster.db-root-dir");

  /// Null if an import fails, which happens before the context exists.
  private final @Nullable Environment environment;

  InvalidPropertyAnalyzer(@Nullable Environment environment) {
    this.environment = environment;
  }

  @Override
  protected @Nullable FailureAnalysis analyze(
      Throwable root, InvalidConfigurationPropertyValueException cause) {
    String name = cause.getName();
    // Imports of other kinds are left to their own analyzers.
    boolean isImport =
        name.equals(ConfigImport.PROPERTY) && String.valueOf(cause.getValue()).contains("dengine:");
    if (!name.startsWith("dengine.") && !isImport) {
      return null;
    }
    Optional<Origin> origin = origin(name);
    return new FailureAnalysis(
        name + " = \"" + cause.getValue() + "\": " + cause.getReason(),
        origin
            .map(place -> actionFor(name, place))
            .orElse(
                isImport
                    ? "Check the import, the dengine.* properties and the servers."
                    : "Correct the dengine.* properties."),
        cause);
  }

  /// Most problems with a directory are about its data, and choosing another one would hide them.
  private static String actionFor(String name, Origin place) {
    if (!DIRECTORIES.contains(name)) {
      return "Correct the property, which is set in " + place + ".";
    }
    return "Fix the problem above. A setting such as cluster.cluster_id is the property"
        + " dengine.embedded.cluster.cluster-id. The directory is set in "
        + place
        + "; if you change it, the node starts without the data that it has there.";
  }

  private Optional<Origin> origin(String name) {
    if (environment == null) {
      return Optional.empty();
    }
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      for (String written : List.of(name, name + "[0]")) {
        ConfigurationProperty found =
            source.getConfigurationProperty(ConfigurationPropertyName.of(written));
        if (found != null && found.getOrigin() != null) {
          return Optional.of(found.getOrigin());
        }
      }
    }
    return Optional.empty();
  }
}
