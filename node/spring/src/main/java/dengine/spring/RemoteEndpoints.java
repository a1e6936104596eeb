package dengine.spring;

import dengine.api.log.SafeLogger;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/// Reads `dengine.endpoints`. Operators export `DENGINE_ENDPOINTS` for the `dengine` command, and
/// may start an application from the same shell, so one that embeds a node ignores that variable.
final class RemoteEndpoints {

  private static final String VARIABLE = "DENGINE_ENDPOINTS";
  private static final ConfigurationPropertyName PROPERTY =
      ConfigurationPropertyName.of("dengine.endpoints");

  /// The types of the beans that are a node or need one. Their classes may be absent.
  private static final List<String> NODE_BEANS =
      List.of(
          "dengine.embedded.EmbeddedNode",
          "dengine.machine.Service",
          "dengine.machine.SimpleStateMachine",
          "dengine.spring.BuiltInService");

  private RemoteEndpoints() {}

  /// The servers of the application's `Client`; empty if it has none.
  static List<String> of(Environment environment, @Nullable ListableBeanFactory beans) {
    boolean embedsNode = embedsNode(environment, beans);
    List<ConfigurationPropertySource> sources = new ArrayList<>();
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      sources.add(embedsNode ? withoutVariable(source) : source);
    }
    return new Binder(sources, new PropertySourcesPlaceholdersResolver(environment))
        .bind(PROPERTY, Bindable.listOf(String.class)).orElse(List.of()).stream()
            .filter(StringUtils::hasText)
            .map(String::trim)
            .toList();
  }

  static ConfigurationPropertySource withoutVariable(ConfigurationPropertySource source) {
    return source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource
        ? source.filter(name -> !name.equals(PROPERTY))
        : source;
  }

  static void logIfIgnored(Environment environment, ListableBeanFactory beans) {
    if (Variables.of(environment).get(VARIABLE).isPresent() && of(environment, beans).isEmpty()) {
      SafeLogger.of(RemoteEndpoints.class.getName())
          .log(
              System.Logger.Level.INFO,
              "event=variable-ignored variable={0} detail=\"the application has no client of"
                  + " remote servers; with an embedded node, that needs the property"
                  + " dengine.endpoints\"",
              VARIABLE);
    }
  }

  private static boolean embedsNode(Environment environment, @Nullable ListableBeanFactory beans) {
    ClassLoader loader = RemoteEndpoints.class.getClassLoader();
    if (!ClassUtils.isPresent("dengine.embedded.EmbeddedEngine", loader)) {
      return false;
    }
    return NodeIsConfigured.propertyIn(environment).isPresent()
        || (beans != null
            && NODE_BEANS.stream()
                .map(name -> ClassUtils.resolveClassName(name, loader))
                .flatMap(type -> Stream.of(beans.getBeanNamesForType(type, true, false)))
                .findAny()
                .isPresent());
  }

  /// Matches if the application has a remote client.
  static final class AreSet extends SpringBootCondition {

    @Override
    public ConditionOutcome getMatchOutcome(
        ConditionContext context, AnnotatedTypeMetadata metadata) {
      return of(context.getEnvironment(), context.getBeanFactory()).isEmpty()
          ? ConditionOutcome.noMatch("Property dengine.endpoints has no value")
          : ConditionOutcome.match("Property dengine.endpoints has a value");
    }
  }
}
