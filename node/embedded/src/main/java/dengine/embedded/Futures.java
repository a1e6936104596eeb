package dengine.embedded;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Passes outcomes from one future to another. A dependent future would wrap the failure.
final class Futures {

  private Futures() {}

  static <T> void complete(CompletableFuture<T> future, T value, @Nullable Throwable failure) {
    if (failure == null) {
      future.complete(value);
    } else {
      future.completeExceptionally(failure);
    }
  }

  /// Starts a call, and completes the future with its outcome.
  static <T> void pass(CompletableFuture<T> future, Supplier<CompletableFuture<T>> call) {
    try {
      var unused = call.get().whenComplete((value, failure) -> complete(future, value, failure));
    } catch (RuntimeException | Error failure) {
      future.completeExceptionally(failure);
    }
  }
}
