package dengine.bench.peers.nodes;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

/// Three nodes of one engine in this process. Only the main thread calls them.
interface Nodes {

  int COUNT = 3;

  /// Receives the response to a command, on any thread.
  interface Response {

    /// The command is committed, and applying it on the leader returned this value.
    void succeeded(long value);

    void failed(Object why);

    /// Takes the response from a future.
    default <T> void expect(CompletableFuture<T> command, ToLongFunction<T> value) {
      var _ =
          command.whenComplete(
              (result, failure) -> {
                if (failure == null) {
                  succeeded(value.applyAsLong(result));
                } else {
                  failed(failure);
                }
              });
    }
  }

  /// Sends further commands to the current leader. Returns false if there is none.
  boolean findLeader();

  /// Submits a command that adds this amount to the [Counter].
  void add(long amount, Response response) throws Exception;

  /// The current counter of each node.
  List<Counter> counters();

  /// Takes a permit, which a completed command releases. False if none came in time.
  default boolean acquire(Semaphore permits, Duration patience) throws InterruptedException {
    return permits.tryAcquire(patience.toNanos(), TimeUnit.NANOSECONDS);
  }
}
