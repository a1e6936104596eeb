package dengine.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import dengine.api.Bytes;
import dengine.api.KeyValue;
import dengine.api.ResultUnavailableException;
import dengine.api.Values;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.TransportOptions;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
final class UnreadResponsesTest {

  private static final int MIB = 1 << 20;
  private static final BytesValue EMPTY = BytesValue.getDefaultInstance();
  private static final BytesValue LARGE = BytesValue.of(ByteString.copyFrom(new byte[MIB]));
  private static final Values READ =
      new Values(
          1, List.of(Optional.of(new KeyValue(Bytes.of("k"), Bytes.of(new byte[MIB]), 1, 1, 1))));
  private static final MethodDescriptor<BytesValue, BytesValue> GET =
      MethodDescriptor.newBuilder(ProtoUtils.marshaller(EMPTY), ProtoUtils.marshaller(EMPTY))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("test.Large/Get")
          .build();

  private final RequestMemory memory = new RequestMemory();

  /// Compressed calls are left to gRPC, the others are served directly.
  @ParameterizedTest
  @ValueSource(strings = {"identity", "gzip"})
  void aClientThatReadsNoResponsesIsRejectedAndOthersAreServed(String compression)
      throws Exception {
    try (GrpcTransport server = serve()) {
      CallOptions options = CallOptions.DEFAULT.withCompression(compression);
      ManagedChannel greedy = connect(server);
      ManagedChannel polite = connect(server);
      CompletableFuture<Status> firstEnd = new CompletableFuture<>();
      try {
        for (int i = 0; i < memory.limit() / MIB; i++) {
          askWithoutReading(greedy.newCall(GET, options), firstEnd);
        }

        assertThat(firstEnd.get().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(firstEnd.get().getDescription()).contains("share " + memory.limit());
        assertThat(memory.held()).isBetween((long) MIB, memory.limit() / 2 + 2 * MIB);
        assertThat(ClientCalls.blockingUnaryCall(polite, GET, options, EMPTY)).isEqualTo(LARGE);
        greedy.shutdownNow();
        await().until(() -> memory.held() == 0);
      } finally {
        greedy.shutdownNow();
        polite.shutdownNow();
      }
    }
  }

  @Test
  void aWriteWhoseResponseExceedsTheMemoryLimitIsNotReportedAsRejected() {
    memory.process(memory.limit());

    RuntimeException rejection = new UnreadResponses(memory).new Charge(null).take(LARGE);

    assertThat(rejection).isInstanceOf(ResultUnavailableException.class);
  }

  @Test
  void aResultThatComesAfterItsCallerHasLeftIsNotKept() {
    UnreadResponses.Charge charge = new UnreadResponses(memory).new Charge(null);

    charge.release();

    assertThat(charge.take(READ)).isNotNull();
    assertThat(memory.held()).isZero();
  }

  private GrpcTransport serve() throws IOException {
    GrpcTransport server = GrpcTransport.listen(TransportOptions.of("127.0.0.1:0", 7, 1));
    UnaryResponder responder = new UnaryResponder(server.executor(), memory);
    ServerCalls.UnaryMethod<BytesValue, BytesValue> get =
        (unused, caller) ->
            responder.respond(
                caller,
                () -> CompletableFuture.supplyAsync(() -> READ),
                ignored -> LARGE,
                failure -> caller.onError(WireError.of(failure).asDetailedStatus()));
    server
        .server()
        .registerDirect(
            ServerInterceptors.intercept(
                ServerServiceDefinition.builder("test.Large")
                    .addMethod(GET, ServerCalls.asyncUnaryCall(get))
                    .build(),
                new RemoteAddressInterceptor()));
    return server;
  }

  private static ManagedChannel connect(GrpcTransport server) {
    return NettyChannelBuilder.forTarget(server.address())
        .usePlaintext()
        .disableRetry()
        .flowControlWindow(64 << 10)
        .build();
  }

  private static void askWithoutReading(
      ClientCall<BytesValue, BytesValue> call, CompletableFuture<Status> end) {
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    call.sendMessage(EMPTY);
    call.halfClose();
  }
}
