package dengine.embedded.request;

import dengine.api.ReadPolicy;
import dengine.engine.Node;
import dengine.kv.request.RequestContext;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs the queries of a `Replica`, on any node. Any thread.
///
/// @param callbacks runs asynchronous queries and completes their futures
public record ReplicaReads(NodeReads reads, Executor callbacks, ReadLane lane) {
  private static final int MIN_RUNNING = 4;
  private static final int MAX_WAITING = 1 << 16;

  /// Holds a result, which may be null.
  private record Found<T extends @Nullable Object>(T value) {}

  public ReplicaReads(Node node, NodeErrors errors, Executor callbacks) {
    this(
        new NodeReads(node, errors),
        callbacks,
        new ReadLane(
            callbacks,
            Math.max(MIN_RUNNING, Runtime.getRuntime().availableProcessors()),
            MAX_WAITING));
  }

  private static RequestContext context(Duration deadline) {
    return RequestContext.ofApplication(deadline).withForwarding();
  }

  public <T extends @Nullable Object> T read(
      Supplier<T> query, ReadPolicy policy, Duration deadline) {
    return reads.read(context(deadline), effective(policy), () -> new Found<>(query.get())).value();
  }

  public <T extends @Nullable Object> CompletableFuture<T> readAsync(
      Supplier<T> query, ReadPolicy policy, Duration deadline) {
    Supplier<Found<T>> lookup = () -> new Found<>(query.get());
    CompletableFuture<T> result = new CompletableFuture<>();
    BiConsumer<Found<T>, @Nullable Throwable> finish =
        (found, failure) -> {
          if (failure == null) {
            result.complete(found.value());
          } else {
            result.completeExceptionally(failure);
          }
        };
    RequestContext context = context(deadline);
    ReadScheduler scheduler = ReadQueues.inLane(lane, "queries", reads.node().clock(), deadline);
    try {
      var unused =
          reads
              .readScheduled(context, effective(policy), lookup, scheduler)
              .whenComplete(
                  (found, failure) -> callbacks.execute(() -> finish.accept(found, failure)));
    } catch (RuntimeException failure) {
      result.completeExceptionally(failure);
    }
    return result;
  }

  /// While the node stops, an application's machine may be closed, or half changed by the command
  /// that failed. A linearizable read asks the node whether it still serves.
  private ReadPolicy effective(ReadPolicy policy) {
    return reads.node().condition().isEnding() ? ReadPolicy.LINEARIZABLE : policy;
  }
}
