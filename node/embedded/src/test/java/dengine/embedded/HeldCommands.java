package dengine.embedded;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Waits for commands that a replica holds back while its clock is paused.
final class HeldCommands {

  private HeldCommands() {}

  /// A replica polls for free places in its window of commands, and a paused clock stops that
  /// timer. Asking for its status starts a turn instead.
  static void awaitAll(Replica<?, ?, ?> replica, List<? extends CompletableFuture<?>> results) {
    await()
        .atMost(Duration.ofMinutes(2))
        .until(
            () -> {
              replica.status();
              return results.stream().allMatch(CompletableFuture::isDone);
            });
  }
}
