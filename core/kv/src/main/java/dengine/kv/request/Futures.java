package dengine.kv.request;

import dengine.engine.Node;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Passes outcomes from one future to another. A dependent future would wrap the failure.
public final class Futures {

  private Futures() {}

  private static <T> void complete(
      CompletableFuture<T> future, T value, @Nullable Throwable failure) {
    if (failure == null) {
      future.complete(value);
    } else {
      future.completeExceptionally(failure);
    }
  }

  /// Continues with the next step if the first one succeeds.
  public static <T, R> CompletableFuture<R> then(
      CompletableFuture<T> first, Function<T, CompletableFuture<R>> next) {
    CompletableFuture<R> result = new CompletableFuture<>();
    var unused =
        first.whenComplete(
            (value, failure) -> {
              if (failure == null) {
                pass(result, () -> next.apply(value));
              } else {
                result.completeExceptionally(failure);
              }
            });
    return result;
  }

  /// Like `thenApply`.
  public static <T, R extends @Nullable Object> CompletableFuture<R> map(
      CompletableFuture<T> from, Function<T, R> convert) {
    CompletableFuture<R> result = new CompletableFuture<>();
    map(from, result, convert);
    return result;
  }

  /// Like `thenApply`, into a future that exists already.
  public static <T, R extends @Nullable Object> void map(
      CompletableFuture<T> from, CompletableFuture<R> to, Function<T, R> convert) {
    var unused =
        from.whenComplete(
            (value, failure) -> {
              try {
                var ignored =
                    failure == null
                        ? to.complete(convert.apply(value))
                        : to.completeExceptionally(failure);
              } catch (RuntimeException thrown) {
                to.completeExceptionally(thrown);
              }
            });
  }

  /// Keeps the caller's callbacks off the event loop and the state machine.
  public static <T> CompletableFuture<T> deliver(
      CompletableFuture<T> result, Node node, Delivery delivery) {
    if (delivery == Delivery.DIRECT || result.isDone()) {
      return result;
    }
    CompletableFuture<T> future = new CompletableFuture<>();
    Executor where = delivery == Delivery.TASK ? node::execute : node::executeCallback;
    var unused =
        result.whenComplete(
            (value, failure) -> where.execute(() -> complete(future, value, failure)));
    return future;
  }

  /// Returns the result of a completed future, or throws its failure unwrapped.
  public static <T> T resultOf(CompletableFuture<T> done) {
    Throwable failure = done.isCompletedExceptionally() ? done.exceptionNow() : null;
    return switch (failure) {
      case RuntimeException unchecked -> throw unchecked;
      case Error error -> throw error;
      case null, default -> done.resultNow();
    };
  }

  /// Starts a call, and completes the future with its outcome.
  public static <T> void pass(CompletableFuture<T> future, Supplier<CompletableFuture<T>> call) {
    try {
      var unused = call.get().whenComplete((value, failure) -> complete(future, value, failure));
    } catch (RuntimeException | Error failure) {
      future.completeExceptionally(failure);
    }
  }
}
