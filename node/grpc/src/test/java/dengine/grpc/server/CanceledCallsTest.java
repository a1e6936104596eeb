package dengine.grpc.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Empty;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.MachineKind;
import dengine.grpc.peer.TransportOptions;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A client that cancels call after call on a connection that may have four at a time.
@Timeout(90)
final class CanceledCallsTest {

  private static final Empty EMPTY = Empty.getDefaultInstance();
  private static final MethodDescriptor<Empty, Empty> STREAM =
      MethodDescriptor.newBuilder(ProtoUtils.marshaller(EMPTY), ProtoUtils.marshaller(EMPTY))
          .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
          .setFullMethodName("test.Canceled/Stream")
          .build();

  private static final MethodDescriptor<Empty, Empty> UNARY =
      STREAM.toBuilder()
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("test.Answered/Unary")
          .build();

  /// The server's end of the newest call.
  private volatile CompletableFuture<ServerCall<Empty, Empty>> arrival = new CompletableFuture<>();

  private GrpcTransport server;
  private ManagedChannel channel;

  /// Stands for the watches that the client has on the same connection.
  private Call lasting;

  @BeforeEach
  void connect() throws IOException {
    Duration patience = Duration.ofSeconds(60);
    server =
        GrpcTransport.listen(
            new TransportOptions(
                "127.0.0.1:0", 7, 1, 32L << 20, 4 << 20, 4, patience, patience, MachineKind.STORE));
    server
        .server()
        .register(
            ServerServiceDefinition.builder("test.Canceled")
                .addMethod(
                    STREAM,
                    (call, unused) -> {
                      arrival.complete(call);
                      return new ServerCall.Listener<>() {};
                    })
                .build(),
            false);
    channel = NettyChannelBuilder.forTarget(server.address()).usePlaintext().disableRetry().build();
    lasting = new Call();
    arrival.join().sendHeaders(new Metadata());
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    server.close();
  }

  /// That is how etcd's clients end each single renewal of a lease.
  @Test
  @Tag("slow")
  void callsCanceledAfterTheirResponseDoNotCloseTheConnection() throws Exception {
    for (int i = 0; i < 100 && !lasting.ended.isDone(); i++) {
      Call next = new Call();
      var unused = arrival.thenAccept(served -> served.sendHeaders(new Metadata()));
      CompletableFuture.anyOf(next.responded, next.ended).get();
      next.call.cancel("done", null);
    }

    assertThat(lasting.ended).isNotDone();
  }

  @Test
  void callsThatBypassGrpcDoNotCountAsCanceled() {
    server
        .server()
        .registerDirect(
            ServerServiceDefinition.builder("test.Answered")
                .addMethod(
                    UNARY,
                    ServerCalls.asyncUnaryCall(
                        (unused, caller) -> {
                          caller.onNext(EMPTY);
                          caller.onCompleted();
                        }))
                .build());

    for (int i = 0; i < 100; i++) {
      var unused = ClientCalls.blockingUnaryCall(channel, UNARY, CallOptions.DEFAULT, EMPTY);
    }

    assertThat(lasting.ended).isNotDone();
  }

  @Test
  @Tag("slow")
  void aFloodOfCallsCanceledBeforeTheirResponseClosesTheConnection() throws Exception {
    for (int i = 0; i < 1000 && !lasting.ended.isDone(); i++) {
      Call next = new Call();
      CompletableFuture.anyOf(arrival, next.ended).get();
      next.call.cancel("given up", null);
    }

    assertThat(lasting.ended).isDone();
    assertThat(lasting.ended.get().getDescription()).contains("canceled before their response");
  }

  private final class Call extends ClientCall.Listener<Empty> {
    final ClientCall<Empty, Empty> call = channel.newCall(STREAM, CallOptions.DEFAULT);
    final CompletableFuture<Metadata> responded = new CompletableFuture<>();
    final CompletableFuture<Status> ended = new CompletableFuture<>();

    Call() {
      arrival = new CompletableFuture<>();
      call.start(this, new Metadata());
    }

    @Override
    public void onHeaders(Metadata headers) {
      responded.complete(headers);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      ended.complete(status);
    }
  }
}
