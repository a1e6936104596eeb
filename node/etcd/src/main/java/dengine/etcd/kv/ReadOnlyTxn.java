package dengine.etcd.kv;

import dengine.api.CompactedException;
import dengine.api.Condition;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.Operation;
import dengine.api.PermissionDeniedException;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.ReadPolicy;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.grpc.call.ResultSize;
import dengine.grpc.request.Request;
import dengine.grpc.request.RequestPipeline;
import dengine.kv.TransactionCommand;
import dengine.proto.etcd.RangeRequest;
import dengine.proto.etcd.RequestOp;
import dengine.proto.etcd.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/// Runs a transaction whose operations are all ranges, without a log entry. Its comparisons and
/// ranges are read one after the other, all at the same revision.
///
/// Nothing accounts for its time and memory between two reads, so it gives up on large
/// transactions. They go through the log, which has limits for both.
final class ReadOnlyTxn {
  private static final long MAX_BYTES = 256 << 10;
  private static final long MAX_KEYS = 10_000;

  private final RequestPipeline pipeline;
  private final long revision;
  private final List<RangeResult> ranges = new ArrayList<>();
  private long bytes;
  private long keys;

  ReadOnlyTxn(RequestPipeline pipeline, long revision) {
    this.pipeline = pipeline;
    this.revision = revision;
  }

  /// A cheap read whose revision is recent enough for the transaction. Empty unless the transaction
  /// has ranges and no other operations.
  static Optional<RangeRequest> barrier(TxnRequest request) {
    if (!operations(request).allMatch(RequestOp::hasRequestRange)) {
      return Optional.empty();
    }
    boolean stale = operations(request).allMatch(one -> one.getRequestRange().getSerializable());
    RangeRequest.Builder read = RangeRequest.newBuilder().setCountOnly(true).setSerializable(stale);
    return operations(request)
        .findFirst()
        .map(first -> read.setKey(first.getRequestRange().getKey()).build());
  }

  private static Stream<RequestOp> operations(TxnRequest request) {
    return Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream());
  }

  /// Whether a failure of the [#barrier] or of [#run] only means that the revision is no longer
  /// retained, or that one of the reads exceeds a limit.
  static boolean needsLog(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof CompactedException
        || (cause instanceof InvalidRequestException
            && !(cause instanceof PermissionDeniedException));
  }

  CompletableFuture<TransactionResult> run(Transaction transaction) {
    CompletableFuture<Boolean> decision = CompletableFuture.completedFuture(true);
    for (Condition condition : transaction.conditions()) {
      decision =
          decision.thenCompose(
              holds -> holds ? test(condition) : CompletableFuture.completedFuture(false));
    }
    return decision.thenCompose(
        holds -> readAll(holds, holds ? transaction.operations() : transaction.alternatives()));
  }

  private CompletableFuture<Boolean> test(Condition condition) {
    Condition.OfRange range =
        condition instanceof Condition.OfRange given
            ? given
            : new Condition.OfRange(KeyRange.only(condition.key()), condition);
    RangeQuery query = RangeQuery.of(range.keys());
    return read(range.each() instanceof Condition.OfValue ? query : query.keysOnly())
        .thenApply(found -> TransactionCommand.holdsForAll(range.each(), found.entries()));
  }

  private CompletableFuture<TransactionResult> readAll(boolean succeeded, List<Operation> branch) {
    CompletableFuture<Void> done = CompletableFuture.allOf();
    for (Operation operation : branch) {
      // Anything else stands for a failed past read, which HistoricalReads reports.
      if (operation instanceof Operation.Query(RangeQuery query)) {
        done = done.thenCompose(unused -> read(query)).thenAccept(ranges::add);
      }
    }
    return done.thenApply(
        unused ->
            new TransactionResult(succeeded, revision, List.of(), ranges, List.of(), List.of()));
  }

  private CompletableFuture<RangeResult> read(RangeQuery query) {
    if (bytes > MAX_BYTES || keys > MAX_KEYS) {
      throw new InvalidRequestException("the transaction is too large to read step by step");
    }
    return pipeline
        .submit(new Request.Query(query.at(revision).policy(ReadPolicy.EVENTUAL)))
        .thenApply(
            found -> {
              keys += found.count();
              bytes += ResultSize.of(found);
              return found;
            });
  }
}
