package dengine.grpc.request;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.Leader;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.Member;
import dengine.api.Page;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.ReadPolicy;
import dengine.api.Scan;
import dengine.api.Swap;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.Values;
import dengine.api.Watch;
import dengine.api.WatchOptions;
import dengine.api.expiry.Expiry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// A client's request, decoded from its protocol. Each one stands for a method of `AsyncClient`.
///
/// The stages of [RequestPipeline] switch over this type without a default, so a new request does
/// not compile until it is audited, counted and executed.
///
/// @param <T> the type of its result
@SuppressWarnings("UnusedTypeParameter") // it types the result of RequestPipeline.submit
public sealed interface Request<T> {

  record Put(Bytes key, Bytes value, Expiry expiry) implements Request<Long> {}

  record Delete(Bytes key) implements Request<Long> {}

  record CompareAndSwap(Bytes key, Optional<Bytes> expected, Bytes value, Expiry expiry)
      implements Request<Swap> {}

  record Commit(Transaction transaction) implements Request<TransactionResult> {}

  record Compact(long revision) implements Request<Long> {}

  record Lease(LeaseRequest operation) implements Request<List<LeaseStatus>> {}

  record Get(Bytes key, ReadPolicy policy) implements Request<Optional<KeyValue>> {}

  record GetMany(List<Bytes> keys, ReadPolicy policy) implements Request<Values> {}

  record ScanPage(Scan scan) implements Request<Page> {}

  record Query(RangeQuery query) implements Request<RangeResult> {}

  record TimeLeft(Bytes key) implements Request<Optional<Duration>> {}

  record WatchKey(Bytes key, WatchOptions options) implements Request<Watch> {}

  record WatchPrefix(Bytes prefix, WatchOptions options) implements Request<Watch> {}

  record WatchRange(KeyRange keys, WatchOptions options) implements Request<Watch> {}

  record ListMembers() implements Request<List<Member>> {}

  record FindLeader() implements Request<Optional<Leader>> {}
}
