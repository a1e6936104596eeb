package dengine.testkit.simulation.workload;

import com.google.protobuf.ByteString;
import dengine.proto.etcd.Compare;
import dengine.proto.etcd.KVGrpc;
import dengine.proto.etcd.KeyValue;
import dengine.proto.etcd.TxnRequest;
import dengine.proto.etcd.TxnResponse;
import dengine.testkit.simulation.machine.SimulatedCluster;
import java.util.List;

/// Writes the same value to two keys atomically, and reads them with etcd's read-only transactions.
/// The comparison and both ranges must see one revision, which includes every write that a client
/// knew of when the transaction began.
final class ReadOnlyTransactions {

  private static final List<ByteString> KEYS =
      List.of(ByteString.copyFromUtf8("a"), ByteString.copyFromUtf8("b"));
  private static final ByteString TRUE = ByteString.copyFromUtf8("true");

  private final SimulatedCluster cluster;
  private final EtcdClients clients;
  private long latestKnownWrite;

  ReadOnlyTransactions(SimulatedCluster cluster, EtcdClients clients) {
    this.cluster = cluster;
    this.clients = clients;
  }

  /// Starts a write with concurrent reads, and reads again once it is acknowledged.
  void writeAndRead(Runnable succeeded) {
    ByteString value = cluster.random().nextBoolean() ? TRUE : ByteString.EMPTY;
    TxnRequest.Builder write = TxnRequest.newBuilder();
    KEYS.forEach(
        key -> write.addSuccessBuilder().getRequestPutBuilder().setKey(key).setValue(value));
    clients.call(
        KVGrpc.getTxnMethod(),
        write.build(),
        response -> {
          latestKnownWrite = Math.max(latestKnownWrite, response.getHeader().getRevision());
          read(succeeded);
        },
        failure -> {});
    if (latestKnownWrite > 0) {
      read(() -> {});
      clients.later(() -> read(() -> {}));
    }
  }

  private void read(Runnable succeeded) {
    TxnRequest.Builder read = TxnRequest.newBuilder();
    read.addCompareBuilder()
        .setKey(KEYS.getFirst())
        .setTarget(Compare.CompareTarget.VALUE)
        .setValue(TRUE);
    KEYS.forEach(key -> read.addSuccessBuilder().getRequestRangeBuilder().setKey(key));
    read.addAllFailure(List.copyOf(read.getSuccessList().reversed()));
    long oldestPermitted = latestKnownWrite;
    clients.call(
        KVGrpc.getTxnMethod(),
        read.build(),
        response -> {
          check(response, oldestPermitted);
          succeeded.run();
        },
        failure -> {});
  }

  private void check(TxnResponse response, long oldestPermitted) {
    List<KeyValue> found =
        response.getResponsesList().stream()
            .flatMap(range -> range.getResponseRange().getKvsList().stream())
            .toList();
    clients.check(
        found.stream()
            .map(KeyValue::getKey)
            .toList()
            .equals(response.getSucceeded() ? KEYS : KEYS.reversed()),
        "a read-only transaction returned the wrong keys");
    long written = found.getFirst().getModRevision();
    clients.check(written >= oldestPermitted, "a read-only transaction is stale");
    clients.check(
        written == found.getLast().getModRevision()
            && written <= response.getHeader().getRevision()
            && response.getSucceeded() == found.getFirst().getValue().equals(TRUE),
        "a read-only transaction saw several revisions");
    latestKnownWrite = Math.max(latestKnownWrite, written);
    cluster.coverage().hit("read-only transaction");
  }
}
