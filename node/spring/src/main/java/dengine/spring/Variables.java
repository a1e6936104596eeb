package dengine.spring;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/// The environment variables that are not empty, by their exact names. Spring's own lookup would
/// also find properties with similar names.
record Variables(Map<String, String> all) {

  static Variables of(Environment environment) {
    Map<String, String> all = new HashMap<>();
    if (environment instanceof ConfigurableEnvironment configurable) {
      for (PropertySource<?> source : configurable.getPropertySources()) {
        if (source instanceof SystemEnvironmentPropertySource system) {
          system.getSource().forEach((name, value) -> all.putIfAbsent(name, String.valueOf(value)));
        }
      }
    }
    all.values().removeIf(String::isBlank);
    return new Variables(all);
  }

  Optional<String> get(String name) {
    return Optional.ofNullable(all.get(name));
  }

  /// Keeps Spring Boot from binding `DENGINE_CONFIG` to `dengine.config`, which is a group of
  /// properties. In a configuration file, that name is still rejected as unknown.
  static final class ConfigExemption extends AbstractBindHandler {

    ConfigExemption(BindHandler parent) {
      super(parent);
    }

    @Override
    public @Nullable Object onFailure(
        ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
        throws Exception {
      return name.toString().equals("dengine.config") && error instanceof ConverterNotFoundException
          ? null
          : super.onFailure(name, target, context, error);
    }
  }
}
