package dengine.client;

import dengine.client.connection.ClientCommand;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Spans for the application's global OpenTelemetry, named as its conventions want it of databases.
/// They have no keys and values: those are the application's secrets.
final class OpenTelemetrySpans implements CallSpans {

  private static final String TRACE_PARENT = "traceparent";
  private static final AttributeKey<String> SYSTEM = AttributeKey.stringKey("db.system.name");
  private static final AttributeKey<String> OPERATION = AttributeKey.stringKey("db.operation.name");
  private static final AttributeKey<String> ERROR = AttributeKey.stringKey("error.type");

  @Override
  public <T> CompletableFuture<T> start(
      ClientCommand<T> command, Function<ClientCommand<T>, CompletableFuture<T>> send) {
    String operation = command.message().getOperationCase().name().toLowerCase(Locale.ROOT);
    // Asked for each call: the application may set it after the client was made.
    Span span =
        GlobalOpenTelemetry.getOrNoop()
            .getTracer("io.dengine.client")
            .spanBuilder("dengine " + operation)
            .setSpanKind(SpanKind.CLIENT)
            .setAttribute(SYSTEM, "dengine")
            .setAttribute(OPERATION, operation)
            .startSpan();
    if (!span.getSpanContext().isValid()) {
      return send.apply(command);
    }
    Map<String, String> headers = new HashMap<>();
    W3CTraceContextPropagator.getInstance().inject(Context.root().with(span), headers, Map::put);
    CompletableFuture<T> result =
        send.apply(command.tracedBy(headers.getOrDefault(TRACE_PARENT, "")));
    CompletableFuture<T> unused =
        result.whenComplete(
            (value, failure) -> {
              if (failure != null) {
                span.setAttribute(ERROR, failure.getClass().getSimpleName());
                span.setStatus(StatusCode.ERROR); // the message may name a key
              }
              span.end();
            });
    return result;
  }
}
