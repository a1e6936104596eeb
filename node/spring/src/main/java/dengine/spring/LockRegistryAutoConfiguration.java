package dengine.spring;

import dengine.api.Client;
import dengine.api.InvalidRequestException;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.support.locks.LockRegistry;

/// Auto-configures a lock registry if Spring Integration is on the classpath.
@AutoConfiguration(after = EmbeddedEngineAutoConfiguration.class)
@ConditionalOnClass(name = "org.springframework.integration.support.locks.LockRegistry")
@ConditionalOnSingleCandidate(Client.class)
final class LockRegistryAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean(LockRegistry.class)
  DEngineLockRegistry dengineLockRegistry(Client client, DEngineProperties properties) {
    DEngineProperties.Integration locks = properties.integration();
    try {
      return new DEngineLockRegistry(client, locks.prefix(), locks.timeToLive());
    } catch (InvalidRequestException rejected) {
      throw DEngineProperties.invalid(
          "dengine.integration.time-to-live", locks.timeToLive(), rejected);
    }
  }
}
