package dengine.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dengine.embedded.EmbeddedEngine;
import dengine.proto.etcd.DeleteRangeRequest;
import dengine.proto.etcd.KVGrpc;
import dengine.proto.etcd.LeaseGrpc;
import dengine.proto.etcd.LeaseLeasesResponse;
import dengine.proto.etcd.LeaseStatus;
import dengine.proto.etcd.PutRequest;
import dengine.proto.etcd.ResponseHeader;
import dengine.proto.etcd.ResponseOp;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Sends the random requests whose responses from etcd 3.7.4 were recorded in
/// `responses-of-etcd.txt`, and expects the same responses. Each call takes three lines there: the
/// method, the request and the response.
///
/// Revisions in that file count the writes that made them, as etcd's do. Ours have gaps, so they
/// are translated. Left out are the revisions that etcd gives for the parts of a transaction.
final class RecordedResponsesTest {

  private static final Set<String> OF_THE_NODE =
      Set.of("cluster_id", "member_id", "raft_term", "TTL");

  @TempDir Path directory;

  private ManagedChannel channel;

  /// Our revision of each write.
  private final List<Long> writes = new ArrayList<>();

  @Test
  @Timeout(120)
  void responsesMatchThoseRecordedFromEtcd() throws Exception {
    Iterator<String> lines = recorded().iterator();
    try (EmbeddedEngine engine = EmbeddedEngine.start(directory);
        EtcdServer server = EtcdServer.start(engine, "127.0.0.1:0")) {
      var unused = engine.waitReady(Duration.ofSeconds(30));
      channel = NettyChannelBuilder.forTarget(server.address()).usePlaintext().build();
      writes.add(firstRevision());
      for (int number = 1; lines.hasNext(); number++) {
        MethodDescriptor<Message, Message> method = method(lines.next());
        String request = lines.next();
        String expected = lines.next();

        Object response = call(method, request, expected);

        assertThat(response)
            .as("%s: %s %s", number, method.getBareMethodName(), request)
            .isEqualTo(
                expected.contains(": etcdserver: ")
                    ? expected
                    : parse(expected, method.getResponseMarshaller()));
      }
      channel.shutdownNow();
    }
  }

  private static List<String> recorded() throws IOException {
    try (InputStream file =
        RecordedResponsesTest.class.getResourceAsStream("responses-of-etcd.txt")) {
      assertThat(file).isNotNull();
      return new String(file.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
    }
  }

  /// Writes something, so that there is history.
  private long firstRevision() {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    ByteString key = ByteString.copyFromUtf8("a");
    var unused = kv.put(PutRequest.newBuilder().setKey(key).build());
    return kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build())
        .getHeader()
        .getRevision();
  }

  @SuppressWarnings("unchecked")
  private static MethodDescriptor<Message, Message> method(String name) {
    return (MethodDescriptor<Message, Message>)
        Stream.of(KVGrpc.getServiceDescriptor(), LeaseGrpc.getServiceDescriptor())
            .map(ServiceDescriptor::getMethods)
            .flatMap(Collection::stream)
            .filter(method -> name.equals(method.getBareMethodName()))
            .findFirst()
            .orElseThrow();
  }

  private static Message parse(String text, MethodDescriptor.Marshaller<Message> marshaller)
      throws TextFormat.ParseException {
    Message type =
        ((MethodDescriptor.PrototypeMarshaller<Message>) marshaller).getMessagePrototype();
    Message.Builder message = type.newBuilderForType();
    TextFormat.merge(text, message);
    return message.build();
  }

  /// @return our response in etcd's numbers, or the text of an error
  private Object call(MethodDescriptor<Message, Message> method, String request, String expected)
      throws TextFormat.ParseException {
    Message sent = translate(parse(request, method.getRequestMarshaller()), this::ours, false);
    Message response;
    try {
      response = ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, sent);
    } catch (StatusRuntimeException rejected) {
      return String.valueOf(rejected.getMessage());
    }
    Message header =
        (Message) response.getField(response.getDescriptorForType().findFieldByName("header"));
    if (expected.startsWith("header:{revision:" + (writes.size() + 1) + "}")) {
      writes.add(((ResponseHeader) header).getRevision());
    }
    if (response instanceof LeaseLeasesResponse list) {
      // Their order depends on the time; they were recorded by number.
      response =
          list.toBuilder()
              .clearLeases()
              .addAllLeases(
                  list.getLeasesList().stream()
                      .sorted(Comparator.comparingLong(LeaseStatus::getID))
                      .toList())
              .build();
    }
    return translate(response, this::etcds, true);
  }

  private long ours(long number) {
    int over = (int) number - writes.size();
    return over > 0
        ? writes.getLast() + over * 1_000_000L
        : number < 1 ? number : writes.get((int) number - 1);
  }

  private long etcds(long revision) {
    return revision < 1 ? revision : writes.stream().filter(write -> write <= revision).count();
  }

  /// Translates all revisions in a message, and removes what nodes need not agree on.
  private static Message translate(
      Message message, LongUnaryOperator revisions, boolean isResponse) {
    Message.Builder result = message.toBuilder();
    boolean isPart = message instanceof ResponseOp;
    message
        .getAllFields()
        .forEach(
            (field, value) -> {
              if (isResponse && isOfNode(field)) {
                result.clearField(field);
              } else if (value instanceof Long number && field.getName().endsWith("revision")) {
                result.setField(field, revisions.applyAsLong(number));
              } else if (value instanceof Message inner) {
                Message translated = translate(inner, revisions, isResponse);
                result.setField(field, isPart ? withoutHeader(translated) : translated);
              } else if (value instanceof List<?> list
                  && field.getType() == FieldDescriptor.Type.MESSAGE) {
                result.setField(
                    field,
                    list.stream()
                        .map(one -> translate((Message) one, revisions, isResponse))
                        .toList());
              }
            });
    return result.build();
  }

  private static boolean isOfNode(FieldDescriptor field) {
    return OF_THE_NODE.contains(field.getName());
  }

  private static Message withoutHeader(Message part) {
    return part.toBuilder()
        .clearField(part.getDescriptorForType().findFieldByName("header"))
        .build();
  }
}
