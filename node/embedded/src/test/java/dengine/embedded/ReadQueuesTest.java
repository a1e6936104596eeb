package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.ClusterUnavailableException;
import dengine.api.RateLimitedException;
import dengine.engine.spi.Clock;
import dengine.kv.range.ReadBudget;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ReadQueuesTest {

  private final Queue<Runnable> running = new ArrayDeque<>();
  private long now;
  private final Clock clock =
      new Clock() {
        @Override
        public long nanoTime() {
          return now;
        }

        @Override
        public long wallMillis() {
          return 0;
        }
      };

  private final ReadQueues reads = new ReadQueues(running::add, clock, 1, 1);
  private int steps;

  private CompletableFuture<String> read(boolean small) {
    return reads
        .range(10, Duration.ofSeconds(1))
        .submit(
            () -> {
              for (int i = 0; i < (small ? 10 : 1000); i++) {
                ReadBudget.current().spend(1);
                steps++;
              }
              return "found";
            });
  }

  /// Starts large reads, and lets none of them end.
  ///
  /// @param held gets the one that runs
  private List<CompletableFuture<String>> startLarge(int number, Queue<Runnable> held) {
    CompletableFuture<String> first = read(false);
    running.remove().run();
    held.add(running.remove());
    List<CompletableFuture<String>> others =
        Stream.generate(() -> read(false)).limit(number - 1).toList();
    runAll(running);
    return Stream.concat(Stream.of(first), others.stream()).toList();
  }

  private void runAll(Queue<Runnable> tasks) {
    while (!tasks.isEmpty() || !running.isEmpty()) {
      (tasks.isEmpty() ? running : tasks).remove().run();
    }
  }

  @Test
  void aSmallReadRunsOnceAndALargeOneRepeatsOnlyItsBudget() {
    CompletableFuture<String> small = read(true);
    runAll(running);
    assertThat(small).isCompletedWithValue("found");
    assertThat(steps).isEqualTo(10);

    steps = 0;
    CompletableFuture<String> large = read(false);
    runAll(running);
    assertThat(large).isCompletedWithValue("found");
    assertThat(steps).isEqualTo(11 + 1000);
  }

  @Test
  void largeReadsTakeTurnsAndASmallOnePassesThem() {
    Queue<Runnable> held = new ArrayDeque<>();
    List<CompletableFuture<String>> large = startLarge(3, held);

    CompletableFuture<String> small = read(true);
    runAll(running);

    assertThat(small).isCompletedWithValue("found");
    assertThat(large).noneMatch(CompletableFuture::isDone);
    runAll(held);
    assertThat(large).allMatch(one -> one.resultNow().equals("found"));
  }

  @Test
  void readsBeyondTheLimitAreRejectedAndLateReadsDoNotRun() {
    Queue<Runnable> held = new ArrayDeque<>();
    List<CompletableFuture<String>> large = startLarge(ReadQueues.MAX_WAITING + 2, held);
    assertThat(large.getLast().exceptionNow()).isInstanceOf(RateLimitedException.class);

    now = Duration.ofSeconds(2).toNanos();
    runAll(held);

    assertThat(large.subList(0, large.size() - 1))
        .allMatch(one -> one.exceptionNow() instanceof ClusterUnavailableException);
  }
}
