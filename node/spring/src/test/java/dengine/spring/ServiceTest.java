package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Lifecycle;
import dengine.api.service.Command;
import dengine.api.service.ServiceClient;
import dengine.embedded.EmbeddedEngine;
import dengine.machine.Service;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.integration.IntegrationAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

/// An application that defines a service.
class ServiceTest {

  record Add(long amount) implements Command<Long> {}

  static final class Counter {
    private long total;

    long add(Add add) {
      total += add.amount();
      return total;
    }
  }

  record Visits(ServiceClient<Void> counter) {}

  @EnableAutoConfiguration(exclude = IntegrationAutoConfiguration.class) // takes a second
  static class Application {
    @Bean
    Service<Counter, Void> counter() {
      return Service.of("counter", Counter::new)
          .command(Add.class, (counter, add, context) -> counter.add(add));
    }
  }

  @Test
  void aServiceBeanStartsItsReplicaInsteadOfAnEngine() {
    new ApplicationContextRunner()
        .withUserConfiguration(Application.class)
        .withBean(Visits.class)
        .withPropertyValues("dengine.embedded.temporary=true", "dengine.deadline=60s")
        .run(
            context -> {
              assertThat(context).doesNotHaveBean(EmbeddedEngine.class);
              assertThat(context).hasSingleBean(Lifecycle.class);
              assertThat(context.getBean(Visits.class).counter().submit(new Add(2))).isEqualTo(2);
            });
  }
}
