package dengine.etcd.kv;

import dengine.api.Bytes;
import dengine.api.Condition;
import dengine.api.Condition.Comparison;
import dengine.api.KeyRange;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.expiry.Expiry;
import dengine.etcd.call.EtcdErrors;
import dengine.etcd.call.LeaseIds;
import dengine.grpc.call.ProtoValues;
import dengine.proto.etcd.Compare;
import dengine.proto.etcd.DeleteRangeRequest;
import dengine.proto.etcd.DeleteRangeResponse;
import dengine.proto.etcd.PutRequest;
import dengine.proto.etcd.PutResponse;
import dengine.proto.etcd.RequestOp;
import dengine.proto.etcd.ResponseHeader;
import dengine.proto.etcd.ResponseOp;
import dengine.proto.etcd.TxnRequest;
import dengine.proto.etcd.TxnResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Converts transactions to and from etcd's messages. If the client asks for previous values, an
/// extra operation reads them right before the one that changes them.
///
/// @param maxOperations see [dengine.kv.Limits#maxOperations]
record TxnMessages(int maxOperations) {

  /// @param historical what has been read already. A branch for which that failed does nothing
  Transaction transaction(TxnRequest request, HistoricalReads historical) {
    Transaction all = transaction(request);
    return new Transaction(
        all.conditions(),
        historical.failure(request.getSuccessList()).isPresent()
            ? never(all.operations())
            : all.operations(),
        historical.failure(request.getFailureList()).isPresent()
            ? never(all.alternatives())
            : all.alternatives());
  }

  /// Operations that are checked, but not carried out.
  private static List<Operation> never(List<Operation> operations) {
    Condition impossible = Condition.version(Bytes.of((byte) 0), Comparison.LESS, 0);
    return List.of(
        new Operation.Nested(new Transaction(List.of(impossible), operations, List.of())));
  }

  private Transaction transaction(TxnRequest request) {
    if (request.getCompareCount() > maxOperations
        || request.getSuccessCount() > maxOperations
        || request.getFailureCount() > maxOperations) {
      throw EtcdErrors.tooManyOperations();
    }
    return new Transaction(
        request.getCompareList().stream().map(TxnMessages::condition).toList(),
        operations(request.getSuccessList()),
        operations(request.getFailureList()));
  }

  private static Condition condition(Compare compare) {
    Comparison comparison =
        switch (compare.getResult()) {
          case EQUAL -> Comparison.EQUAL;
          case NOT_EQUAL -> Comparison.NOT_EQUAL;
          case GREATER -> Comparison.GREATER;
          case LESS -> Comparison.LESS;
          case UNRECOGNIZED -> throw EtcdErrors.invalidSortOption();
        };
    Bytes key = KvMessages.key(compare.getKey());
    Condition condition =
        switch (compare.getTarget()) {
          case VALUE -> Condition.value(key, comparison, ProtoValues.bytes(compare.getValue()));
          case VERSION -> Condition.version(key, comparison, compare.getVersion());
          case CREATE -> Condition.createRevision(key, comparison, compare.getCreateRevision());
          case MOD -> Condition.modRevision(key, comparison, compare.getModRevision());
          case LEASE -> Condition.lease(key, comparison, LeaseIds.stored(compare.getLease()));
          case UNRECOGNIZED -> throw EtcdErrors.invalidSortOption();
        };
    return compare.getRangeEnd().isEmpty()
        ? condition
        : Condition.all(KvMessages.range(compare.getKey(), compare.getRangeEnd()), condition);
  }

  /// Whether the reads for `prev_kv` make a branch longer than the engine permits. Its halves are
  /// then transactions of their own.
  private boolean isHalved(List<RequestOp> requests) {
    return 2 * requests.size() > maxOperations
        && requests.stream()
            .anyMatch(
                one -> one.getRequestPut().getPrevKv() || one.getRequestDeleteRange().getPrevKv());
  }

  private static List<TxnRequest> halves(List<RequestOp> requests) {
    int middle = requests.size() / 2;
    return Stream.of(requests.subList(0, middle), requests.subList(middle, requests.size()))
        .map(half -> TxnRequest.newBuilder().addAllSuccess(half).build())
        .toList();
  }

  private List<Operation> operations(List<RequestOp> requests) {
    if (isHalved(requests)) {
      return halves(requests).stream()
          .<Operation>map(half -> new Operation.Nested(transaction(half)))
          .toList();
    }
    List<Operation> operations = new ArrayList<>();
    for (RequestOp request : requests) {
      switch (request.getRequestCase()) {
        case REQUEST_RANGE -> {
          if (!HistoricalReads.isHistorical(request.getRequestRange())) {
            operations.add(Operation.query(KvMessages.query(request.getRequestRange())));
          }
        }
        case REQUEST_PUT -> operations.addAll(put(request.getRequestPut()));
        case REQUEST_DELETE_RANGE -> operations.addAll(delete(request.getRequestDeleteRange()));
        case REQUEST_TXN ->
            operations.add(new Operation.Nested(transaction(request.getRequestTxn())));
        case REQUEST_NOT_SET -> throw EtcdErrors.keyNotFound(); // as etcd says it
      }
    }
    return operations;
  }

