package dengine.spring;

import dengine.api.Client;
import dengine.api.Lifecycle;
import dengine.embedded.EmbeddedClient;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedNode;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;

/// Auto-configures an embedded engine if its classes, which require Java 21, are present.
@AutoConfiguration(after = GrpcClientAutoConfiguration.class)
@ConditionalOnClass(name = "dengine.embedded.EmbeddedEngine")
final class EmbeddedEngineAutoConfiguration {

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static ConfigurationPropertiesBindHandlerAdvisor dengineLongFormExemption() {
    return SettingProperties.LongFormExemption::new;
  }

  @Bean
  @Conditional(PropertyHasText.Directory.class)
  @ConditionalOnMissingBean(EmbeddedNode.class)
  EmbeddedEngine dengineEngine(
      DEngineProperties properties,
      Environment environment,
      DataDirectory directory,
      ObjectProvider<EngineConfigCustomizer> customizers) {
    properties.requireNoEndpoints(PropertyHasText.Directory.propertyIn(environment));
    return new EngineProperties(properties, environment, directory, customizers).startEngine();
  }

  /// A client of its own, so that a component that closes it does not stop the engine. It works on
  /// every node.
  @Bean
  @ConditionalOnSingleCandidate(EmbeddedEngine.class)
  @ConditionalOnMissingBean(Client.class)
  EmbeddedClient dengineEmbeddedClient(EmbeddedEngine engine) {
    return engine.newClient().viaLeader();
  }

  @Bean
  @ConditionalOnSingleCandidate(EmbeddedEngine.class)
  @ConditionalOnMissingBean
  Lifecycle dengineEngineLifecycle(EmbeddedEngine engine) {
    return engine.lifecycle();
  }

  @Bean
  @ConditionalOnSingleCandidate(EmbeddedNode.class)
  LocalLeadership dengineLocalLeadership(EmbeddedNode node) {
    return node::isLeader;
  }
}
