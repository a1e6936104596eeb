package dengine.spring;

import java.util.List;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.StringUtils;

/// A condition that matches if a property has a non-empty value. `@ConditionalOnProperty` does not
/// detect YAML lists, and it matches the empty value that a profile uses to clear a property.
abstract class PropertyHasText extends SpringBootCondition {

  private final String property;

  private PropertyHasText(String property) {
    this.property = property;
  }

  @Override
  public ConditionOutcome getMatchOutcome(
      ConditionContext context, AnnotatedTypeMetadata metadata) {
    boolean found =
        Binder.get(context.getEnvironment())
            .bind(property, Bindable.listOf(String.class))
            .orElse(List.of())
            .stream()
            .anyMatch(StringUtils::hasText);
    ConditionMessage.Builder message = ConditionMessage.forCondition("Property " + property);
    return new ConditionOutcome(found, message.because(found ? "has a value" : "has no value"));
  }

  /// The application has a remote client.
  static final class Endpoints extends PropertyHasText {
    Endpoints() {
      super("dengine.endpoints");
    }
  }

  /// The application has an engine, in a configured directory or in a temporary one.
  static final class Directory extends PropertyHasText {
    private static final String SHORT = "dengine.embedded.directory";
    private static final String TEMPORARY = "dengine.embedded.temporary";

    Directory() {
      super(SHORT);
    }

    /// The property that enables the embedded node; the usual one if none does.
    static String propertyIn(Environment environment) {
      Binder properties = Binder.get(environment);
      if (properties.bind(TEMPORARY, Boolean.class).orElse(false)) {
        return TEMPORARY;
      }
      return Stream.of(
              SHORT, "dengine.embedded.cluster.db-root-dir", "dengine.embedded.config-file")
          .filter(name -> StringUtils.hasText(properties.bind(name, String.class).orElse("")))
          .findFirst()
          .orElse(SHORT);
    }

    @Override
    public ConditionOutcome getMatchOutcome(
        ConditionContext context, AnnotatedTypeMetadata metadata) {
      String property = propertyIn(context.getEnvironment());
      return property.equals(SHORT)
          ? super.getMatchOutcome(context, metadata)
          : ConditionOutcome.match("Property " + property + " is set");
    }
  }
}
