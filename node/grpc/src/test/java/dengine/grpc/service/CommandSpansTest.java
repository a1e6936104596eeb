package dengine.grpc.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.InvalidRequestException;
import dengine.client.GrpcClient;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.fake.FakeNode;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.context.Scope;
import io.opentelemetry.sdk.testing.junit5.OpenTelemetryExtension;
import io.opentelemetry.sdk.trace.data.SpanData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Calls in the traces of an application and its servers.
@Timeout(60)
final class CommandSpansTest {

  @RegisterExtension
  static final OpenTelemetryExtension TELEMETRY = OpenTelemetryExtension.create();

  @Test
  void callAndItsServerArePartsOfTheApplicationsTrace() throws Exception {
    Span job = TELEMETRY.getOpenTelemetry().getTracer("test").spanBuilder("job").startSpan();

    try (FakeNode node = new FakeNode(ServiceOptions.DEFAULT);
        GrpcClient client = GrpcClient.connect(node.transport.address());
        Scope unused = job.makeCurrent()) {
      client.put("key", "value");
    }

    await().until(() -> TELEMETRY.getSpans().size() >= 2);
    SpanData call = span(SpanKind.CLIENT);
    SpanData command = span(SpanKind.SERVER);
    assertThat(call.getName()).isEqualTo("dengine put");
    assertThat(call.getParentSpanId()).isEqualTo(job.getSpanContext().getSpanId());
    assertThat(command.getTraceId()).isEqualTo(job.getSpanContext().getTraceId());
    assertThat(command.getParentSpanId()).isEqualTo(call.getSpanId());
    assertThat(call.getAttributes().asMap().values()).doesNotContain("key", "value");
  }

  @Test
  void rejectedCallIsAnError() throws Exception {
    try (FakeNode node = new FakeNode(ServiceOptions.DEFAULT);
        GrpcClient client = GrpcClient.connect(node.transport.address())) {
      node.store.failure = new InvalidRequestException("key", 5000, "1 to 4096 bytes");

      assertThatThrownBy(() -> client.put("key", "value"))
          .isInstanceOf(InvalidRequestException.class);
    }

    await().until(() -> !TELEMETRY.getSpans().isEmpty());
    assertThat(span(SpanKind.CLIENT).getAttributes().get(AttributeKey.stringKey("error.type")))
        .isEqualTo("InvalidRequestException");
    assertThat(attribute("db.response.status_code")).isEqualTo("INVALID_REQUEST");
    assertThat(span(SpanKind.CLIENT).getStatus().getDescription()).isEmpty();
  }

  @Test
  void spanHasTheAttributesOfADatabaseCall() throws Exception {
    String endpoint;
    try (FakeNode node = new FakeNode(ServiceOptions.DEFAULT);
        GrpcClient client = GrpcClient.connect(node.transport.address())) {
      endpoint = node.transport.address();
      client.put("key", "value");
    }

    await().until(() -> TELEMETRY.getSpans().size() >= 2);
    Long port = span(SpanKind.CLIENT).getAttributes().get(AttributeKey.longKey("server.port"));
    assertThat(attribute("server.address") + ":" + port).isEqualTo(endpoint);
    assertThat(attribute("db.system.name")).isEqualTo("dengine");
    assertThat(attribute("db.operation.name")).isEqualTo("put");
    assertThat(attribute("db.response.status_code")).isNull();
  }

  private static String attribute(String name) {
    return span(SpanKind.CLIENT).getAttributes().get(AttributeKey.stringKey(name));
  }

  private static SpanData span(SpanKind kind) {
    return TELEMETRY.getSpans().stream()
        .filter(span -> span.getKind() == kind)
        .findFirst()
        .orElseThrow();
  }
}
