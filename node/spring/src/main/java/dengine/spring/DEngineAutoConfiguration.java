package dengine.spring;

import java.io.IOException;
import java.util.List;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;

/// The base auto-configuration, which applies to every application that uses the starter.
@AutoConfiguration
@EnableConfigurationProperties(DEngineProperties.class)
final class DEngineAutoConfiguration {

  @Bean
  static LeaderOnlyPostProcessor dengineLeaderOnlyPostProcessor() {
    return new LeaderOnlyPostProcessor();
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static ConfigurationPropertiesBindHandlerAdvisor dengineConfigVariableExemption() {
    return Variables.ConfigExemption::new;
  }

  /// Runs before any bean is created, because a mistyped variable may be why one is missing.
  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static BeanFactoryPostProcessor dengineUnknownVariables(Environment environment) {
    return beans -> {
      UnknownVariables.check(environment);
      RemoteEndpoints.logIfIgnored(environment, beans);
    };
  }

  /// Lazy, because only an application with an embedded node has one.
  @Bean(DataDirectory.BEAN)
  @Lazy
  DataDirectory dengineDataDirectory(DEngineProperties properties) throws IOException {
    return DataDirectory.of(properties.embedded());
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static TrainingRun dengineTrainingRun(ConfigurableListableBeanFactory beans) {
    return new TrainingRun((DefaultListableBeanFactory) beans);
  }

  /// Takes the place of [EventConsumers], which needs the engine's classes.
  @Bean
  @ConditionalOnMissingClass("dengine.embedded.EmbeddedEngine")
  SmartInitializingSingleton dengineNoEventConsumers(ConfigurableListableBeanFactory beans) {
    return () -> {
      List<ConsumerMethod> methods = ConsumerMethod.findAll(beans);
      if (!methods.isEmpty()) {
        throw methods.get(0).lacksEngine();
      }
    };
  }

  /// An engine is configured whose classes are not there, or are of a newer Java. As a
  /// post-processor, it fails before an application bean can report a missing client instead.
  @Configuration(proxyBeanMethods = false)
  @Conditional(NodeIsConfigured.class)
  @ConditionalOnMissingClass("dengine.embedded.EmbeddedEngine")
  static final class EngineIsMissing implements BeanPostProcessor {

    EngineIsMissing(Environment environment) {
      String property = NodeIsConfigured.propertyIn(environment).orElseThrow();
      throw DEngineProperties.invalid(
          property,
          Binder.get(environment).bind(property, String.class).orElse(""),
          "an embedded engine needs the dependency io.dengine:dengine, and Java 21 or newer; this"
              + " is Java "
              + Runtime.version().feature());
    }
  }
}
