package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.OutcomeUnknownException;
import dengine.api.RateLimitedException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A replica whose state machine takes 5 ms for a command, on a clock that only the test moves.
@Timeout(60)
final class SlowReplicaTest {

  @TempDir Path directory;
  private final PausableClock clock = new PausableClock();
  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private final CompletableFuture<Void> mayApply = new CompletableFuture<>();
  private Replica<Slow, String, Integer> replica;

  private final class Slow extends WordList {
    @Override
    public Integer apply(String word) {
      started.complete(null);
      mayApply.join();
      clock.advance(Duration.ofMillis(5));
      return super.apply(word);
    }
  }

  @BeforeEach
  void start() {
    replica = Replica.builder(EngineConfig.of(directory), Slow::new).clock(clock).start();
    replica.waitReady(Duration.ofSeconds(30));
    clock.pause();
  }

  @AfterEach
  void stop() {
    mayApply.complete(null);
    clock.resume();
    replica.close();
  }

  @Test
  void commandsThatCannotMeetTheirDeadlineAreRejectedAndNeverApplied() {
    List<CompletableFuture<Integer>> results =
        IntStream.range(0, 4000).mapToObj(i -> replica.submitAsync("w" + i)).toList();

    mayApply.complete(null);
    HeldCommands.awaitAll(replica, results);

    List<Throwable> failures =
        results.stream()
            .map(result -> result.handle((unused, failure) -> failure).join())
            .filter(Objects::nonNull)
            .toList();
    assertThat(failures.stream().filter(OutcomeUnknownException.class::isInstance).count())
        .isZero();
    assertThat(failures)
        .hasSizeBetween(3000, 3200)
        .hasOnlyElementsOfType(RateLimitedException.class);
    assertThat(failures.getFirst()).hasMessageContainingAll("state machine", "backlog");
    assertThat(replica.read(WordList::copy)).hasSize(4000 - failures.size());
    assertThat(replica.submitter().retried()).isZero();
  }

  @Test
  void aCommandThatWaitsForTheMachineIsNotRetriedAndItsTimeoutSaysWhy() {
    CompletableFuture<Integer> result = replica.submitAsync("stuck");
    started.join();

    clock.advance(Duration.ofSeconds(3));
    replica.status(); // a turn, which checks the deadlines
    clock.advance(Duration.ofSeconds(3));

    assertThat(result.handle((unused, failure) -> failure).join())
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining("waited for this node's state machine");
    assertThat(replica.submitter().retried()).isZero();
  }
}
