package dengine.spring;

import dengine.api.Client;
import dengine.api.Lifecycle;
import dengine.embedded.EmbeddedClient;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedNode;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;

/// Auto-configures an embedded engine if its classes, which require Java 21, are present.
@AutoConfiguration(after = GrpcClientAutoConfiguration.class)
@ConditionalOnClass(name = "dengine.embedded.EmbeddedEngine")
final class EmbeddedEngineAutoConfiguration {

  @Bean
  @Conditional(PropertyHasText.Directory.class)
  @ConditionalOnMissingBean(EmbeddedNode.class)
  EmbeddedEngine dengineEngine(
      DEngineProperties properties,
      DataDirectory directory,
      ObjectProvider<EngineConfigCustomizer> customizers) {
    properties.requireNoEndpoints();
    return new EngineProperties(properties, directory, customizers).startEngine();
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
