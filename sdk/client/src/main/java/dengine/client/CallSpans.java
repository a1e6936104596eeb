package dengine.client;

import dengine.client.connection.ClientCommand;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Makes a span of each call in the traces of an application that has OpenTelemetry, and tells the
/// server of it. Does nothing in others.
interface CallSpans {

  /// Starts a call.
  ///
  /// @param send sends a command
  <T> CompletableFuture<T> start(
      ClientCommand<T> command, Function<ClientCommand<T>, CompletableFuture<T>> send);

  /// The spans of this application.
  static CallSpans find() {
    try {
      // Since version 1.57. Earlier ones would take the question for a decision against traces.
      Class.forName("io.opentelemetry.api.GlobalOpenTelemetry").getMethod("getOrNoop");
    } catch (ReflectiveOperationException | LinkageError absent) {
      return new CallSpans() {
        @Override
        public <T> CompletableFuture<T> start(
            ClientCommand<T> command, Function<ClientCommand<T>, CompletableFuture<T>> send) {
          return send.apply(command);
        }
      };
    }
    return new OpenTelemetrySpans();
  }
}
