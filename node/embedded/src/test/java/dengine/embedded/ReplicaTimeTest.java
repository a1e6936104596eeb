package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class ReplicaTimeTest {

  private static final Duration IDLE = Duration.ofSeconds(8);

  @TempDir Path directory;
  private final PausableClock clock = new PausableClock();

  /// Responds with the cluster time.
  private static final class Stopwatch extends WordList {
    private long time;

    @Override
    public void advance(long at, long timeMillis) {
      time = timeMillis;
    }

    @Override
    public Integer apply(String word) {
      return (int) time;
    }
  }

  @Test
  void aGracefulRestartKeepsTheTimeSinceTheLastCommand() {
    int before;
    try (var replica = start()) {
      before = replica.submit("now");
      clock.pause();
      clock.advance(IDLE);
      clock.resume();
    }

    try (var replica = start()) {
      assertThat(replica.submit("now") - before).isGreaterThanOrEqualTo((int) IDLE.toMillis());
    }
  }

  private Replica<Stopwatch, String, Integer> start() {
    EngineConfig config = EngineConfig.of(directory).withDeadline(Duration.ofMinutes(1));
    return Replica.builder(config, Stopwatch::new).clock(clock).start();
  }
}
