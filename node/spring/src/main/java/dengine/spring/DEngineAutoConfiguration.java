package dengine.spring;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;

/// What every application with the starter has.
@AutoConfiguration
@EnableConfigurationProperties(DEngineProperties.class)
final class DEngineAutoConfiguration {

  @Bean
  static LeaderOnlyPostProcessor dengineLeaderOnlyPostProcessor() {
    return new LeaderOnlyPostProcessor();
  }

  /// An engine is configured whose classes are not there, or are of a newer Java.
  @Configuration(proxyBeanMethods = false)
  @Conditional(PropertyHasText.Directory.class)
  @ConditionalOnMissingClass("dengine.embedded.EmbeddedEngine")
  static final class EngineIsMissing {

    EngineIsMissing(DEngineProperties properties) {
      throw DEngineProperties.invalid(
          "dengine.embedded.directory",
          String.valueOf(properties.embedded().directory()),
          "an embedded engine needs the dependency io.dengine:dengine, and Java 25 or newer; this"
              + " is Java "
              + Runtime.version().feature());
    }
  }
}
