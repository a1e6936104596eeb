package dengine.embedded;

import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Waits for commands that a replica holds back while its clock is paused.
final class HeldCommands {

  private HeldCommands() {}

  /// A replica polls for free places in its window of commands, and a paused clock stops that
  /// timer. Asking for its status starts a turn instead. The test's timeout ends the wait.
  static void awaitAll(Replica<?, ?, ?> replica, List<? extends CompletableFuture<?>> results) {
    await()
        .forever()
        .until(
            () -> {
              var unused = replica.node().statusSoon();
              return results.stream().allMatch(CompletableFuture::isDone);
            });
  }
}
