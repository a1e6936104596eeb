package dengine.embedded;

import dengine.api.DEngineException;
import dengine.api.ReadPolicy;
import dengine.engine.Node;
import dengine.engine.NodeException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs the queries of a [Replica] once their read policy is satisfied. Any thread.
///
/// @param callbacks runs asynchronous queries and completes their futures
record ReplicaReads(Node node, NodeErrors errors, Executor callbacks) {

  /// Holds a result, which may be null.
  private record Found<T extends @Nullable Object>(T value) {}

  <T extends @Nullable Object> T read(Supplier<T> query, ReadPolicy policy, Duration deadline) {
    Supplier<Found<T>> lookup = () -> new Found<>(query.get());
    try {
      return locally(lookup, policy).orElseGet(() -> node.read(true, lookup, deadline)).value();
    } catch (NodeException failure) {
      throw translate(failure, policy);
    }
  }

  <T extends @Nullable Object> CompletableFuture<T> readAsync(
      Supplier<T> query, ReadPolicy policy, Duration deadline) {
    Supplier<Found<T>> lookup = () -> new Found<>(query.get());
    CompletableFuture<T> result = new CompletableFuture<>();
    callbacks.execute(
        () -> {
          try {
            locally(lookup, policy)
                .ifPresentOrElse(
                    found -> result.complete(found.value()),
                    () -> confirmed(lookup, policy, deadline, result));
          } catch (Throwable failure) {
            result.completeExceptionally(failure);
          }
        });
    return result;
  }

  private <T extends @Nullable Object> void confirmed(
      Supplier<Found<T>> lookup,
      ReadPolicy policy,
      Duration deadline,
      CompletableFuture<T> result) {
    var _ =
        node.read(true, lookup, callbacks, deadline)
            .whenCompleteAsync(
                (found, failure) -> {
                  switch (failure) {
                    case null -> result.complete(found.value());
                    case NodeException refused ->
                        result.completeExceptionally(translate(refused, policy));
                    default -> result.completeExceptionally(failure);
                  }
                },
                callbacks);
  }

  /// Reads without asking another node, if the policy and this node's state permit that.
  private <T> Optional<T> locally(Supplier<T> lookup, ReadPolicy policy) {
    if (node.condition().isEnding()) {
      return Optional.empty(); // the node says whether it still serves, and if not, why
    }
    return switch (policy) {
      case LINEARIZABLE -> Optional.empty();
      case LEASE -> node.readWithLease(lookup);
      case EVENTUAL -> node.hasRegainedState() ? Optional.of(lookup.get()) : Optional.empty();
    };
  }

  private DEngineException translate(NodeException failure, ReadPolicy policy) {
    return policy == ReadPolicy.EVENTUAL
        ? errors.ofCatchingUp(failure, node.id())
        : errors.toException(failure);
  }
}
