package dengine.bench.etcd;

import dengine.fixtures.load.ClosedLoop;
import java.util.concurrent.CompletableFuture;

/// Checks that every node has the entries of [Dataset#ASCENDING] that were loaded.
final class DataCheck {
  private static final int KEYS_PER_COUNT = 200_000;
  private static final int SAMPLES = 1000;

  private DataCheck() {}

  /// Counts all keys and compares a sample of the values, in each node's own copy.
  ///
  /// @throws IllegalStateException if a node has the wrong data
  static void verify(ServerCluster cluster, int keys) throws InterruptedException {
    for (int node = 0; node < cluster.size(); node++) {
      EtcdCalls calls = new EtcdCalls(cluster.channel(node), ServerCluster.PATIENCE);
      String where = " on node " + (node + 1);
      // After a linearizable read, the node's own copy has all acknowledged writes.
      calls.get(0).join();
      ClosedLoop.futures(2, at -> count(calls, (int) at.sequence() * KEYS_PER_COUNT, keys, where))
          .fill(Math.ceilDiv(keys, KEYS_PER_COUNT));
      ClosedLoop.futures(
              8, at -> compare(calls, (int) (at.sequence() * (keys - 1) / (SAMPLES - 1)), where))
          .fill(SAMPLES);
    }
  }

  private static CompletableFuture<?> count(EtcdCalls calls, int from, int keys, String where) {
    int to = Math.min(keys, from + KEYS_PER_COUNT);
    String start = Dataset.ASCENDING.key(from);
    String end = to == keys ? Dataset.END : Dataset.ASCENDING.key(to);
    return calls
        .read(EtcdCalls.rangeRequest(start, end).setCountOnly(true).setSerializable(true))
        .thenAccept(
            found ->
                EtcdCalls.expect(
                    found.getCount() == to - from,
                    (to - from) + " keys from " + start + where + ", found " + found.getCount()));
  }

  private static CompletableFuture<?> compare(EtcdCalls calls, int number, String where) {
    String key = Dataset.ASCENDING.key(number);
    return calls
        .read(EtcdCalls.rangeRequest(key, "").setSerializable(true))
        .thenAccept(
            found ->
                EtcdCalls.expect(
                    found.getKvsCount() == 1
                        && found.getKvs(0).getValue().equals(Dataset.value(number)),
                    "the loaded value of " + key + where));
  }
}
