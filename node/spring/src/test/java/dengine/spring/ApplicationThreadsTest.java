package dengine.spring;

import static dengine.spring.EventConsumerTest.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.spring.EventConsumerTest.Publish;
import dengine.spring.EventConsumerTest.Shop;
import dengine.spring.EventConsumerTest.Sold;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.event.EventListener;

/// The starter never calls the application on a thread that a node or a client needs.
class ApplicationThreadsTest {

  /// The threads on which the application may block.
  private static final String PERMITTED =
      "dengine-(callback|listener|watch|keep-alive|\\d+-consumer-\\w+)(-\\d+)?";

  record Call(String method, String thread) {}

  static class Recorder {
    private final Set<Call> calls = ConcurrentHashMap.newKeySet();

    private void record(String method) {
      calls.add(new Call(method, Thread.currentThread().getName()));
    }

    @EventListener
    void on(NodeStateChanged event) {
      record("state");
    }

    @EventListener
    void on(AvailabilityChangeEvent<?> event) {
      record("availability");
    }

    void assertCalled(String... methods) {
      eventually(() -> assertThat(calls).extracting(Call::method).contains(methods));
      assertThat(calls).allSatisfy(call -> assertThat(call.thread).matches(PERMITTED));
    }
  }

  record Consumers(Recorder recorder) {
    @EventConsumer("ordered")
    void ordered(Sold sold) {
      recorder.record("ordered");
    }

    @EventConsumer(value = "unordered", ordered = false)
    void unordered(Sold sold) {
      recorder.record("unordered");
    }
  }

  private final ApplicationContextRunner runner =
      VariablesTest.with(Map.of())
          .withConfiguration(AutoConfigurations.of(NodeStateAutoConfiguration.class))
          .withBean(Recorder.class)
          .withPropertyValues("dengine.deadline=60s");

  @Test
  void withAnEmbeddedNode() {
    runner
        .withPropertyValues("dengine.embedded.temporary=true")
        .withUserConfiguration(Shop.class)
        .withBean(Consumers.class)
        .run(
            context -> {
              Recorder recorder = context.getBean(Recorder.class);
              EmbeddedService<?, ?> shop = context.getBean(EmbeddedService.class);

              shop.submit(new Publish(new Sold("tea")));
              recorder.assertCalled("state", "ordered", "unordered");

              context.getBean(EmbeddedEngine.class).close();
              recorder.assertCalled("availability");
            });
  }

  @Test
  void withRemoteServers(@TempDir Path data) throws IOException {
    try (TestServer server = new TestServer(data)) {
      runner
          .withPropertyValues("dengine.endpoints=" + server.address())
          .run(context -> context.getBean(Recorder.class).assertCalled("state"));
    }
  }
}
