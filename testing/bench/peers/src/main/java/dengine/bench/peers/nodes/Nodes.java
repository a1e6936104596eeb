package dengine.bench.peers.nodes;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Three nodes of one engine in this process. Only the main thread calls them.
interface Nodes {

  int COUNT = 3;

  /// Takes the answers to writes, on any thread.
  interface Answers {

    /// The write is committed, and the leader has applied it.
    void succeeded();

    void failed(Object why);

    /// Takes the answer when the write completes.
    default void expect(CompletableFuture<?> write) {
      var _ =
          write.whenComplete(
              (_, failure) -> {
                if (failure == null) {
                  succeeded();
                } else {
                  failed(failure);
                }
              });
    }
  }

  /// Sends further writes to the node that leads now. False if none does.
  boolean findLeader();

  /// Starts a write of [Writes#VALUE].
  void put(byte[] key, Answers answers) throws Exception;

  /// For each node, a number that is the same on nodes that have applied the same writes.
  List<Long> applied();

  /// Takes a permit, which a completed write releases. False if none came in time.
  default boolean acquire(Semaphore room, Duration patience) throws InterruptedException {
    return room.tryAcquire(patience.toNanos(), TimeUnit.NANOSECONDS);
  }
}
