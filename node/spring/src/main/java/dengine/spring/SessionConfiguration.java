package dengine.spring;

import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import java.time.Clock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.RuntimeBeanReference;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.session.MapSession;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.SessionRepository;
import org.springframework.session.UuidSessionIdGenerator;
import org.springframework.session.config.annotation.web.http.EnableSpringHttpSession;
import org.springframework.util.ClassUtils;
import org.springframework.web.filter.RequestContextFilter;

/// The beans that [ClusterSessions] imports.
@Configuration(proxyBeanMethods = false)
@EnableSpringHttpSession
final class SessionConfiguration {

  private static final String FOR_REQUESTS = "dengineRequestSessions";

  @Bean
  BuiltInService dengineSessionService() {
    return new BuiltInService(SessionTables.SERVICE);
  }

  @Bean
  AttributeCodec dengineSessionCodec(
      DEngineProperties properties, ConfigurableListableBeanFactory beans) {
    List<String> packages = new ArrayList<>(properties.sessions().allowedPackages());
    if (AutoConfigurationPackages.has(beans)) {
      packages.addAll(AutoConfigurationPackages.get(beans));
    }
    ClassLoader loader = beans.getBeanClassLoader();
    return new AttributeCodec(
        loader == null ? ClassUtils.getDefaultClassLoader() : loader, packages);
  }

  @Bean
  SessionIndex dengineSessionIndex(ObjectProvider<EmbeddedEngine> engines, AttributeCodec codec) {
    return new SessionIndex(serviceIn(engines), codec);
  }

  @Bean
  ClusterSessionRepository dengineSessionRepository(
      ObjectProvider<EmbeddedEngine> engines,
      SessionIndex index,
      AttributeCodec codec,
      ObjectProvider<SessionIdGenerator> ids,
      Environment environment) {
    return new ClusterSessionRepository(
        serviceIn(engines),
        index,
        codec,
        ids.getIfAvailable(UuidSessionIdGenerator::getInstance),
        timeoutIn(environment),
        Clock.systemUTC());
  }

  /// Only Spring Session's filter gets it. The application injects the full repository.
  @Bean(name = FOR_REQUESTS, autowireCandidate = false)
  RequestSessions<?> dengineRequestSessions(SessionRepository<?> sessions) {
    return new RequestSessions<>(sessions);
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static BeanFactoryPostProcessor dengineSessionFilterArgument() {
    return beans ->
        beans
            .getBeanDefinition("springSessionRepositoryFilter")
            .getConstructorArgumentValues()
            .addIndexedArgumentValue(0, new RuntimeBeanReference(FOR_REQUESTS));
  }

  @Bean
  CurrentRequestFilter dengineCurrentRequestFilter() {
    return new CurrentRequestFilter();
  }

  /// A lookup by user needs the current request, even in Spring Security's filters. This replaces
  /// Spring Boot's equivalent filter, which an application with `@EnableWebMvc` lacks.
  static final class CurrentRequestFilter extends RequestContextFilter implements Ordered {

    /// That of Spring Boot's filter: after Spring Session's, and before Spring Security's.
    @Override
    public int getOrder() {
      return -105;
    }
  }

  private static EmbeddedService<SessionTables, Void> serviceIn(
      ObjectProvider<EmbeddedEngine> engines) {
    EmbeddedEngine engine = engines.getIfUnique();
    if (engine == null) {
      throw new IllegalStateException(
          "@Import(ClusterSessions.class) needs exactly one embedded engine. Set"
              + " dengine.embedded.directory, and remove any state machine or service with plain"
              + " fields, because it takes the engine's place.");
    }
    try {
      return engine.service(SessionTables.SERVICE);
    } catch (IllegalArgumentException missing) {
      throw new IllegalStateException(
          "@Import(ClusterSessions.class) needs its service in the engine that you define. Add"
              + " .service(ClusterSessions.service()) to the builder.");
    }
  }

  /// Reads the properties itself, because their classes differ between Spring Boot 3.5 and 4.
  private static Duration timeoutIn(Environment environment) {
    for (String property : List.of("spring.session.timeout", "server.servlet.session.timeout")) {
      String text = Binder.get(environment).bind(property, String.class).orElse("").strip();
      if (!text.isEmpty()) {
        try {
          return DurationStyle.detectAndParse(text, ChronoUnit.SECONDS);
        } catch (IllegalArgumentException malformed) {
          throw DEngineProperties.invalid(property, text, malformed);
        }
      }
    }
    return MapSession.DEFAULT_MAX_INACTIVE_INTERVAL;
  }
}
