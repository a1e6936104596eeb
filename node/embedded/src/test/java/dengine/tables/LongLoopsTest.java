package dengine.tables;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.service.Command;
import dengine.machine.Cell;
import dengine.machine.Service;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `Context.isNearLimit` follows the clock of a real node.
final class LongLoopsTest {
  record State(Cell<Long> unused) {}

  record Loop() implements Command<Long> {}

  @Test
  @Tag("medium")
  void aLoopThatWritesNothingEndsBeforeItsTimeLimit(@TempDir Path directory) {
    var service =
        Service.transactional("loop", State.class)
            .timeLimit(Duration.ofSeconds(4))
            .command(
                Loop.class,
                (state, loop, context) -> {
                  long rounds = 0;
                  for (;
                      !context.isNearLimit() && !Thread.currentThread().isInterrupted();
                      rounds++) {
                    Thread.onSpinWait();
                  }
                  return rounds;
                });

    try (var cluster = new TablesCluster(directory, 1).startAll(service)) {
      assertThat(cluster.node(1).service(service).submit(new Loop())).isPositive();
    }
  }
}
