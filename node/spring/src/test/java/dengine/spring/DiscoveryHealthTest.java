package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.Client;
import dengine.recipes.ServiceRegistry;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.actuate.autoconfigure.health.HealthEndpointAutoConfiguration;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.health.AbstractHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistryAutoConfiguration;
import org.springframework.cloud.client.serviceregistry.endpoint.ServiceRegistryEndpoint;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

/// An instance is registered only while it is ready and healthy, and no operator has taken it out.
@Timeout(120)
class DiscoveryHealthTest {

  private static final String[] PROPERTIES = {
    "dengine.embedded.temporary=true",
    "dengine.discovery.enabled=true",
    "dengine.discovery.host=127.0.0.1",
    "dengine.discovery.port=8080",
    "dengine.discovery.health-interval=10ms",
    "spring.application.name=shop",
    "management.endpoints.web.exposure.include=health,serviceregistry"
  };

  private static final class Indicator extends AbstractHealthIndicator {
    final AtomicInteger checks = new AtomicInteger();
    volatile String status = "UP";
    volatile CountDownLatch responding = new CountDownLatch(0);

    @Override
    protected void doHealthCheck(Health.Builder health) throws InterruptedException {
      checks.incrementAndGet();
      responding.await();
      health.status(status);
    }

    /// Waits for more checks than a change needs.
    void awaitChecks() {
      int enough = checks.get() + 5;
      await().until(() -> checks.get() >= enough);
    }
  }

  static class WarmUp {
    static volatile String status = "";

    @Bean
    ApplicationRunner warmUp(ApplicationContext context) {
      return arguments -> {
        await().during(Duration.ofMillis(300)).until(() -> !isListed(context));
        status = status(context);
      };
    }
  }

  private final Indicator database = new Indicator();

  private final ApplicationContextRunner plain =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  DEngineAutoConfiguration.class,
                  EmbeddedEngineAutoConfiguration.class,
                  DiscoveryAutoConfiguration.class,
                  ServiceRegistryAutoConfiguration.class))
          .withPropertyValues(PROPERTIES);

  private final ApplicationContextRunner withActuator =
      plain
          .withConfiguration(AutoConfigurations.of(HealthEndpointAutoConfiguration.class))
          .withBean("dbHealthIndicator", Indicator.class, () -> database);

  @Test
  @Tag("slow")
  void anApplicationRegistersOnlyAfterItsWarmUp() {
    try (var context =
        new SpringApplicationBuilder(TestApplication.class, WarmUp.class)
            .properties(PROPERTIES)
            .properties("management.health.readinessstate.enabled=true")
            .run()) {
      assertThat(WarmUp.status).isEqualTo("OUT_OF_SERVICE");
      awaitStatus(context, "UP");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theRegistrationFollowsReadinessAndLiveness(boolean actuator) {
    var noActuator = new FilteredClassLoader("org.springframework.boot.actuate");

    (actuator ? withActuator : plain.withClassLoader(noActuator))
        .run(
            context -> {
              awaitStatus(context, "UP");

              AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
              awaitStatus(context, "OUT_OF_SERVICE");

              AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
              awaitStatus(context, "UP");

              AvailabilityChangeEvent.publish(context, LivenessState.BROKEN);
              awaitStatus(context, "DOWN");
            });
  }

  @ParameterizedTest
  @ValueSource(strings = {"DOWN", "OUT_OF_SERVICE"})
  void theRegistrationFollowsTheHealth(String failing) {
    database.status = failing;

    withActuator.run(
        context -> {
          database.awaitChecks();
          assertThat(isListed(context)).isFalse();

          database.status = "UNKNOWN";
          awaitStatus(context, "UP");

          database.status = failing;
          awaitStatus(context, "DOWN");
        });
  }

  @Test
  void theIndicatorOfDEngineDoesNotDeregister() {
    Indicator cluster = new Indicator();
    cluster.status = "DOWN";

    withActuator
        .withBean("dengineHealthIndicator", Indicator.class, () -> cluster)
        .run(
            context -> {
              cluster.awaitChecks();
              awaitStatus(context, "UP");
            });
  }

  @Test
  void anIntervalOfZeroTurnsHealthChecksOff() {
    database.status = "DOWN";

    withActuator
        .withPropertyValues("dengine.discovery.health-interval=0")
        .run(context -> awaitStatus(context, "UP"));

    assertThat(database.checks).hasValue(0);
  }

  @Test
  void aHungIndicatorDoesNotDelayADeregistration() {
    withActuator.run(
        context -> {
          awaitStatus(context, "UP");
          database.responding = new CountDownLatch(1);
          await().until(DiscoveryHealthTest::isCheckHung);

          AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);

          awaitStatus(context, "OUT_OF_SERVICE");
          database.responding.countDown();
        });
  }

  @Test
  void anOperatorTakesAnInstanceOutUntilTheStatusIsUpAgain() {
    withActuator.run(
        context -> {
          ServiceRegistryEndpoint endpoint = context.getBean(ServiceRegistryEndpoint.class);
          awaitStatus(context, "UP");

          assertThat(endpoint.setStatus("OUT_OF_SERVICE").getStatus()).isEqualTo(200);
          assertThat(isListed(context)).isFalse();

          AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
          database.awaitChecks();
          assertThat(isListed(context)).isFalse();
          assertThat(endpoint.getStatus().getBody()).isEqualTo("OUT_OF_SERVICE");

          database.status = "DOWN";
          database.awaitChecks();
          endpoint.setStatus("up");
          awaitStatus(context, "DOWN");

          database.status = "UP";
          awaitStatus(context, "UP");
          assertThatThrownBy(() -> endpoint.setStatus("ASLEEP"))
              .isInstanceOf(InvalidEndpointRequestException.class)
              .hasMessageContaining("permitted: UP, DOWN or OUT_OF_SERVICE");
        });
  }

  @Test
  void anApplicationMayDeregisterAndRegisterItself() {
    plain.run(
        context -> {
          CloudServiceRegistry registry = context.getBean(CloudServiceRegistry.class);
          Registration own = context.getBean(Registration.class);
          awaitStatus(context, "UP");
          assertThat(own.getUri()).hasToString("http://127.0.0.1:8080");

          registry.deregister(own);
          assertThat(isListed(context)).isFalse();
          assertThat(status(context)).isEqualTo("UNKNOWN");

          registry.register(own);
          awaitStatus(context, "UP");
        });
  }

  private static boolean isCheckHung() {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(thread -> thread.getKey().getState() == Thread.State.WAITING)
        .flatMap(thread -> Stream.of(thread.getValue()))
        .anyMatch(frame -> frame.getMethodName().equals("doHealthCheck"));
  }

  /// Also waits until the registry agrees.
  private static void awaitStatus(ApplicationContext context, String status) {
    await()
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(10))
        .until(() -> status(context).equals(status) && isListed(context) == status.equals("UP"));
  }

  private static String status(ApplicationContext context) {
    return context
        .getBean(CloudServiceRegistry.class)
        .getStatus(context.getBean(Registration.class));
  }

  private static boolean isListed(ApplicationContext context) {
    return !ServiceRegistry.of(context.getBean(Client.class)).instances("shop").isEmpty();
  }
}
