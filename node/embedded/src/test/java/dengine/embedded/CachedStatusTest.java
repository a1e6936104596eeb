package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.engine.NodeException;
import dengine.engine.NodeStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CachedStatusTest {

  private final AtomicLong nanos = new AtomicLong();
  private final AtomicInteger asked = new AtomicInteger();
  private final CachedStatus status = new CachedStatus(nanos::get);

  @Test
  void allMetersOfAReadingGetOneState(@TempDir Path directory) {
    try (EmbeddedEngine engine = EmbeddedEngine.start(directory)) {
      List<NodeStatus> seen = new ArrayList<>();
      status.listen(seen::add);
      Supplier<NodeStatus> node = counting(engine::status);

      NodeStatus first = status.of(node);
      assertThat(status.of(node)).isSameAs(first);
      nanos.addAndGet(Duration.ofMillis(501).toNanos());
      NodeStatus second = status.of(node);

      assertThat(asked).hasValue(2);
      assertThat(seen).containsExactly(first, second);
    }
  }

  /// Otherwise each of forty meters would wait for a second.
  @Test
  void unresponsiveNodeIsAskedOnceForAllMetersOfAReading() {
    Supplier<NodeStatus> silent =
        counting(
            () -> {
              nanos.addAndGet(Duration.ofSeconds(1).toNanos());
              throw new NodeException.DeadlinePassed("no status within 1000 ms");
            });

    assertThatThrownBy(() -> status.of(silent)).isInstanceOf(NodeException.class);
    assertThatThrownBy(() -> status.of(silent)).isInstanceOf(NodeException.class);
    assertThat(asked).hasValue(1);
    nanos.addAndGet(Duration.ofMillis(501).toNanos());

    assertThatThrownBy(() -> status.of(silent)).isInstanceOf(NodeException.class);
    assertThat(asked).hasValue(2);
  }

  private Supplier<NodeStatus> counting(Supplier<NodeStatus> node) {
    return () -> {
      asked.incrementAndGet();
      return node.get();
    };
  }
}
