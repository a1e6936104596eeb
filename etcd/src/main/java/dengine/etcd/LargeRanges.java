package dengine.etcd;

import dengine.api.AsyncClient;
import dengine.api.Entry;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.ReadPolicy;
import dengine.kv.KeyValueStore;
import dengine.kv.RangeCollector;
import dengine.proto.etcd.DeleteRangeRequest;
import dengine.proto.etcd.DeleteRangeResponse;
import dengine.proto.etcd.RangeResponse;
import dengine.proto.etcd.RequestOp;
import dengine.proto.etcd.ResponseOp;
import dengine.proto.etcd.TxnRequest;
import dengine.proto.etcd.TxnResponse;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/// Ranges beyond what the engine returns at once. etcd has no such limit, and its clients read
/// whole prefixes, so these are put together from pages at one revision. Any thread.
final class LargeRanges {

  /// Most bytes of one result.
  static final long MOST_BYTES = Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 32);

  private static final int MOST_WAITING = 256;
  private static final int FIRST_PAGE = 4096;

  private final EtcdContext context;
  private final Semaphore places = new Semaphore(MOST_WAITING);

  /// One is put together at a time, for the memory that it takes.
  private final Semaphore turn = new Semaphore(1, true);

  LargeRanges(EtcdContext context) {
    this.context = context;
  }

  static boolean isTooLarge(Throwable failure) {
    return EtcdErrors.isAbout(failure, "bytes of all entries in the range");
  }

  /// Reads a range, with the rights of this client.
  CompletableFuture<RangeResult> read(AsyncClient client, RangeQuery query) {
    if (!places.tryAcquire()) {
      return CompletableFuture.failedFuture(
          EtcdErrors.error(Status.RESOURCE_EXHAUSTED, "etcdserver: too many requests"));
    }
    return CompletableFuture.supplyAsync(
        () -> {
          turn.acquireUninterruptibly();
          try {
            return collect(client, query);
          } finally {
            turn.release();
            places.release();
          }
        },
        Thread::startVirtualThread);
  }

  private RangeResult collect(AsyncClient client, RangeQuery query) {
    var _ = context.history().begin().join();
    // This decides about rights and freshness.
    long now = client.query(query.countOnly()).join().revision();
    RangeCollector all = new RangeCollector(query, MOST_BYTES);
    visit(
        context.store(),
        query.keys(),
        query.revision() > 0 ? query.revision() : now,
        entry -> {
          var _ =
              all.visit(
                  entry.keyValue().createRevision(), entry.keyValue().modRevision(), () -> entry);
        });
    return all.result(now);
  }

  /// Visits the entries that a range had at a revision, in the order of their keys. Blocks.
  static void visit(KeyValueStore store, KeyRange keys, long revision, Consumer<Entry> visitor) {
    KeyRange left = keys;
    int limit = FIRST_PAGE;
    while (true) {
      RangeResult page;
      try {
        page = store.query(RangeQuery.of(left).at(revision).limit(limit));
      } catch (InvalidRequestException refused) {
        if (!isTooLarge(refused) || limit == 1) {
          throw refused;
        }
        limit /= 2;
        continue;
      }
      page.entries().forEach(visitor);
      if (!page.more()) {
        return;
      }
      left =
          new KeyRange(KeyRange.only(page.entries().getLast().key()).to().orElseThrow(), keys.to());
      limit *= 2;
    }
  }

  /// Completes what the engine has cut off in the response to a transaction. That is possible for
  /// what saw the state before all its writes, or after them.
  CompletableFuture<TxnResponse> complete(
      AsyncClient client, TxnRequest request, TxnResponse response) {
    List<RequestOp> done =
        response.getSucceeded() ? request.getSuccessList() : request.getFailureList();
    CompletableFuture<TxnResponse> whole = CompletableFuture.completedFuture(response);
    for (int i = 0; i < done.size(); i++) {
      RequestOp asked = done.get(i);
      ResponseOp part = response.getResponses(i);
      if (!isCut(asked, part)) {
        continue;
      }
      boolean sawAll = onlyReads(done.subList(i, done.size()));
      if (sawAll || onlyReads(done.subList(0, i))) {
        int index = i;
        long revision = response.getHeader().getRevision() - (sawAll ? 0 : 1);
        whole =
            whole.thenCompose(
                before ->
                    before.getSerializedSize() > MOST_BYTES
                        ? CompletableFuture.completedFuture(before)
                        : again(client, asked, part, revision)
                            .thenApply(
                                full -> before.toBuilder().setResponses(index, full).build()));
      }
    }
    return whole;
  }

  private static boolean onlyReads(List<RequestOp> requests) {
    return requests.stream().allMatch(RequestOp::hasRequestRange);
  }

  private static boolean isCut(RequestOp asked, ResponseOp part) {
    RangeResponse range = part.getResponseRange();
    DeleteRangeResponse deletion = part.getResponseDeleteRange();
    long limit = asked.getRequestRange().getLimit();
    return (range.getMore() && (limit <= 0 || range.getKvsCount() < limit))
        || (asked.getRequestDeleteRange().getPrevKv()
            && deletion.getPrevKvsCount() < deletion.getDeleted());
  }

  /// The part stays as it is if that fails: an error would deny what the transaction has written.
  private CompletableFuture<ResponseOp> again(
      AsyncClient client, RequestOp asked, ResponseOp part, long revision) {
    DeleteRangeRequest deletion = asked.getRequestDeleteRange();
    RangeQuery query =
        asked.hasRequestRange()
            ? KvMessages.query(asked.getRequestRange())
            : RangeQuery.of(KvMessages.range(deletion.getKey(), deletion.getRangeEnd()));
    return read(client, query.at(revision).policy(ReadPolicy.LINEARIZABLE))
        .thenApply(
            found -> {
              RangeResponse all = KvMessages.response(part.getResponseRange().getHeader(), found);
              ResponseOp.Builder full = part.toBuilder();
              if (asked.hasRequestRange()) {
                full.setResponseRange(all);
              } else {
                full.getResponseDeleteRangeBuilder().clearPrevKvs().addAllPrevKvs(all.getKvsList());
              }
              return full.build();
            })
        .exceptionally(_ -> part);
  }
}
