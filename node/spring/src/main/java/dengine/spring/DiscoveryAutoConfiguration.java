package dengine.spring;

import static java.util.Objects.requireNonNullElse;

import dengine.api.Client;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.recipes.ServiceRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.health.CompositeHealth;
import org.springframework.boot.actuate.health.HealthComponent;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.health.actuate.endpoint.CompositeHealthDescriptor;
import org.springframework.boot.health.actuate.endpoint.HealthDescriptor;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Fallback;
import org.springframework.core.env.Environment;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/// Service discovery and registration for applications with Spring Cloud Commons.
///
/// It is off by default. Many applications have this starter for locks, and Spring Cloud Commons
/// for another registry or for something other than discovery.
@AutoConfiguration(
    after = EmbeddedEngineAutoConfiguration.class,
    beforeName = {
      "org.springframework.cloud.client.CommonsClientAutoConfiguration",
      "org.springframework.cloud.client.ReactiveCommonsClientAutoConfiguration",
      "org.springframework.cloud.client.serviceregistry.ServiceRegistryAutoConfiguration"
    })
@ConditionalOnClass(name = "org.springframework.cloud.client.discovery.DiscoveryClient")
@ConditionalOnSingleCandidate(Client.class)
@ConditionalOnBooleanProperty("dengine.discovery.enabled")
@ConditionalOnBooleanProperty(name = "spring.cloud.discovery.enabled", matchIfMissing = true)
final class DiscoveryAutoConfiguration {

  private static final String REGISTRY = "spring.cloud.service-registry.enabled";
  private static final String AUTO_REGISTRATION =
      "spring.cloud.service-registry.auto-registration.enabled";

  @Bean
  @ConditionalOnBooleanProperty(
      name = "spring.cloud.discovery.blocking.enabled",
      matchIfMissing = true)
  RegistryDiscoveryClient dengineDiscoveryClient(Client client) {
    return new RegistryDiscoveryClient(client);
  }

  /// The beans for registration are fallbacks, because Spring Cloud injects one of each type, and
  /// another registry adds its own.
  @Bean
  @Fallback
  @ConditionalOnBooleanProperty(name = REGISTRY, matchIfMissing = true)
  CloudServiceRegistry dengineServiceRegistry(Client client, DEngineProperties properties) {
    Duration timeToLive = properties.discovery().timeToLive();
    try {
      return new CloudServiceRegistry(ServiceRegistry.of(client).withTimeToLive(timeToLive));
    } catch (InvalidRequestException rejected) {
      throw DEngineProperties.invalid("dengine.discovery.time-to-live", timeToLive, rejected);
    }
  }

  @Bean
  @Fallback
  @ConditionalOnBooleanProperty(
      name = {REGISTRY, AUTO_REGISTRATION},
      matchIfMissing = true)
  LocalRegistration dengineRegistration(DEngineProperties properties, Environment environment) {
    return new LocalRegistration(properties.discovery(), environment);
  }

  @Bean
  @Fallback
  @ConditionalOnBooleanProperty(
      name = {REGISTRY, AUTO_REGISTRATION},
      matchIfMissing = true)
  AutoRegistration dengineAutoRegistration(
      CloudServiceRegistry registry,
      LocalRegistration registration,
      ObjectProvider<ApplicationHealth> actuator,
      DEngineProperties properties,
      ApplicationContext context) {
    return new AutoRegistration(
        registry,
        registration,
        actuator.getIfAvailable(() -> List::of),
        properties.discovery().healthInterval(),
        new ReportedAvailability(context, properties.readinessTimeout()));
  }

  /// Spring Boot 3.5.
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthEndpoint")
  static final class ActuatorHealth {

    @Bean
    ApplicationHealth dengineApplicationHealth(
        ObjectProvider<org.springframework.boot.actuate.health.HealthEndpoint> endpoints) {
      return () -> {
        var endpoint = endpoints.getIfUnique();
        return endpoint != null && endpoint.health() instanceof CompositeHealth all
            ? ApplicationHealth.failures(
                all.getStatus().getCode(),
                requireNonNullElse(all.getComponents(), Map.of()),
                (HealthComponent one) -> one.getStatus().getCode())
            : List.of();
      };
    }
  }

  /// Spring Boot 4.
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.boot.health.actuate.endpoint.HealthEndpoint")
  static final class ContributorHealth {

    @Bean
    ApplicationHealth dengineApplicationHealth(
        ObjectProvider<org.springframework.boot.health.actuate.endpoint.HealthEndpoint> endpoints) {
      return () -> {
        var endpoint = endpoints.getIfUnique();
        return endpoint != null && endpoint.health() instanceof CompositeHealthDescriptor all
            ? ApplicationHealth.failures(
                all.getStatus().getCode(),
                requireNonNullElse(all.getComponents(), Map.of()),
                (HealthDescriptor one) -> one.getStatus().getCode())
            : List.of();
      };
    }
  }

  /// With WebFlux on the class path, Spring Cloud's load balancer asks only reactive clients.
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "reactor.core.publisher.Flux")
  @ConditionalOnBooleanProperty(
      name = "spring.cloud.discovery.reactive.enabled",
      matchIfMissing = true)
  static final class Reactive {

    @Bean
    ReactiveDiscoveryClient dengineReactiveDiscoveryClient(Client client) {
      return new Adapter(new RegistryDiscoveryClient(client));
    }
  }

  private record Adapter(DiscoveryClient blocking) implements ReactiveDiscoveryClient {

    @Override
    public int getOrder() {
      return blocking.getOrder();
    }

    @Override
    public String description() {
      return blocking.description();
    }

    @Override
    public Flux<ServiceInstance> getInstances(String service) {
      return offload(() -> blocking.getInstances(service));
    }

    @Override
    public Flux<String> getServices() {
      return offload(blocking::getServices);
    }

    /// Spring Cloud races all reactive clients, and an early failure would win.
    private static <T> Flux<T> offload(Callable<List<T>> call) {
      return Mono.fromCallable(call)
          .onErrorComplete(DEngineException.class)
          .subscribeOn(Schedulers.boundedElastic())
          .flatMapIterable(list -> list);
    }
  }
}
