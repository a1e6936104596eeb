package dengine.spring;

import dengine.api.Lifecycle;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/// Auto-configures state events and health checks for an embedded node or a remote cluster.
@AutoConfiguration(after = EmbeddedEngineAutoConfiguration.class)
@ConditionalOnSingleCandidate(Lifecycle.class)
final class NodeStateAutoConfiguration {

  @Bean
  NodeStatePublisher dengineNodeStatePublisher(Lifecycle node, ApplicationEventPublisher events) {
    return new NodeStatePublisher(node, events);
  }

  /// Lazy, so that an application without a health indicator opens no second watch.
  @Bean
  @Lazy
  NodeHealth dengineNodeHealth(Lifecycle node) {
    return new NodeHealth(node);
  }

  /// Spring Boot 3.5.
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
  @org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator(
      "dengine")
  static final class ActuatorHealth {

    @Bean
    @ConditionalOnMissingBean(name = "dengineHealthIndicator")
    org.springframework.boot.actuate.health.HealthIndicator dengineHealthIndicator(
        NodeHealth node) {
      return () -> {
        NodeHealth.Report health = node.report();
        return new org.springframework.boot.actuate.health.Health.Builder()
            .status(health.serving() ? "UP" : "DOWN")
            .withDetails(health.details())
            .build();
      };
    }
  }

  /// Spring Boot 4.
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
  @org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator(
      "dengine")
  static final class ContributorHealth {

    @Bean
    @ConditionalOnMissingBean(name = "dengineHealthIndicator")
    org.springframework.boot.health.contributor.HealthIndicator dengineHealthIndicator(
        NodeHealth node) {
      return () -> {
        NodeHealth.Report health = node.report();
        return new org.springframework.boot.health.contributor.Health.Builder()
            .status(health.serving() ? "UP" : "DOWN")
            .withDetails(health.details())
            .build();
      };
    }
  }
}
