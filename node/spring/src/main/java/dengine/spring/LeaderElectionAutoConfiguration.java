package dengine.spring;

import dengine.api.Client;
import java.util.Objects;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/// Auto-configures the [LeaderOnly] election for applications with a client but no embedded node.
@AutoConfiguration(after = EmbeddedEngineAutoConfiguration.class)
@ConditionalOnSingleCandidate(Client.class)
final class LeaderElectionAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean(LocalLeadership.class)
  ElectedLeadership dengineElectedLeadership(
      Client client, DEngineProperties properties, Environment environment) {
    DEngineProperties.LeaderOnly settings = properties.leaderOnly();
    String application = environment.getProperty("spring.application.name", "");
    return new ElectedLeadership(
        client,
        Objects.requireNonNullElse(settings.election(), application),
        settings.timeToLive());
  }
}
