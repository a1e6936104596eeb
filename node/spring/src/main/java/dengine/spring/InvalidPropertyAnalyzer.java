package dengine.spring;

import dengine.engine.spi.StorageException;
import java.net.BindException;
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
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;

/// A failure analyzer that reports which property prevented startup. Spring Boot's own analyzer
/// prints a stack trace instead if the property is missing or is a YAML list.
@Order(0) // before Spring Boot's analyzers, which also accept these failures
final class InvalidPropertyAnalyzer
    extends AbstractFailureAnalyzer<InvalidConfigurationPropertyValueException> {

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
            .map(place -> actionFor(cause, place))
            .orElse(
                isImport
                    ? "Check the import, the dengine.* properties and the servers."
                    : "Correct the dengine.* properties."),
        cause);
  }

  private static String actionFor(InvalidConfigurationPropertyValueException cause, Origin place) {
    // Only an application with an embedded node has the class StorageException.
    if (cause.getName().startsWith("dengine.embedded.")) {
      for (Throwable failure : cause.getSuppressed()) {
        if (failure instanceof StorageException) {
          return actionForData(failure, place);
        }
        if (failure.getCause() instanceof BindException bind
            && String.valueOf(bind.getMessage()).contains(" in use")) {
          return "Check whether this instance is already running. If it is not, stop the process"
              + " that uses the address, or change the property, which is set in "
              + place
              + ".";
        }
      }
    }
    return "Correct the property, which is set in " + place + ".";
  }

  /// Most problems with a directory are about its data, and choosing another one would hide them.
  private static String actionForData(Throwable failure, Origin place) {
    return "Fix the problem above. The data directory comes from "
        + place
        + ". If you choose another directory, the node starts without its current data."
        + (failure instanceof StorageException.ForeignIdentity
            ? " The property for cluster.cluster_id is dengine.embedded.cluster.cluster-id."
            : "");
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
