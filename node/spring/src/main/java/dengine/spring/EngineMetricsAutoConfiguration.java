package dengine.spring;

import dengine.embedded.EmbeddedNode;
import dengine.embedded.EngineMetrics;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;

/// Auto-configures engine or replica metrics, which Spring Boot binds to the meter registry.
@AutoConfiguration(after = EmbeddedEngineAutoConfiguration.class)
@ConditionalOnClass(
    name = {"dengine.embedded.EmbeddedEngine", "io.micrometer.core.instrument.binder.MeterBinder"})
@ConditionalOnSingleCandidate(EmbeddedNode.class)
final class EngineMetricsAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean
  EngineMetrics dengineEngineMetrics(EmbeddedNode node) {
    return new EngineMetrics(node);
  }
}
