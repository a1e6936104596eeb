package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.integration.IntegrationAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

class LeaderOnlyTest {

  private final ApplicationContextRunner application =
      new ApplicationContextRunner().withUserConfiguration(Application.class);

  @EnableAutoConfiguration(exclude = IntegrationAutoConfiguration.class) // takes a second
  @EnableScheduling
  static class Application {}

  static class Work {
    final AtomicInteger runs = new AtomicInteger();

    @Scheduled(fixedDelay = 1)
    @LeaderOnly
    void run() {
      runs.incrementAndGet();
    }

    int runs() {
      return runs.get();
    }
  }

  static class ReturnsValue {
    @LeaderOnly
    int run() {
      return 1;
    }
  }

  static class Unchecked {
    @LeaderOnly
    final void run() {}
  }

  static class Inheriting extends Unchecked {
    @LeaderOnly
    void checked() {}
  }

  @Test
  void aScheduledMethodRunsOnTheLeader() {
    application
        .withBean(LocalLeadership.class, () -> () -> true)
        .withBean(Work.class)
        .run(context -> await().until(() -> context.getBean(Work.class).runs() > 0));
  }

  @Test
  void aScheduledMethodDoesNotRunOnOtherNodes() {
    AtomicInteger asked = new AtomicInteger();
    LocalLeadership follower = () -> asked.incrementAndGet() < 0;

    application
        .withBean(LocalLeadership.class, () -> follower)
        .withBean(Work.class)
        .run(
            context -> {
              await().until(() -> asked.get() > 1); // so the first call is over

              assertThat(context.getBean(Work.class).runs()).isZero();
            });
  }

  @Test
  void withoutAClusterTheApplicationDoesNotStart() {
    application
        .withBean(Work.class)
        .run(
            context ->
                assertThat(context.getStartupFailure())
                    .hasMessageContaining("Work.run()")
                    .hasMessageContaining("set dengine.embedded.directory"));
  }

  @Test
  void methodThatReturnsAValueIsRejected() {
    assertRejected(ReturnsValue.class);
  }

  @Test
  void methodThatCannotBeCheckedIsRejected() {
    assertRejected(Unchecked.class);
  }

  @Test
  void aValidMethodDoesNotHideOneThatCannotBeChecked() {
    application
        .withBean(LocalLeadership.class, () -> () -> true)
        .withBean(Inheriting.class)
        .run(
            context ->
                assertThat(context.getStartupFailure()).hasStackTraceContaining("Unchecked.run()"));
  }

  private void assertRejected(Class<?> component) {
    application
        .withBean(LocalLeadership.class, () -> () -> true)
        .withBean(component)
        .run(
            context ->
                assertThat(context.getStartupFailure())
                    .hasStackTraceContaining(component.getSimpleName() + ".run()")
                    .hasStackTraceContaining("permitted: methods that return nothing"));
  }
}
