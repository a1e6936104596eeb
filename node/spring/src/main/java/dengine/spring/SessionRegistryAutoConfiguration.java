package dengine.spring;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.context.annotation.Bean;
import org.springframework.security.core.session.SessionRegistry;
import org.springframework.security.core.session.SessionRegistryImpl;
import org.springframework.session.security.SpringSessionBackedSessionRegistry;

/// Makes Spring Security's `maximumSessions` count the sessions in the cluster. Its default
/// registry sees only one instance, and never learns that a shared session has ended.
///
/// Spring Authorization Server keeps its own registry. It would put the alias of a session into
/// its tokens, and then reject a logout with the real id.
@AutoConfiguration
@ConditionalOnClass(
    name = {
      "org.springframework.security.core.session.SessionRegistry",
      "org.springframework.session.SessionRepository"
    })
@ConditionalOnMissingClass(
    "org.springframework.security.oauth2.server.authorization.OAuth2Authorization")
@ConditionalOnBean(name = "dengineSessionRepository")
final class SessionRegistryAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean
  SessionRegistry dengineSessionRegistry(ClusterSessionRepository sessions) {
    return new SpringSessionBackedSessionRegistry<>(sessions);
  }

  @Bean
  SmartInitializingSingleton dengineNoLocalSessionRegistry(ListableBeanFactory beans) {
    return () -> {
      String[] local = beans.getBeanNamesForType(SessionRegistryImpl.class);
      if (local.length > 0) {
        throw new IllegalStateException(
            ("The bean \"%s\" is a SessionRegistryImpl, which never learns that a session of"
                    + " ClusterSessions has ended, so maximumSessions would lock users out. Remove"
                    + " the bean. The starter then provides a SessionRegistry for the cluster.")
                .formatted(local[0]));
      }
    };
  }
}
