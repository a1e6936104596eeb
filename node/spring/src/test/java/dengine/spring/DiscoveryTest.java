package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.DEngineException;
import dengine.fixtures.network.LinkMode;
import dengine.fixtures.network.TcpProxy;
import dengine.recipes.ServiceRegistry;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.discovery.composite.CompositeDiscoveryClient;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.discovery.health.DiscoveryClientHealthIndicator;
import org.springframework.cloud.client.discovery.health.DiscoveryClientHealthIndicatorProperties;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistrationAutoConfiguration;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistryAutoConfiguration;
import org.springframework.cloud.client.serviceregistry.endpoint.ServiceRegistryEndpoint;

@Timeout(60)
class DiscoveryTest {

  @TempDir private static Path data;
  private static TestServer server;
  private static ServiceRegistry registry;

  private final ApplicationContextRunner defaults =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  DEngineAutoConfiguration.class,
                  GrpcClientAutoConfiguration.class,
                  EmbeddedEngineAutoConfiguration.class,
                  DiscoveryAutoConfiguration.class))
          .withPropertyValues(
              "dengine.endpoints=" + server.address(),
              "spring.application.name=shop",
              "server.address=127.0.0.1",
              "local.server.port=8080");

  private final ApplicationContextRunner application =
      defaults.withPropertyValues("dengine.discovery.enabled=true");

  @BeforeAll
  static void start() throws IOException {
    server = new TestServer(data);
    registry = ServiceRegistry.of(server.engine.client());
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void anInstanceIsRegisteredWithItsMetadataWhileTheContextRuns() {
    application
        .withPropertyValues("server.ssl.bundle=web", "dengine.discovery.metadata.zone=a&b=ü")
        .run(
            context -> {
              DiscoveryClient discovery = context.getBean(DiscoveryClient.class);
              await().until(() -> discovery.getServices().equals(List.of("shop")));
              ServiceInstance instance = discovery.getInstances("shop").get(0);
              assertThat(instance.getUri()).isEqualTo(URI.create("https://127.0.0.1:8080"));
              assertThat(instance.getInstanceId()).isEqualTo("127.0.0.1:8080");
              assertThat(instance.getMetadata()).isEqualTo(Map.of("zone", "a&b=ü"));
              assertThat(
                      context
                          .getBean(ReactiveDiscoveryClient.class)
                          .getInstances("shop")
                          .toIterable())
                  .containsExactly(instance);

              context.stop();
              assertThat(registry.instances("shop")).isEmpty();

              context.start();
              await().until(() -> registry.instances("shop").size() == 1);
            });
  }

  @Test
  void springCloudOnTheClassPathDoesNotTurnDiscoveryOn() {
    defaults.run(
        context ->
            assertThat(context)
                .doesNotHaveBean(AutoRegistration.class)
                .doesNotHaveBean(DiscoveryClient.class)
                .doesNotHaveBean(ReactiveDiscoveryClient.class));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void springCloudAcceptsTheRegistrationWithOrWithoutAnotherRegistry(boolean another) {
    ApplicationContextRunner registries =
        another
            ? application.withBean(
                "eureka", AutoServiceRegistration.class, () -> new AutoServiceRegistration() {})
            : application;

    registries
        .withConfiguration(AutoConfigurations.of(AutoServiceRegistrationAutoConfiguration.class))
        .withPropertyValues("spring.cloud.service-registry.auto-registration.fail-fast=true")
        .run(
            context -> {
              assertThat(context).hasNotFailed();
              await().until(() -> registry.instances("shop").size() == 1);
            });
  }

  @Test
  void theServiceRegistryEndpointKeepsWorkingOnAnotherRegistry() {
    application
        .withConfiguration(AutoConfigurations.of(ServiceRegistryAutoConfiguration.class))
        .withPropertyValues("management.endpoints.web.exposure.include=serviceregistry")
        .withBean("eureka", OtherServiceRegistry.class)
        .withBean("eurekaRegistration", OtherRegistration.class)
        .run(
            context ->
                assertThat(context.getBean(ServiceRegistryEndpoint.class).getStatus().getBody())
                    .isEqualTo("other: billing"));
  }

  @Test
  void plainAddressesAreDiscoveredAndInvalidOnesSkipped() {
    try (var plain = registry.register("a/b", "1", "[::1]:80");
        var invalid = registry.register("a/b", "2", "not an address")) {
      DiscoveryClient discovery = new RegistryDiscoveryClient(server.engine.client());

      assertThat(discovery.getServices()).containsExactly("a/b");
      assertThat(discovery.getInstances("a/b"))
          .extracting(ServiceInstance::getUri)
          .containsExactly(URI.create("http://[::1]:80"));
    }
  }

  @Test
  @Tag("slow")
  void anOutageNeitherFailsTheStartupNorHidesKnownInstances() throws IOException {
    try (TcpProxy link = server.link()) {
      link.mode(new LinkMode.Refuse());
      application
          .withPropertyValues("dengine.endpoints=" + link.address(), "dengine.deadline=1s")
          .run(
              context -> {
                DiscoveryClient discovery = context.getBean(DiscoveryClient.class);
                assertThatThrownBy(() -> discovery.getInstances("shop"))
                    .isInstanceOf(DEngineException.class);
                link.mode(new LinkMode.Pass());
                await()
                    .atMost(Duration.ofSeconds(40))
                    .ignoreExceptions()
                    .until(() -> discovery.getInstances("shop").size() == 1);

                link.mode(new LinkMode.Refuse());
                link.cut();
                assertThat(discovery.getInstances("shop")).hasSize(1);
                link.mode(new LinkMode.Pass());
              });
      await().atMost(Duration.ofSeconds(15)).until(() -> registry.services().isEmpty());
    }
  }

  static class OtherRegistration extends DefaultServiceInstance implements Registration {

    OtherRegistration() {
      super("1", "billing", "127.0.0.1", 80, false);
    }
  }

  record OtherServiceRegistry()
      implements org.springframework.cloud.client.serviceregistry.ServiceRegistry<Registration> {

    @Override
    public void register(Registration registration) {}

    @Override
    public void deregister(Registration registration) {}

    @Override
    public void close() {}

    @Override
    public void setStatus(Registration registration, String status) {}

    @Override
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Spring Cloud's signature
    public <T> T getStatus(Registration registration) {
      return (T) ("other: " + registration.getServiceId());
    }
  }

  private record OtherRegistry() implements DiscoveryClient {

    @Override
    public String description() {
      return "other";
    }

    @Override
    public List<ServiceInstance> getInstances(String service) {
      return List.of(new DefaultServiceInstance("1", service, "127.0.0.1", 80, false));
    }

    @Override
    public List<String> getServices() {
      return List.of("billing");
    }
  }

  private ApplicationContextRunner lookupsOver(TcpProxy link, String deadline) {
    return application.withPropertyValues(
        "spring.application.name=",
        "dengine.endpoints=" + link.address(),
        "dengine.deadline=" + deadline);
  }

  @Test
  void anOutageDoesNotBreakLookupsInAnotherRegistry() throws IOException {
    try (TcpProxy link = server.link()) {
      link.mode(new LinkMode.Refuse());
      lookupsOver(link, "100ms")
          .run(
              context -> {
                DiscoveryClient both =
                    new CompositeDiscoveryClient(
                        Arrays.asList(context.getBean(DiscoveryClient.class), new OtherRegistry()));

                assertThat(both.getInstances("billing")).hasSize(1);
                assertThat(both.getServices()).containsExactly("billing");
              });
    }
  }

  @Test
  void aFailedReactiveLookupLetsASlowerRegistryRespond() throws IOException {
    try (TcpProxy link = server.link()) {
      link.mode(new LinkMode.Refuse());
      lookupsOver(link, "100ms")
          .run(
              context -> {
                ReactiveDiscoveryClient discovery = context.getBean(ReactiveDiscoveryClient.class);

                assertThat(discovery.getInstances("billing").collectList().block()).isEmpty();
              });
    }
  }

  @Test
  void nextToAnotherRegistryHealthChecksDoNotWaitForTheDeadline() throws IOException {
    try (TcpProxy link = server.link();
        var billing = registry.register("billing", "1", "127.0.0.1:80")) {
      lookupsOver(link, "1h")
          .run(
              context -> {
                var settings = new DiscoveryClientHealthIndicatorProperties();
                var indicator =
                    new DiscoveryClientHealthIndicator(
                        context.getBeanProvider(DiscoveryClient.class), settings);
                context.addApplicationListener(indicator);
                assertThat(context.getBean(DiscoveryClient.class).getServices())
                    .contains("billing");
                context.publishEvent(new InstanceRegisteredEvent<>(this, "eureka"));

                link.mode(new LinkMode.Refuse());
                link.cut();

                assertThat(indicator.health().getDetails())
                    .containsEntry("services", List.of("billing"));
                settings.setUseServicesQuery(false);
                assertThat(indicator.health().getStatus()).isEqualTo(Status.UP);
              });
    }
  }

  @ParameterizedTest
  @CsvSource({
    "spring.cloud.discovery.enabled, 0, 0, 0",
    "dengine.discovery.enabled, 0, 0, 0",
    "spring.cloud.discovery.blocking.enabled, 0, 1, 1",
    "spring.cloud.discovery.reactive.enabled, 1, 0, 1",
    "spring.cloud.service-registry.auto-registration.enabled, 1, 1, 0"
  })
  void switchesTurnPartsOff(String property, int blocking, int reactive, int registration) {
    application
        .withPropertyValues(property + "=false", "spring.application.name=")
        .run(
            context -> {
              assertThat(context).getBeans(DiscoveryClient.class).hasSize(blocking);
              assertThat(context).getBeans(ReactiveDiscoveryClient.class).hasSize(reactive);
              assertThat(context).getBeans(AutoRegistration.class).hasSize(registration);
            });
  }

  @ParameterizedTest
  @ValueSource(strings = {"spring.application.name=", "local.server.port=-1"})
  void anApplicationWithoutNameOrPortDoesNotRegister(String property) {
    application
        .withPropertyValues(property)
        .run(context -> assertThat(context.getBean(AutoRegistration.class).isRunning()).isFalse());
  }

  @ParameterizedTest
  @ValueSource(strings = {"port=70000", "host=a b", "time-to-live=1ms", "health-interval=-1s"})
  void invalidSettingsFailTheStartup(String property) {
    application
        .withPropertyValues("dengine.discovery." + property)
        .run(
            context ->
                assertThat(context)
                    .getFailure()
                    .hasStackTraceContaining("Property dengine.discovery."));
  }

  @Test
  void withoutSpringCloudThereIsNoDiscovery() {
    application
        .withClassLoader(new FilteredClassLoader("org.springframework.cloud"))
        .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(AutoRegistration.class));
  }
}
