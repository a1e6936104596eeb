package dengine.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dengine.grpc.fake.FakeNode;
import dengine.proto.client.ClientReadRequest;
import dengine.proto.client.RaftClientServiceGrpc;
import dengine.proto.v1.SessionGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Requests that are rejected before a service sees them.
@Timeout(60)
final class ParseErrorInterceptorTest {

  @AutoClose private final FakeNode node = new FakeNode(ServiceOptions.DEFAULT);

  @Test
  void aUnaryCallWithTooManyPartsIsRejectedWithTheReason() throws Exception {
    assertTooManyParts(
        ended(RaftClientServiceGrpc.getHandleClientReadMethod(), unknownFields(100_000)));
  }

  @Test
  void aSessionWithTooManyPartsIsRejectedWithTheReason() throws Exception {
    assertTooManyParts(ended(SessionGrpc.getOpenMethod(), unknownFields(100_000)));
  }

  @Test
  void aSessionIsRejectedWhileRepliesAreInFlight() throws Exception {
    byte[] ping = {0x10, 1};

    assertTooManyParts(ended(SessionGrpc.getOpenMethod(), ping, unknownFields(100_000), ping));
  }

  @Test
  void bytesThatAreNotAMessageAreRejectedWithTheReason() throws Exception {
    byte[] nonsense = {(byte) 0xff};

    Status unary = ended(RaftClientServiceGrpc.getHandleClientWriteMethod(), nonsense);
    Status session = ended(SessionGrpc.getOpenMethod(), nonsense);

    assertThat(unary.getDescription()).contains("Invalid protobuf");
    assertThat(session.getDescription()).contains("Invalid protobuf");
  }

  @Test
  void aRejectedCallerCanRetryOnTheSameConnection() throws Exception {
    ended(RaftClientServiceGrpc.getHandleClientReadMethod(), unknownFields(100_000));

    byte[] get = ClientReadRequest.newBuilder().addKeys(ByteString.EMPTY).build().toByteArray();
    assertThat(ended(RaftClientServiceGrpc.getHandleClientReadMethod(), get).isOk()).isTrue();
  }

  private static void assertTooManyParts(Status status) {
    assertThat(status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(status.getDescription()).contains("parts: split it");
  }

  /// Fields that no message of ours has, of two bytes each.
  private static byte[] unknownFields(int number) {
    byte[] fields = new byte[2 * number];
    for (int i = 0; i < fields.length; i += 2) {
      fields[i] = 0x78;
      fields[i + 1] = 1;
    }
    return fields;
  }

  /// How a call of these messages ends.
  private Status ended(MethodDescriptor<?, ?> method, byte[]... messages) throws Exception {
    CompletableFuture<Status> ended = new CompletableFuture<>();
    ClientCall<InputStream, InputStream> call =
        node.channel.newCall(
            method.toBuilder(ParseErrorInterceptor.RAW, ParseErrorInterceptor.RAW).build(),
            CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            ended.complete(status);
          }
        },
        new Metadata());
    call.request(100);
    Arrays.stream(messages).map(ByteArrayInputStream::new).forEach(call::sendMessage);
    if (method.getType().clientSendsOneMessage()) {
      call.halfClose();
    }
    return ended.get(30, TimeUnit.SECONDS);
  }
}
