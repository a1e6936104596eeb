package dengine.client;

import dengine.client.connection.ClientCommand;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Records a tracing span for each call and propagates it to the server. Does nothing if the
/// application does not use OpenTelemetry.
interface CallSpans {

  /// Records nothing.
  CallSpans NONE =
      new CallSpans() {
        @Override
        public <T> CompletableFuture<T> start(
            ClientCommand<T> command, Function<ClientCommand<T>, CompletableFuture<T>> send) {
          return send.apply(command);
        }
      };

  /// Starts a call.
  ///
  /// @param send sends a command
  <T> CompletableFuture<T> start(
      ClientCommand<T> command, Function<ClientCommand<T>, CompletableFuture<T>> send);

  /// Records spans with the global OpenTelemetry instance, if the application can have one.
  ///
  /// @param endpoint `host:port`, which identifies the cluster in spans
  static CallSpans global(String endpoint) {
    try {
      Class<?> api = Class.forName("io.opentelemetry.api.GlobalOpenTelemetry");
      CallSpans.class.getModule().addReads(api.getModule()); // it may be on the class path
      return OpenTelemetrySpans.global()
          .<CallSpans>map(telemetry -> new OpenTelemetrySpans(telemetry, endpoint))
          .orElse(NONE);
    } catch (ClassNotFoundException | LinkageError absent) {
      return NONE;
    }
  }
}