  static List<Operation> put(PutRequest request) {
    Bytes key = KvMessages.key(request.getKey());
    if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
      throw EtcdErrors.invalid("value is provided");
    }
    if (request.getIgnoreLease() && request.getLease() != 0) {
      throw EtcdErrors.invalid("lease is provided");
    }
    Operation put = write(request, key);
    return request.getPrevKv()
        ? List.of(Operation.query(RangeQuery.of(KeyRange.only(key))), put)
        : List.of(put);
  }

  private static Operation write(PutRequest request, Bytes key) {
    if (request.getIgnoreValue()) {
      return new Operation.Touch(
          key,
          request.getIgnoreLease() ? Optional.of(TimeToLive.KEEP) : timeToLive(request.getLease()));
    }
    Bytes value = ProtoValues.bytes(request.getValue());
    if (!request.getIgnoreLease()) {
      return new Operation.Put(key, value, timeToLive(request.getLease()));
    }
    // The key has to exist. If it does not, the other branch has the whole transaction fail.
    return new Operation.Nested(
        Transaction.when(Condition.exists(key))
            .then(Operation.put(key, value, TimeToLive.KEEP))
            .otherwise(new Operation.Touch(key, Optional.of(TimeToLive.KEEP))));
  }

  static Expiry expiry(long lease) {
    return lease == 0 ? Expiry.NEVER : new Expiry.WithLease(LeaseIds.stored(lease));
  }

  /// Converts a lease id to the time to live of an [Operation]; empty if there is no lease.
  private static Optional<Duration> timeToLive(long lease) {
    return lease == 0 ? Optional.empty() : Optional.of(TimeToLive.of(LeaseIds.stored(lease)));
  }

  private static List<Operation> delete(DeleteRangeRequest request) {
    KeyRange keys = KvMessages.range(request.getKey(), request.getRangeEnd());
    Operation delete = Operation.delete(keys);
    return request.getPrevKv()
        ? List.of(Operation.query(RangeQuery.of(keys)), delete)
        : List.of(delete);
  }

  /// The response to a transaction, whose results are in the order of the requests.
  TxnResponse response(
      ResponseHeader header,
      TxnRequest request,
      TransactionResult result,
      HistoricalReads historical) {
    return new Results(header, result, historical).response(request);
  }

  /// The response to a put that is a transaction of its own.
  PutResponse put(ResponseHeader header, PutRequest request, TransactionResult result) {
    return new Results(header, result, HistoricalReads.NONE).put(header, request);
  }

  /// The results of one transaction, which are taken one after the other.
  private final class Results {
    private final ResponseHeader header;

    /// Of the parts of a response: only the revision, as in etcd.
    private final ResponseHeader inner;

    private final TransactionResult result;
    private final HistoricalReads historical;
    private final Iterator<RangeResult> ranges;
    private final Iterator<Long> removed;
    private final Iterator<TransactionResult> nested;

    Results(ResponseHeader header, TransactionResult result, HistoricalReads historical) {
      this.header = header;
      this.inner = ResponseHeader.newBuilder().setRevision(header.getRevision()).build();
      this.result = result;
      this.historical = historical;
      this.ranges = result.ranges().iterator();
      this.removed = result.removed().iterator();
      this.nested = result.nested().iterator();
    }

    TxnResponse response(TxnRequest request) {
      TxnResponse.Builder response =
          TxnResponse.newBuilder().setHeader(header).setSucceeded(result.succeeded());
      List<RequestOp> done =
          result.succeeded() ? request.getSuccessList() : request.getFailureList();
      if (isHalved(done)) {
        for (TxnRequest half : halves(done)) {
          response.addAllResponses(
              new Results(inner, nested.next(), historical).response(half).getResponsesList());
        }
        return response.build();
      }
      for (RequestOp one : done) {
        ResponseOp.Builder opResponse = ResponseOp.newBuilder();
        switch (one.getRequestCase()) {
          case REQUEST_RANGE ->
              opResponse.setResponseRange(
                  KvMessages.response(
                      inner,
                      HistoricalReads.isHistorical(one.getRequestRange())
                          ? historical.result(one.getRequestRange())
                          : ranges.next()));
          case REQUEST_PUT -> opResponse.setResponsePut(put(inner, one.getRequestPut()));
          case REQUEST_DELETE_RANGE ->
              opResponse.setResponseDeleteRange(delete(inner, one.getRequestDeleteRange()));
          case REQUEST_TXN ->
              opResponse.setResponseTxn(
                  new Results(inner, nested.next(), historical).response(one.getRequestTxn()));
          case REQUEST_NOT_SET -> {}
        }
        response.addResponses(opResponse);
      }
      return response.build();
    }

    PutResponse put(ResponseHeader own, PutRequest request) {
      PutResponse.Builder response = PutResponse.newBuilder().setHeader(own);
      if (request.getPrevKv()) {
        ranges.next().entries().stream()
            .findFirst()
            .ifPresent(before -> response.setPrevKv(KvMessages.record(before)));
      }
      if (request.getIgnoreLease() && !request.getIgnoreValue()) {
        var unused = nested.next(); // see write
      }
      return response.build();
    }

    DeleteRangeResponse delete(ResponseHeader own, DeleteRangeRequest request) {
      DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder().setHeader(own);
      if (request.getPrevKv()) {
        ranges.next().entries().forEach(before -> response.addPrevKvs(KvMessages.record(before)));
      }
      return response.setDeleted(removed.next()).build();
    }
  }
}
