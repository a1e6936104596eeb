package dengine.spring;

import dengine.api.Client;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;

/// Auto-configures a lock provider if ShedLock is on the classpath.
@AutoConfiguration(after = EmbeddedEngineAutoConfiguration.class)
@ConditionalOnClass(name = "net.javacrumbs.shedlock.core.LockProvider")
@ConditionalOnSingleCandidate(Client.class)
final class LockProviderAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean(LockProvider.class)
  DEngineLockProvider dengineLockProvider(Client client, DEngineProperties properties) {
    return new DEngineLockProvider(client, properties.shedlock().prefix());
  }
}
