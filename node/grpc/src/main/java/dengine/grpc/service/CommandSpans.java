package dengine.grpc.service;

import dengine.grpc.service.SessionCommands.Started;
import dengine.proto.v1.Command;
import java.util.function.Function;

/// Creates a span for each command that its client traces, from its arrival until its response.
/// Where this process has no OpenTelemetry, it does nothing.
interface CommandSpans {

  /// Starts a command.
  ///
  /// @param start executes it
  Started<?> start(Command command, Function<Command, Started<?>> start);

  /// The spans of this process.
  static CommandSpans find() {
    try {
      // Since version 1.57. Earlier ones would take the question for a decision against traces.
      Class.forName("io.opentelemetry.api.GlobalOpenTelemetry").getMethod("getOrNoop");
    } catch (ReflectiveOperationException | LinkageError absent) {
      return (command, start) -> start.apply(command);
    }
    return new OpenTelemetrySpans();
  }
}
