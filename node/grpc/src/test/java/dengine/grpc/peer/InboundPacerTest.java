package dengine.grpc.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import dengine.grpc.call.RemoteAddressInterceptor;
import dengine.grpc.call.RequestMemory;
import dengine.raft.Message;
import dengine.tls.NodeTls;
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
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Connections to a server that has too little memory for all of their requests.
@Timeout(90)
final class InboundPacerTest {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final int MIB = 1 << 20;
  private static final BytesValue SMALL = BytesValue.getDefaultInstance();
  private static final BytesValue LARGE = BytesValue.of(ByteString.copyFrom(new byte[MIB]));
  private static final MethodDescriptor<BytesValue, BytesValue> PUT =
      MethodDescriptor.newBuilder(ProtoUtils.marshaller(SMALL), ProtoUtils.marshaller(SMALL))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("test.Large/Put")
          .build();

  /// Capacity for one large request at a time, and for 22 connections that wait.
  private final RequestMemory memory = new RequestMemory(20 * MIB, 4 * MIB, 4 * MIB);

  private final List<ManagedChannel> channels = new ArrayList<>();
  private final AtomicInteger served = new AtomicInteger();
  private GrpcTransport server;

  @AfterEach
  void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    server.close();
  }

  @Test
  void largeRequestsWaitWhileTheMemoryIsFullAndSmallOnesDoNot() throws Exception {
    serve(LONG);
    memory.hold(3 * MIB);
    var large = Stream.generate(() -> put(connect(), LARGE)).limit(10).toList();
    await().until(server.server()::isPacing);

    assertThat(put(connect(), SMALL).get().isOk()).isTrue();
    assertThat(served).hasValue(1);

    memory.hold(-3 * MIB);
    assertThat(large).allMatch(end -> end.join().isOk());
    assertThat(server.server().isPacing()).isFalse();
  }

  @Test
  void peersAreNeverHeldBackWhetherTheySendFramesOrCalls() throws Exception {
    serve(LONG);
    RecordingReceiver received = new RecordingReceiver();
    server.start(received);
    memory.hold(3 * MIB);
    var unused = put(connect(), LARGE);
    await().until(server.server()::isPacing);
    Message large = new Message.Forward.Propose(1, 1, 1, new byte[MIB]);

    var call = connect().newCall(Handshake.LINK, CallOptions.DEFAULT);
    call.start(new ClientCall.Listener<>() {}, new Handshake(7, 2, 1, PeerCodec.VERSION).headers());
    call.sendMessage(PeerCodec.encode(List.of(large), PeerCodec.size(large), false));
    assertThat(received.next().from()).isEqualTo(2);

    try (var peer =
        GrpcTransport.listen(TransportOptions.of("127.0.0.1:0", 7, 3).withTimeouts(LONG, LONG))) {
      peer.peer(1, server.address());
      peer.start(new RecordingReceiver());
      peer.send(1, large);
      assertThat(received.next().from()).isEqualTo(3);
    }
    assertThat(served).hasValue(0);
  }

  @Test
  void connectionsBeyondThoseThatCanWaitAreRejected() throws Exception {
    serve(LONG);
    memory.hold(3 * MIB);
    var large = Stream.generate(() -> put(connect(), LARGE)).limit(25).toList();

    await().until(() -> large.stream().filter(CompletableFuture::isDone).count() == 3);
    memory.hold(-3 * MIB);

    assertServedOrRejected(large);
  }

  @Test
  void someOfManyLargeRequestsAreRejectedAndTheirConnectionStaysOpen() throws Exception {
    serve(LONG);
    ManagedChannel channel = connect();

    assertServedOrRejected(Stream.generate(() -> put(channel, LARGE)).limit(20).toList());

    assertThat(put(channel, LARGE).get().isOk()).isTrue();
  }

  @Test
  void aClientThatStopsWithinARequestLosesItsTurn() throws Exception {
    serve(Duration.ofSeconds(1));
    server.server().serveHttp((request, exchange) -> {});
    try (Socket stopped = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      memory.hold(3 * MIB);
      String half = "POST / HTTP/1.1\r\nContent-Length: 2000000\r\n\r\n" + "x".repeat(20_000);
      stopped.getOutputStream().write(half.getBytes(US_ASCII));
      await().until(server.server()::isPacing);
      memory.hold(-3 * MIB);

      assertThat(put(connect(), LARGE).get().isOk()).isTrue();
      stopped.setSoTimeout((int) LONG.toMillis());
      assertThat(stopped.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void aClientWhoseUnreadResponsesTakeAllMemoryIsDisconnected() throws Exception {
    serve(
        Duration.ofMillis(200),
        (unused, ignored) -> memory.countUnread(RemoteAddressInterceptor.ofThisCall(), MIB));

    CompletableFuture<Status> unread = put(connect(), SMALL);

    // Another client asks for memory.
    await().until(() -> !memory.hasCapacityFor(0, MIB) && unread.isDone());

    assertThat(unread.get().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void connectionsThatEndWhileTheyWaitGiveTheirTurnsToOthers() throws Exception {
    serve(Duration.ofHours(1));
    memory.hold(3 * MIB);
    var unused = put(connect(), LARGE);
    await().until(server.server()::isPacing);
    channels.forEach(ManagedChannel::shutdownNow);

    memory.hold(-3 * MIB);

    assertThat(put(connect(), LARGE).get().isOk()).isTrue();
  }

  private void assertServedOrRejected(List<CompletableFuture<Status>> calls) {
    List<Status> rejected =
        calls.stream().map(CompletableFuture::join).filter(end -> !end.isOk()).toList();
    assertThat(rejected)
        .isNotEmpty()
        .allSatisfy(
            status -> {
              assertThat(status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
              assertThat(status.getDescription()).contains("share " + MIB);
            });
    assertThat(served).hasPositiveValue().hasValue(calls.size() - rejected.size());
  }

  private void serve(Duration patience) throws IOException {
    serve(
        patience,
        (unused, caller) -> {
          served.incrementAndGet();
          caller.onNext(SMALL);
          caller.onCompleted();
        });
  }

  private void serve(Duration patience, ServerCalls.UnaryMethod<BytesValue, BytesValue> put)
      throws IOException {
    server =
        new GrpcTransport(
            TransportOptions.of("127.0.0.1:0", 7, 1),
            PeerSecurity.of(NodeTls.OFF),
            memory,
            patience);
    server
        .server()
        .registerDirect(
            ServerInterceptors.intercept(
                ServerServiceDefinition.builder("test.Large")
                    .addMethod(PUT, ServerCalls.asyncUnaryCall(put))
                    .build(),
                new RemoteAddressInterceptor()));
  }

  private ManagedChannel connect() {
    channels.add(
        NettyChannelBuilder.forTarget(server.address()).usePlaintext().disableRetry().build());
    return channels.getLast();
  }

  private static CompletableFuture<Status> put(ManagedChannel channel, BytesValue value) {
    CompletableFuture<Status> end = new CompletableFuture<>();
    ClientCall<BytesValue, BytesValue> call = channel.newCall(PUT, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(value);
    call.halfClose();
    return end;
  }
}
