package dengine.etcd;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.fixtures.TestPorts;
import dengine.proto.etcd.Compare;
import dengine.proto.etcd.KVGrpc;
import dengine.proto.etcd.KeyValue;
import dengine.proto.etcd.PutRequest;
import dengine.proto.etcd.RangeRequest;
import dengine.proto.etcd.RequestOp;
import dengine.proto.etcd.TxnRequest;
import dengine.proto.etcd.TxnResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class ReadOnlyTxnTest {
  private static final TxnRequest WRITE_BOTH =
      TxnRequest.newBuilder().addSuccess(put("a")).addSuccess(put("b")).build();

  private EmbeddedEngine first;
  private EmbeddedEngine second;
  private EtcdServer server;
  private ManagedChannel channel;
  private KVGrpc.KVBlockingStub kv;

  @BeforeEach
  void start(@TempDir Path directory) {
    var members =
        List.of(
            MemberAddress.voter(1, TestPorts.address()),
            MemberAddress.voter(2, TestPorts.address()));
    first = EmbeddedEngine.start(EngineConfig.of(1, members, directory.resolve("1")));
    second = EmbeddedEngine.start(EngineConfig.of(2, members, directory.resolve("2")));
    server = EtcdServer.start(first, "127.0.0.1:0");
    // Knowing the leader is not enough: a new node serves remote clients once it has caught up.
    await().until(first.client()::hasCaughtUp);
    channel = NettyChannelBuilder.forTarget(server.address()).usePlaintext().build();
    kv = KVGrpc.newBlockingStub(channel);
    var unused = kv.txn(WRITE_BOTH);
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.close();
    first.close();
    second.close();
  }

  @Test
  void serializableRangesNeedNoMajority() {
    var isOne = Compare.newBuilder().setKey(copyFromUtf8("a")).setVersion(1);
    var txn =
        TxnRequest.newBuilder()
            .addCompare(isOne.setRangeEnd(copyFromUtf8("z")))
            .addSuccess(get("a", true))
            .addFailure(get("b", true));

    second.close();

    assertThat(found(kv.txn(txn.build()), 0).getKey().toStringUtf8()).isEqualTo("a");
    txn.addCompare(isOne.setKey(copyFromUtf8("missing")));
    assertThat(found(kv.txn(txn.build()), 0).getKey().toStringUtf8()).isEqualTo("b");
    txn.addSuccess(get("b", false));
    assertThatThrownBy(() -> kv.withDeadlineAfter(300, TimeUnit.MILLISECONDS).txn(txn.build()))
        .isInstanceOf(StatusRuntimeException.class);
  }

  @Test
  void allRangesAreReadAtOneRevision() {
    var both = TxnRequest.newBuilder().addSuccess(get("a", false)).addSuccess(get("b", false));
    var writes =
        CompletableFuture.runAsync(
            () -> {
              for (int i = 0; i < 300; i++) {
                var unused = kv.txn(WRITE_BOTH);
              }
            });

    do {
      TxnResponse read = kv.txn(both.build());
      assertThat(found(read, 0).getModRevision())
          .isEqualTo(found(read, 1).getModRevision())
          .isLessThanOrEqualTo(read.getHeader().getRevision());
    } while (!writes.isDone());
    writes.join();
  }

  @Test
  void aLargeTransactionGoesThroughTheLog() {
    var large = PutRequest.newBuilder().setKey(copyFromUtf8("a"));
    long written =
        kv.put(large.setValue(copyFromUtf8("x".repeat(1 << 19))).build()).getHeader().getRevision();

    TxnResponse read =
        kv.txn(
            TxnRequest.newBuilder().addSuccess(get("a", true)).addSuccess(get("b", true)).build());

    assertThat(read.getResponsesCount()).isEqualTo(2);
    assertThat(read.getHeader().getRevision()).isGreaterThan(written);
  }

  @Test
  void aRangeMayStartRightAfterTheLongestKey() {
    RequestOp.Builder nextPage = get("a".repeat(4096) + "\0", false);
    nextPage.getRequestRangeBuilder().setRangeEnd(copyFromUtf8("z"));

    TxnResponse read = kv.txn(TxnRequest.newBuilder().addSuccess(nextPage).build());

    assertThat(found(read, 0).getKey().toStringUtf8()).isEqualTo("b");
  }

  @Test
  void aComparisonOfALargeValueGoesThroughTheLog() {
    var large =
        PutRequest.newBuilder()
            .setKey(copyFromUtf8("a"))
            .setValue(copyFromUtf8("x".repeat(1 << 19)));
    long written = kv.put(large.build()).getHeader().getRevision();
    var isEmpty =
        Compare.newBuilder().setKey(large.getKey()).setTarget(Compare.CompareTarget.VALUE);

    TxnResponse read =
        kv.txn(TxnRequest.newBuilder().addCompare(isEmpty).addFailure(get("b", true)).build());

    assertThat(read.getHeader().getRevision()).isGreaterThan(written);
  }

  private static KeyValue found(TxnResponse response, int range) {
    return response.getResponses(range).getResponseRange().getKvs(0);
  }

  private static RequestOp.Builder put(String key) {
    return RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(copyFromUtf8(key)));
  }

  private static RequestOp.Builder get(String key, boolean serializable) {
    return RequestOp.newBuilder()
        .setRequestRange(
            RangeRequest.newBuilder().setKey(copyFromUtf8(key)).setSerializable(serializable));
  }
}
