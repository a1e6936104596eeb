package dengine.embedded;

import dengine.api.ClusterUnavailableException;
import dengine.api.OutcomeUnknownException;
import dengine.api.ResultUnavailableException;
import dengine.api.service.CommandRejectedException;
import dengine.api.service.Event;
import dengine.api.service.ServiceFailedException;
import dengine.machine.Codec;
import dengine.machine.service.EventCursor;
import dengine.machine.service.Outcome;
import dengine.machine.service.ServiceTypes;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Turns the outcomes of a service of either kind into the results and exceptions of a caller in
/// this process.
final class LocalCalls {

  private LocalCalls() {}

  /// Like `thenApply`, but does not wrap a failure.
  static <T, R extends @Nullable Object> CompletableFuture<R> map(
      CompletableFuture<T> outcome, Function<T, R> convert) {
    CompletableFuture<R> result = new CompletableFuture<>();
    var unused =
        outcome.whenComplete(
            (ended, failure) -> {
              try {
                var ignored =
                    failure == null
                        ? result.complete(convert.apply(ended))
                        : result.completeExceptionally(failure);
              } catch (RuntimeException thrown) {
                result.completeExceptionally(thrown);
              }
            });
    return result;
  }

  /// The result of an outcome that is not encoded. `Service` has checked its type.
  @SuppressWarnings({"unchecked", "NullAway", "TypeParameterUnusedInFormals"})
  static <R extends @Nullable Object> R valueOf(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Value value -> (R) value.value();
      case Outcome.Rejected(String message) -> throw new CommandRejectedException(message);
      case Outcome.Failed failed ->
          throw new ServiceFailedException(failed.message(), failed.cause());
      case Outcome.Forgotten() ->
          throw new ResultUnavailableException(
              "the command was applied, but the cluster no longer has its result");
      default -> throw new IllegalStateException("only for remote callers: " + outcome);
    };
  }

  /// The result of a transactional service's command.
  @SuppressWarnings("TypeParameterUnusedInFormals")
  static <R extends @Nullable Object> R resultOf(
      ServiceTypes<?, ?> types, Object command, Outcome outcome) {
    try {
      return valueOf(
          outcome instanceof Outcome.Encoded(byte[] json)
              ? new Outcome.Value(types.decodeResult(command, json))
              : outcome);
    } catch (IOException failure) {
      throw new ResultUnavailableException(
          "the command was applied, but its result does not match this node's classes: "
              + failure.getMessage(),
          failure);
    }
  }

  /// Waits for a future that has a deadline of its own, and throws its failure unwrapped.
  ///
  /// @param isCommand whether an interrupt leaves the outcome unknown
  static <T> T await(CompletableFuture<T> future, boolean isCommand) {
    try {
      return future.get();
    } catch (ExecutionException failed) {
      return Futures.resultOf(future);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw isCommand
          ? new OutcomeUnknownException("interrupted while the command was pending", interrupted)
          : new ClusterUnavailableException("interrupted while waiting", interrupted);
    }
  }

  /// Decodes events for a subscriber or a consumer.
  ///
  /// @throws IllegalStateException if the service has no events
  static <E> EventCursor.Receiver receiver(
      ServiceTypes<?, E> types, ServiceReplica.SideEffect<E> action) {
    Codec.Decoder<E> decoder = types.eventDecoder();
    return (number, json) -> action.run(new Event<>(number, decoder.decode(json)));
  }
}
