package dengine.embedded;

import static dengine.embedded.Futures.complete;
import static dengine.embedded.Futures.pass;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.Leader;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.Member;
import dengine.api.OutcomeUnknownException;
import dengine.api.Page;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.ReadPolicy;
import dengine.api.Scan;
import dengine.api.Swap;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.Values;
import dengine.api.Watch;
import dengine.api.WatchOptions;
import dengine.api.WriteNumber;
import dengine.api.expiry.Expiry;
import dengine.api.scope.RecipeScope;
import dengine.engine.Completion;
import dengine.engine.Node;
import dengine.engine.NodeException;
import dengine.grpc.request.ExpiringWrites;
import dengine.kv.Command;
import dengine.kv.watch.Watched;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/// The asynchronous form of [EmbeddedClient]. Reads that need neither a quorum nor the disk return
/// completed futures.
record EmbeddedAsyncClient(
    AuthorizedStore store,
    ClusterView cluster,
    NodeReads reads,
    Duration deadline,
    ClientScope scope,
    long leastRevision)
    implements AsyncClient, ExpiringWrites, RecipeScope.Embedded {

  private Node node() {
    return store.node();
  }

  @Override
  public RecipeScope recipes() {
    return scope.recipes();
  }

  @Override
  public AsyncClient forRenewal() {
    return new EmbeddedAsyncClient(
        store.withDelivery(Delivery.TASK), cluster, reads, deadline, scope, leastRevision);
  }

  @Override
  public AsyncClient atLeast(long revision) {
    return new EmbeddedAsyncClient(store, cluster, reads, deadline, scope, revision);
  }

  @Override
  public AsyncClient viaLeader() {
    return new EmbeddedAsyncClient(
        store.viaLeader(), cluster, reads, deadline, scope, leastRevision);
  }

  @Override
  public AsyncClient numbered(WriteNumber number) {
    return new EmbeddedAsyncClient(
        store.numbered(number), cluster, reads, deadline, scope, leastRevision);
  }

  @Override
  public CompletableFuture<Long> put(Bytes key, Bytes value) {
    return propose(() -> store.encode(new Command.Put(key, value)), Long.class);
  }

  @Override
  public CompletableFuture<Long> put(Bytes key, Bytes value, Duration ttl) {
    return propose(
        () -> store.encode(new Command.Put(key, value, TimeToLive.millis(ttl))), Long.class);
  }

  @Override
  public CompletableFuture<Long> put(Bytes key, Bytes value, Expiry expiry) {
    return propose(() -> store.encode(new Command.Put(key, value, expiry.encode())), Long.class);
  }

  @Override
  public CompletableFuture<Long> delete(Bytes key) {
    return propose(() -> store.encode(new Command.Delete(key)), Long.class);
  }

  @Override
  public CompletableFuture<TransactionResult> commit(Transaction transaction) {
    return propose(() -> store.encode(transaction), TransactionResult.class);
  }

  @Override
  public CompletableFuture<Swap> compareAndSwap(Bytes key, Optional<Bytes> expected, Bytes value) {
    return propose(
        () -> store.encode(new Command.CompareAndSwap(key, expected, value)), Swap.class);
  }

  @Override
  public CompletableFuture<Swap> compareAndSwap(
      Bytes key, Optional<Bytes> expected, Bytes value, Duration ttl) {
    return propose(
        () ->
            store.encode(new Command.CompareAndSwap(key, expected, value, TimeToLive.millis(ttl))),
        Swap.class);
  }

  @Override
  public CompletableFuture<Swap> compareAndSwap(
      Bytes key, Optional<Bytes> expected, Bytes value, Expiry expiry) {
    return propose(
        () -> store.encode(new Command.CompareAndSwap(key, expected, value, expiry.encode())),
        Swap.class);
  }

  @Override
  public CompletableFuture<Optional<KeyValue>> get(Bytes key, ReadPolicy policy) {
    return start(() -> readOne(policy, store.lookup(key)));
  }

  @Override
  public CompletableFuture<Values> getMany(List<Bytes> keys, ReadPolicy policy) {
    List<Bytes> wanted = List.copyOf(keys);
    return start(
        () ->
            wanted.size() == 1
                ? readOne(policy, store.lookup(wanted))
                : readMany(policy, store.lookup(wanted), false));
  }

  @Override
  public CompletableFuture<Page> scan(Scan scan) {
    return start(() -> readMany(scan.policy(), store.lookup(scan), true));
  }

  @Override
  public CompletableFuture<RangeResult> query(RangeQuery query) {
    return start(
        () ->
            query.keys().isOneKey() && query.revision() == 0
                ? readOne(query.policy(), store.lookup(query))
                : readMany(query.policy(), store.lookup(query), query.limit() > 0));
  }

  @Override
  public CompletableFuture<Long> compact(long revision) {
    return propose(() -> store.encodeCompaction(revision), Long.class);
  }

  @Override
  public CompletableFuture<List<LeaseStatus>> lease(LeaseRequest request) {
    if (request instanceof LeaseRequest.ListAll) {
      return store.store().leaseCount() == 0
          ? start(() -> readMany(ReadPolicy.LINEARIZABLE, store::leases, false))
          : atPresentTime(() -> readLarge(store::leases));
    }
    return request instanceof LeaseRequest.Renew renew && node().isLeading()
        ? start(() -> renewAsLeader(renew))
        : throughLog(request);
  }

  private CompletableFuture<List<LeaseStatus>> renewAsLeader(LeaseRequest.Renew request) {
    long start = node().clock().nanoTime();
    CompletableFuture<List<LeaseStatus>> result = new CompletableFuture<>();
    var unused =
        new LeaderRenewal(store, request.ids())
            .start(deadline)
            .whenComplete(
                (renewed, failure) -> {
                  if (failure == null && renewed.isPresent()) {
                    result.complete(renewed.get());
                    return;
                  }
                  // Nothing was renewed. The usual path also reports a lost leadership or a passed
                  // deadline.
                  Duration left = deadline.minusNanos(node().clock().nanoTime() - start);
                  var retry =
                      new EmbeddedAsyncClient(store, cluster, reads, left, scope, leastRevision);
                  pass(result, () -> retry.throughLog(request));
                });
    return result;
  }

  @SuppressWarnings("unchecked") // the result of every request about leases
  private CompletableFuture<List<LeaseStatus>> throughLog(LeaseRequest request) {
    LeaseRequest numbered =
        request instanceof LeaseRequest.Grant(long id, Duration ttl) && id == 0
            ? new LeaseRequest.Grant(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE), ttl)
            : request;
    CompletableFuture<?> answer = propose(() -> store.encode(numbered), List.class);
    CompletableFuture<List<LeaseStatus>> leases = (CompletableFuture<List<LeaseStatus>>) answer;
    return request instanceof LeaseRequest.Inspect look && look.withKeys()
        ? withAllKeys(leases)
        : leases;
  }

  /// The log's answer has the keys of small leases only.
  private CompletableFuture<List<LeaseStatus>> withAllKeys(
      CompletableFuture<List<LeaseStatus>> applied) {
    CompletableFuture<List<LeaseStatus>> whole = new CompletableFuture<>();
    var unused =
        applied.whenComplete(
            (found, failure) ->
                pass(
                    whole,
                    () ->
                        failure == null && !found.isEmpty() && store.lacksKeys(found.getFirst())
                            ? readLarge(() -> store.withKeys(found.getFirst()))
                            : applied));
    return whole;
  }

  @Override
  public CompletableFuture<Watch> watch(Bytes key, WatchOptions options) {
    return start(() -> inScope(store.watch(Watched.key(key), options)));
  }

  @Override
  public CompletableFuture<Watch> watchPrefix(Bytes prefix, WatchOptions options) {
    return start(() -> inScope(store.watch(Watched.prefix(prefix), options)));
  }

  @Override
  public CompletableFuture<Watch> watchRange(KeyRange keys, WatchOptions options) {
    return start(() -> inScope(store.watch(keys, options)));
  }

  private CompletableFuture<Watch> inScope(CompletableFuture<Watch> watch) {
    var unused = watch.thenAccept(scope::add);
    return watch;
  }

  @Override
  public CompletableFuture<Optional<Duration>> timeLeft(Bytes key) {
    return start(
        () -> {
          Supplier<Optional<Duration>> lookup = store.lookupTimeLeft(key);
          return atPresentTime(() -> start(() -> readOne(ReadPolicy.EVENTUAL, lookup)));
        });
  }

  private <T> CompletableFuture<T> atPresentTime(Supplier<CompletableFuture<T>> lookup) {
    CompletableFuture<T> left = new CompletableFuture<>();
    // An entry that does nothing brings the store to the present time.
    var unused =
        commit(Transaction.of())
            .whenComplete(
                (result, failure) -> {
                  if (failure == null) {
                    pass(left, lookup);
                  } else {
                    left.completeExceptionally(
                        failure instanceof OutcomeUnknownException unknown
                            ? NodeErrors.ofRead(unknown)
                            : failure);
                  }
                });
    return left;
  }

  @Override
  public CompletableFuture<List<Member>> members() {
    return local(cluster::list);
  }

  @Override
  public CompletableFuture<Optional<Leader>> leader() {
    return local(cluster::leader);
  }

  private <T> CompletableFuture<T> local(Supplier<T> answer) {
    return start(() -> CompletableFuture.completedFuture(answer.get()));
  }

  /// Starts a call unless the client is closed. A rejection is returned as a failed future.
  private <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> call) {
    try {
      scope.requireOpen();
      return offNode(call.get());
    } catch (DEngineException rejected) {
      return CompletableFuture.failedFuture(rejected);
    }
  }

  /// Keeps the caller's callbacks off the event loop and the state machine, see [Delivery].
  private <T> CompletableFuture<T> offNode(CompletableFuture<T> result) {
    if (store.delivery() == Delivery.DIRECT || result.isDone()) {
      return result;
    }
    CompletableFuture<T> future = new CompletableFuture<>();
    Executor where = store.delivery() == Delivery.TASK ? node()::execute : node()::executeCallback;
    var unused =
        result.whenComplete(
            (value, failure) -> where.execute(() -> complete(future, value, failure)));
    return future;
  }

  private <T> CompletableFuture<T> propose(Supplier<byte[]> wanted, Class<T> type) {
    byte[] encoded;
    try {
      scope.requireOpen();
      encoded = wanted.get();
    } catch (DEngineException invalid) {
      return CompletableFuture.failedFuture(invalid);
    } catch (NodeException refused) {
      return CompletableFuture.failedFuture(reads.errors().toException(refused));
    }
    CompletableFuture<T> future = new CompletableFuture<>();
    Completion completion =
        (result, failure) -> {
          DEngineException error =
              failure == null ? store.errorIn(result) : reads.errors().toException(failure);
          if (error != null) {
            future.completeExceptionally(error);
          } else if (!type.isInstance(result)) {
            future.completeExceptionally(
                new InvalidRequestException(
                    "this write number was already used for a different kind of write"));
          } else {
            future.complete(type.cast(result));
          }
        };
    CompletableFuture<T> forCaller = offNode(future);
    if (store.route() == Route.VIA_LEADER) {
      node().proposeViaLeader(encoded, deadline, completion);
    } else {
      node().propose(encoded, deadline, completion);
    }
    return forCaller;
  }

  /// Reads a single key, on the thread that finds the policy satisfied unless it needs the disk.
  private <T> CompletableFuture<T> readOne(ReadPolicy policy, Supplier<T> lookup) {
    if (isBehind()) {
      return afterLeastRevision(() -> readOne(policy, lookup));
    }
    return store.store().neverWaits()
        ? reads.readAsync(store, policy, lookup, Runnable::run, deadline)
        : read(policy, lookup, store.queues().point(store.store(), deadline));
  }

  /// @param hasLimit whether the caller has limited the number of entries
  private <T> CompletableFuture<T> readMany(
      ReadPolicy policy, Supplier<T> lookup, boolean hasLimit) {
    if (!store.isApplication()) {
      int budget = hasLimit ? ReadQueues.SMALL_PAGE_BYTES : ReadQueues.SMALL_RANGE_BYTES;
      return read(policy, lookup, store.queues().range(budget, deadline));
    }
    return isBehind()
        ? afterLeastRevision(() -> readMany(policy, lookup, hasLimit))
        : reads.readAsync(store, policy, lookup, node()::execute, deadline);
  }

  private <T> CompletableFuture<T> readLarge(Supplier<T> lookup) {
    return start(() -> read(ReadPolicy.EVENTUAL, lookup, store.queues().large(deadline)));
  }

  private <T> CompletableFuture<T> read(
      ReadPolicy policy, Supplier<T> lookup, ReadScheduler scheduler) {
    return isBehind()
        ? afterLeastRevision(() -> read(policy, lookup, scheduler))
        : reads.readScheduled(store, policy, lookup, scheduler, deadline);
  }

  private boolean isBehind() {
    return node().appliedIndex() < leastRevision;
  }

  /// Reads once this node has applied the least revision.
  private <T> CompletableFuture<T> afterLeastRevision(Supplier<CompletableFuture<T>> read) {
    CompletableFuture<T> future = new CompletableFuture<>();
    node()
        .awaitApplied(
            leastRevision,
            deadline,
            (unused, failure) -> {
              if (failure != null) {
                future.completeExceptionally(reads.errors().toException(failure));
              } else {
                // Not here: this may be a turn of the event loop, which a read must not delay.
                node().execute(() -> pass(future, () -> start(read)));
              }
            });
    return future;
  }
}
