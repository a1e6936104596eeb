package dengine.grpc.direct;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import dengine.grpc.call.RequestHeaders;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.TransportOptions;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class DirectCallTest {

  private static final MethodDescriptor<BytesValue, BytesValue> METHOD =
      MethodDescriptor.<BytesValue, BytesValue>newBuilder()
          .setType(MethodType.UNARY)
          .setFullMethodName("test.Direct/Call")
          .setRequestMarshaller(ProtoUtils.marshaller(BytesValue.getDefaultInstance()))
          .setResponseMarshaller(ProtoUtils.marshaller(BytesValue.getDefaultInstance()))
          .build();

  private static final Metadata.Key<String> TRACE = text("traceparent");
  private static final Metadata.Key<String> AUTHORIZATION = text("authorization");
  private static final Metadata.Key<byte[]> BINARY =
      Metadata.Key.of("some-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private final GrpcTransport transport;
  private final ManagedChannel channel;

  /// What the server does with a request.
  private volatile BiConsumer<BytesValue, ServerCallStreamObserver<BytesValue>> service =
      (request, caller) -> {
        caller.onNext(request);
        caller.onCompleted();
      };

  /// Whether the last call was served directly.
  private volatile boolean direct;

  private volatile Metadata received = new Metadata();

  DirectCallTest() throws IOException {
    transport = GrpcTransport.listen(TransportOptions.of("127.0.0.1:0", 7, 1));
    transport
        .server()
        .registerDirect(
            ServerInterceptors.intercept(
                ServerServiceDefinition.builder("test.Direct")
                    .addMethod(METHOD, ServerCalls.asyncUnaryCall(this::serve))
                    .build(),
                new Recorder()));
    channel =
        NettyChannelBuilder.forTarget(transport.address())
            .usePlaintext()
            // Otherwise the end of a request now and then comes in a frame of its own.
            .disableRetry()
            .maxInboundMessageSize(8 << 20)
            .build();
  }

  private static Metadata.Key<String> text(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  private void serve(BytesValue request, StreamObserver<BytesValue> caller) {
    direct = DirectCall.DEADLINE.get() != null;
    service.accept(request, (ServerCallStreamObserver<BytesValue>) caller);
  }

  private final class Recorder implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      received = headers;
      return next.startCall(call, headers);
    }
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    transport.close();
  }

  @Test
  void anOrdinaryCallIsServedDirectly() {
    assertThat(call(channel, CallOptions.DEFAULT, bytes(300))).isEqualTo(bytes(300));
    assertThat(direct).isTrue();
    assertThat(call(channel, CallOptions.DEFAULT, BytesValue.getDefaultInstance()))
        .isEqualTo(BytesValue.getDefaultInstance());
    assertThat(direct).isTrue();
  }

  @Test
  void callsOfEtcdsClientsAreOrdinary() {
    Metadata etcd = new Metadata();
    etcd.put(text("token"), "abc.7");
    etcd.put(text("hasleader"), "true");
    etcd.put(text("client-api-version"), "3.7");
    Channel client =
        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(etcd));

    assertThat(call(client, CallOptions.DEFAULT, bytes(300))).isEqualTo(bytes(300));
    assertThat(direct).isTrue();
    assertThat(received.get(text("token"))).isEqualTo("abc.7");
    assertThat(received.get(text("hasleader"))).isEqualTo("true");
  }

  @Test
  void whatIsNotOrdinaryIsLeftToGrpc() {
    Metadata trace = new Metadata();
    trace.put(TRACE, "00-1-2-01");
    Channel traced =
        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(trace));

    assertThat(call(traced, CallOptions.DEFAULT, bytes(300))).isEqualTo(bytes(300));
    assertThat(direct).isFalse();
    assertThat(received.get(TRACE)).isEqualTo("00-1-2-01");

    assertThat(call(channel, CallOptions.DEFAULT.withCompression("gzip"), bytes(300)))
        .isEqualTo(bytes(300));
    assertThat(direct).isFalse();

    // A request of several frames.
    assertThat(call(channel, CallOptions.DEFAULT, bytes(3 << 20))).isEqualTo(bytes(3 << 20));
    assertThat(direct).isFalse();
  }

  @Test
  void fewHeadersWaitForTheirMessagesBeforeTheCallerIsChecked() {
    call(channel, CallOptions.DEFAULT, bytes(1));
    List<ClientCall<BytesValue, BytesValue>> silent =
        IntStream.range(0, 600)
            .mapToObj(unused -> channel.newCall(METHOD, CallOptions.DEFAULT))
            .toList();
    silent.forEach(each -> each.start(new ClientCall.Listener<>() {}, new Metadata()));

    call(channel, CallOptions.DEFAULT, bytes(1));
    assertThat(direct).isFalse();

    silent.forEach(each -> each.cancel("enough", null));
    call(channel, CallOptions.DEFAULT, bytes(1));
    assertThat(direct).isTrue();
  }

  @Test
  void aLongAuthorityIsLeftToGrpc() {
    call(channel, CallOptions.DEFAULT.withAuthority("a".repeat(5000)), bytes(1));

    assertThat(direct).isFalse();
  }

  @Test
  void callersAreKnown() {
    Metadata token = new Metadata();
    token.put(AUTHORIZATION, "Bearer x");

    call(
        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(token)),
        CallOptions.DEFAULT,
        bytes(1));

    assertThat(direct).isTrue();
    assertThat(received.get(AUTHORIZATION)).isEqualTo("Bearer x");
  }

  @Test
  void responsesOfEverySizeArriveTogether() {
    service =
        (request, caller) -> {
          caller.onNext(bytes(Integer.parseInt(request.getValue().toStringUtf8())));
          caller.onCompleted();
        };
    List<Integer> sizes =
        IntStream.range(0, 400).mapToObj(i -> i % 40 == 0 ? 1 << 20 : 61 * i).toList();

    List<CompletableFuture<BytesValue>> responses =
        sizes.stream().map(size -> start(ascii(Integer.toString(size)))).toList();

    for (int i = 0; i < sizes.size(); i++) {
      assertThat(responses.get(i).join().getValue().size()).isEqualTo(sizes.get(i));
    }
    assertThat(direct).isTrue();
  }

  /// Clients measure their connection by pings, one for every few responses.
  @Test
  void clientsMayPingAsLongAsTheyGetResponses() {
    ManagedChannel measuring =
        NettyChannelBuilder.forTarget(transport.address())
            .usePlaintext()
            .disableRetry()
            .initialFlowControlWindow(2000)
            .build();
    try {
      for (int i = 0; i < 500; i++) {
        assertThat(call(measuring, CallOptions.DEFAULT, bytes(300))).isEqualTo(bytes(300));
      }
      assertThat(direct).isTrue();
    } finally {
      measuring.shutdownNow();
    }
  }

  @Test
  void failuresKeepTheirMessageAndTrailers() {
    Metadata trailers = new Metadata();
    trailers.put(BINARY, new byte[] {1, -1, 0});
    service =
        (request, caller) ->
            caller.onError(
                Status.ABORTED.withDescription("später, 100 %").asRuntimeException(trailers));

    StatusRuntimeException failure =
        catchThrowableOfType(
            StatusRuntimeException.class, () -> call(channel, CallOptions.DEFAULT, bytes(1)));

    assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.ABORTED);
    assertThat(failure.getStatus().getDescription()).isEqualTo("später, 100 %");
    assertThat(failure.getTrailers().get(BINARY)).containsExactly(1, -1, 0);
    assertThat(direct).isTrue();
  }

  @Test
  void aBugEndsOnlyItsOwnCall() {
    service =
        (request, caller) -> {
          throw new IllegalStateException("a bug");
        };
    StatusRuntimeException failure =
        catchThrowableOfType(
            StatusRuntimeException.class, () -> call(channel, CallOptions.DEFAULT, bytes(1)));
    assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.UNKNOWN);

    service = (request, caller) -> caller.onError(Status.DATA_LOSS.asRuntimeException());
    failure =
        catchThrowableOfType(
            StatusRuntimeException.class, () -> call(channel, CallOptions.DEFAULT, bytes(1)));
    assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.DATA_LOSS);
  }

  @Test
  void aResponseMayComeFromAnyThreadAndTooLate() throws Exception {
    CompletableFuture<Runnable> result = new CompletableFuture<>();
    CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
    service =
        (request, caller) -> {
          caller.setOnCancelHandler(() -> cancelled.complete(caller.isCancelled()));
          result.complete(
              () -> {
                caller.onNext(request);
                caller.onCompleted();
              });
        };

    // Repeated if the deadline passes before the request reaches the service.
    while (!result.isDone()) {
      StatusRuntimeException failure =
          catchThrowableOfType(
              StatusRuntimeException.class,
              () ->
                  ClientCalls.blockingUnaryCall(
                      channel,
                      METHOD,
                      CallOptions.DEFAULT.withDeadlineAfter(200, TimeUnit.MILLISECONDS),
                      bytes(1)));

      assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
    }
    assertThat(cancelled.get()).isTrue();
    result.get().run();

    service =
        (request, caller) ->
            Thread.ofPlatform()
                .start(
                    () -> {
                      caller.onNext(request);
                      caller.onCompleted();
                    });
    assertThat(call(channel, CallOptions.DEFAULT, bytes(5))).isEqualTo(bytes(5));
  }

  @Test
  void callsEndAtTheirDeadlinesThoughTheClientNeverCancelsThem() throws Exception {
    Semaphore cancelled = new Semaphore(0);
    service = (request, caller) -> caller.setOnCancelHandler(cancelled::release);

    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), transport.port())) {
      DataOutputStream out = startHttp2(socket);
      int stream = 1;
      for (String timeout : List.of("1H", "60m", "20m")) {
        writeFrame(out, Http2FrameTypes.HEADERS, 4, stream, headerBlock(timeout));
        writeFrame(out, Http2FrameTypes.DATA, 1, stream, "\0".repeat(5));
        stream += 2;
      }
      // One write, so that the server cannot check deadlines between the frames of a request.
      out.flush();

      assertThat(cancelled.tryAcquire(2, 30, TimeUnit.SECONDS)).isTrue();
      assertThat(cancelled.availablePermits()).isZero();
      assertThat(direct).isTrue();
    }
  }

  @Test
  void aRequestIsResetIfItsDeadlinePassesBeforeItsMessageArrives() throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), transport.port())) {
      socket.setSoTimeout(30_000);
      DataOutputStream out = startHttp2(socket);
      writeFrame(out, Http2FrameTypes.HEADERS, 4, 1, headerBlock("1H"));
      writeFrame(out, Http2FrameTypes.HEADERS, 4, 3, headerBlock("20m"));
      out.flush();

      DataInputStream in = new DataInputStream(socket.getInputStream());
      assertThat(readUntil(Http2FrameTypes.RST_STREAM, in)).as("the stream").isEqualTo(3);
      assertThat(Http2Error.valueOf(in.readInt())).isEqualTo(Http2Error.CANCEL);
    }
  }

  /// A buffered stream that starts with the client's connection preface.
  private static DataOutputStream startHttp2(Socket socket) throws IOException {
    DataOutputStream out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
    out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    writeFrame(out, Http2FrameTypes.SETTINGS, 0, 0, "");
    return out;
  }

  /// Skips to the body of the next frame of this type, and returns the id of its stream.
  private static int readUntil(byte type, DataInputStream in) throws IOException {
    while (true) {
      int lengthAndType = in.readInt();
      in.skipNBytes(1); // the flags
      int stream = in.readInt();
      if ((byte) lengthAndType == type) {
        return stream;
      }
      in.skipNBytes(lengthAndType >>> 8);
    }
  }

  /// HPACK literals without indexing.
  private static String headerBlock(String timeout) {
    String[] fields = {
      ":method",
      "POST",
      ":scheme",
      "http",
      ":authority",
      "localhost",
      ":path",
      "/test.Direct/Call",
      "content-type",
      "application/grpc",
      "grpc-timeout",
      timeout
    };
    StringBuilder block = new StringBuilder();
    for (int i = 0; i < fields.length; i++) {
      block.append(i % 2 == 0 ? "\0" : "").append((char) fields[i].length()).append(fields[i]);
    }
    return block.toString();
  }

  private static void writeFrame(
      DataOutputStream out, byte type, int flags, int stream, String body) throws IOException {
    out.writeInt(body.length() << 8 | type);
    out.writeByte(flags);
    out.writeInt(stream);
    out.writeBytes(body);
  }

  @Test
  void timeoutsAreReadInAllUnits() {
    assertThat(RequestHeaders.timeoutNanos("7n")).isEqualTo(7);
    assertThat(RequestHeaders.timeoutNanos("4999877u")).isEqualTo(4_999_877_000L);
    assertThat(RequestHeaders.timeoutNanos("12m")).isEqualTo(12_000_000);
    assertThat(RequestHeaders.timeoutNanos("3S")).isEqualTo(TimeUnit.SECONDS.toNanos(3));
    assertThat(RequestHeaders.timeoutNanos("3M")).isEqualTo(TimeUnit.MINUTES.toNanos(3));
    assertThat(RequestHeaders.timeoutNanos("99999999H")).isEqualTo(Long.MAX_VALUE);
    assertThat(List.of("", "n", "5", "x5m", "-5m", "5x", "123456789n"))
        .allMatch(wrong -> RequestHeaders.timeoutNanos(wrong) < 0);
  }

  private static BytesValue call(Channel by, CallOptions options, BytesValue request) {
    return ClientCalls.blockingUnaryCall(
        by, METHOD, options.withDeadlineAfter(50, TimeUnit.SECONDS), request);
  }

  private CompletableFuture<BytesValue> start(BytesValue request) {
    CompletableFuture<BytesValue> result = new CompletableFuture<>();
    ClientCalls.asyncUnaryCall(
        channel.newCall(METHOD, CallOptions.DEFAULT.withDeadlineAfter(50, TimeUnit.SECONDS)),
        request,
        new StreamObserver<>() {
          @Override
          public void onNext(BytesValue value) {
            result.complete(value);
          }

          @Override
          public void onError(Throwable failure) {
            result.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {}
        });
    return result;
  }

  private static BytesValue bytes(int length) {
    return BytesValue.of(ByteString.copyFrom(new byte[length]));
  }

  private static BytesValue ascii(String text) {
    return BytesValue.of(ByteString.copyFromUtf8(text));
  }
}
