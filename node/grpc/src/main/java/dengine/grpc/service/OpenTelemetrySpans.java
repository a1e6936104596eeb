package dengine.grpc.service;

import dengine.grpc.service.SessionCommands.Started;
import dengine.proto.v1.Command;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Reports spans to the global OpenTelemetry instance of this process.
final class OpenTelemetrySpans implements CommandSpans {

  private static final AttributeKey<String> SYSTEM = AttributeKey.stringKey("db.system.name");
  private static final AttributeKey<String> OPERATION = AttributeKey.stringKey("db.operation.name");
  private static final AttributeKey<String> ERROR = AttributeKey.stringKey("error.type");

  /// Reads the client's span from the command.
  private static final class TraceParent implements TextMapGetter<Command> {

    private static final String NAME = "traceparent";

    @Override
    public Iterable<String> keys(Command command) {
      return List.of(NAME);
    }

    @Override
    public @Nullable String get(@Nullable Command command, String name) {
      return command == null || !name.equals(NAME) ? null : command.getTraceParent();
    }
  }

  private final TraceParent traceParent = new TraceParent();

  @Override
  public Started<?> start(Command command, Function<Command, Started<?>> start) {
    if (command.getTraceParent().isEmpty()) {
      return start.apply(command);
    }
    String operation = command.getOperationCase().name().toLowerCase(Locale.ROOT);
    Span span =
        GlobalOpenTelemetry.getOrNoop()
            .getTracer("io.dengine.server")
            .spanBuilder("dengine " + operation)
            .setParent(
                W3CTraceContextPropagator.getInstance()
                    .extract(Context.root(), command, traceParent))
            .setSpanKind(SpanKind.SERVER)
            .setAttribute(SYSTEM, "dengine")
            .setAttribute(OPERATION, operation)
            .startSpan();
    Started<?> started;
    try {
      started = start.apply(command);
    } catch (RuntimeException rejected) {
      end(span, rejected);
      throw rejected;
    }
    var unused = started.result().whenComplete((result, failure) -> end(span, failure));
    return started;
  }

  private static void end(Span span, @Nullable Throwable failure) {
    if (failure != null) {
      span.setAttribute(ERROR, failure.getClass().getSimpleName());
      span.setStatus(StatusCode.ERROR); // the message may name a key
    }
    span.end();
  }
}
