package dengine.embedded;

import dengine.api.ClusterUnavailableException;
import dengine.api.OutcomeUnknownException;
import dengine.api.service.Event;
import dengine.kv.request.Futures;
import dengine.machine.Codec;
import dengine.machine.service.EventCursor;
import dengine.machine.service.ServiceTypes;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/// Connects a caller in this process to the futures and events of a service of either kind.
final class LocalCalls {

  private LocalCalls() {}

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
      ServiceTypes<?, E> types, EmbeddedService.SideEffectWithId<E> action) {
    Codec.Decoder<E> decoder = types.eventDecoder();
    return (number, event) ->
        action.run(new Event<>(number, decoder.decode(event.json())), event.id());
  }
}
