package dengine.bench.etcd;

import com.google.protobuf.ByteString;
import dengine.fixtures.load.ClosedLoop;
import dengine.proto.etcd.RangeRequest;
import dengine.proto.etcd.RangeResponse;
import java.util.List;

/// Lists keys in pages as Kubernetes does: each page reads at the revision of the first one, and
/// its response counts all remaining keys.
final class PagedList {
  private static final int PAGE_KEYS = 500;

  private PagedList() {}

  /// Loads this many keys into new clusters, and compares the cost of listing them.
  static void compare(ClusterPair clusters, Schedule schedule, int keys) throws Exception {
    clusters.inTurns(cluster -> Dataset.ASCENDING.load(cluster, 0, keys, EtcdCalls.PUTS_TOGETHER));
    int pages = Math.ceilDiv(keys, PAGE_KEYS);
    for (boolean past : new boolean[] {false, true}) {
      List<SlotTotals> sides =
          clusters.compare(
              "list of " + keys + " keys at " + (past ? "a past" : "the current") + " revision",
              schedule,
              cluster -> {
                EtcdCalls calls = cluster.atLeader();
                return ClosedLoop.blocking(1, Thread::new, _ -> list(calls, keys, past));
              });
      clusters.print(
          "time per list, ms", sides.stream().map(side -> 1e3 / side.perSecond()).toList());
      clusters.print(
          "CPU time per page, ms",
          sides.stream().map(side -> side.cpuMicros() / 1e3 / pages).toList());
    }
  }

  /// @param past whether to overwrite a key after the first page, which advances the revision
  private static void list(EtcdCalls calls, int keys, boolean past) {
    RangeRequest.Builder request =
        EtcdCalls.rangeRequest(Dataset.START, Dataset.END).setLimit(PAGE_KEYS);
    for (int left = keys; left > 0; left -= PAGE_KEYS) {
      RangeResponse page = calls.read(request).join();
      EtcdCalls.expect(
          page.getCount() == left
              && page.getKvsCount() == Math.min(left, PAGE_KEYS)
              && page.getMore() == (left > PAGE_KEYS),
          "a page that counts " + left + " remaining keys");
      if (left == keys) {
        request.setRevision(page.getHeader().getRevision());
        if (past) {
          calls.put(Dataset.ASCENDING.key(keys - 1), Dataset.value(keys - 1)).join();
        }
      }
      request.setKey(page.getKvsList().getLast().getKey().concat(ByteString.copyFrom(new byte[1])));
    }
  }
}
