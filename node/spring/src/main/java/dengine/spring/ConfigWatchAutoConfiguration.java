package dengine.spring;

import java.util.Set;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.util.ClassUtils;

/// Follows imported configuration, and refreshes beans if Spring Cloud Context is present.
@AutoConfiguration
@Conditional(RemoteEndpoints.AreSet.class)
final class ConfigWatchAutoConfiguration {

  @Bean
  ConfigWatch dengineConfigWatch(ConfigurableApplicationContext context) {
    boolean hasSpringCloud =
        ClassUtils.isPresent(
            "org.springframework.cloud.context.scope.refresh.RefreshScope",
            context.getClassLoader());
    return new ConfigWatch(
        context.getEnvironment(),
        hasSpringCloud ? changed -> SpringCloud.refresh(context, changed) : changed -> {});
  }

  /// Loaded only if Spring Cloud's classes are present.
  private static final class SpringCloud {

    /// Does what `ContextRefresher` does, without reading all other configuration again. There is
    /// no scope with `spring.cloud.refresh.enabled=false`.
    static void refresh(ConfigurableApplicationContext context, Set<String> changed) {
      RefreshScope scope = context.getBeanProvider(RefreshScope.class).getIfUnique();
      if (scope != null) {
        try {
          context.publishEvent(new EnvironmentChangeEvent(context, changed));
        } finally {
          scope.refreshAll(); // one invalid value must not hold back the other beans
        }
      }
    }
  }
}
