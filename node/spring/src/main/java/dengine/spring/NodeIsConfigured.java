package dengine.spring;

import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.StringUtils;

/// Matches if the properties ask for a node, in a configured directory or in a temporary one.
/// `@ConditionalOnProperty` would match the empty value that a profile uses to clear a property.
final class NodeIsConfigured extends SpringBootCondition {

  private static final String DIRECTORY = "dengine.embedded.directory";
  private static final String TEMPORARY = "dengine.embedded.temporary";

  static boolean isTemporary(Environment environment) {
    return Binder.get(environment).bind(TEMPORARY, Boolean.class).orElse(false);
  }

  /// The property that enables the embedded node.
  static Optional<String> propertyIn(Environment environment) {
    if (isTemporary(environment)) {
      return Optional.of(TEMPORARY);
    }
    Binder properties = Binder.get(environment);
    return Stream.of(
            DIRECTORY, "dengine.embedded.cluster.db-root-dir", "dengine.embedded.config-file")
        .filter(name -> StringUtils.hasText(properties.bind(name, String.class).orElse("")))
        .findFirst();
  }

  @Override
  public ConditionOutcome getMatchOutcome(
      ConditionContext context, AnnotatedTypeMetadata metadata) {
    return propertyIn(context.getEnvironment())
        .map(property -> ConditionOutcome.match("Property " + property + " is set"))
        .orElseGet(() -> ConditionOutcome.noMatch("Property " + DIRECTORY + " has no value"));
  }
}
