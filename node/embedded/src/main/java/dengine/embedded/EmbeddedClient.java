package dengine.embedded;

import dengine.api.AsyncClient;
import dengine.api.Auth;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClusterUnavailableException;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.Leader;
import dengine.api.Leases;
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
import dengine.api.scope.RecipeScope;
import dengine.engine.Node;
import dengine.kv.Command;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Caller;
import dengine.kv.access.CallerAware;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jetbrains.annotations.ApiStatus;

/// A client for an engine in the same JVM, without serialization or sockets. It uses only the local
/// node. On a follower, writes and reads other than `EVENTUAL` throw `NotLeaderException`, which
/// names the leader. [#viaLeader] returns a client that forwards them instead.
///
/// **Closing** [EmbeddedEngine#client] closes the engine. Closing a client from
/// [EmbeddedEngine#newClient] leaves the engine running.
///
/// `EVENTUAL` and `LEASE` reads run on the caller's thread and take no lock. Thread-safe.
public final class EmbeddedClient implements Client, CallerAware {

  private final Node node;
  private final AuthorizedStore store;
  private final ClusterView cluster;
  private final NodeReads reads;
  private final NodeErrors errors;
  private final Duration deadline;
  private final ClientScope scope;

  /// Reads are at least as new.
  private final long leastRevision;

  private final AsyncClient async;

  EmbeddedClient(
      AuthorizedStore store,
      ClusterView cluster,
      NodeReads reads,
      Duration deadline,
      ClientScope scope,
      long leastRevision) {
    EngineConfig.checkDeadline(deadline);
    this.node = store.node();
    this.store = store;
    this.cluster = cluster;
    this.reads = reads;
    this.errors = reads.errors();
    this.deadline = deadline;
    this.scope = scope;
    this.leastRevision = leastRevision;
    this.async = new EmbeddedAsyncClient(store, cluster, reads, deadline, scope, leastRevision);
  }

  @Override
  public AsyncClient async() {
    return async;
  }

  @Override
  public EmbeddedClient withDeadline(Duration other) {
    return new EmbeddedClient(store, cluster, reads, other, scope, leastRevision);
  }

  @Override
  public EmbeddedClient atLeast(long revision) {
    if (revision < 0) {
      throw new InvalidRequestException("revision", revision, "0 or more");
    }
    return new EmbeddedClient(store, cluster, reads, deadline, scope, revision);
  }

  /// Returns a client with request forwarding, which works on every node, for example for locks.
  /// Calls that need the leader are forwarded, and wait until their deadline if there is none. This
  /// node serves linearizable reads itself once it has applied the leader's read index. On a
  /// follower, `LEASE` reads are linearizable reads.
  ///
  /// A write returns once this node has applied it. All members must run a release that supports
  /// forwarding.
  ///
  /// The two clients share everything else; closing one closes both.
  public EmbeddedClient viaLeader() {
    return new EmbeddedClient(store.viaLeader(), cluster, reads, deadline, scope, leastRevision);
  }

  /// A client whose queries may return up to a sixth of the node's memory budget, without the
  /// usual limit of 56 MiB. The two share everything else; closing one closes both.
  public EmbeddedClient withLargeQueries() {
    return new EmbeddedClient(
        store.withLargeQueries(), cluster, reads, deadline, scope, leastRevision);
  }

  /// @hidden
  @ApiStatus.Internal
  @SuppressWarnings("InvalidBlockTag")
  @Override
  public EmbeddedClient as(Caller caller) {
    return new EmbeddedClient(store.as(caller), cluster, reads, deadline, scope, leastRevision);
  }

  /// @hidden
  @ApiStatus.Internal
  @SuppressWarnings("InvalidBlockTag")
  @Override
  public EmbeddedClient serving(Caller caller) {
    AuthorizedStore direct = store.as(caller).withDelivery(Delivery.DIRECT);
    return new EmbeddedClient(direct, cluster, reads, deadline, scope, leastRevision);
  }

  /// @hidden
  @ApiStatus.Internal
  @SuppressWarnings("InvalidBlockTag")
  @Override
  public Auth authAs(Caller caller) {
    return new EmbeddedAuth(store.as(caller), errors, deadline);
  }

  /// @hidden
  @ApiStatus.Internal
  @SuppressWarnings("InvalidBlockTag")
  @Override
  public void changeAuthAs(Caller caller, Consumer<Auth> steps) {
    new EmbeddedAuth(store.as(caller), errors, deadline).withShortPasswords().atomically(steps);
  }

  /// @hidden
  @ApiStatus.Internal
  @SuppressWarnings("InvalidBlockTag")
  @Override
  public AccessRules rules() {
    return store.store().rules();
  }

  @Override
  public boolean hasCaughtUp() {
    return store.hasCaughtUp();
  }

  @Override
  public boolean isNewLeader() {
    return node.role().leader() == node.id() && !node.isLeading();
  }

  @Override
  public void whenRulesChange(Runnable task) {
    store.store().whenRulesChange(task);
  }

  /// The same with another scope. The two count their failures together.
  EmbeddedClient in(ClientScope other) {
    return new EmbeddedClient(store, cluster, reads, deadline, other, leastRevision);
  }

  @Override
  public long put(Bytes key, Bytes value) {
    return (Long) write(new Command.Put(key, value));
  }

  @Override
  public long put(Bytes key, Bytes value, Duration ttl) {
    return (Long) write(new Command.Put(key, value, TimeToLive.millis(ttl)));
  }

  @Override
  public long delete(Bytes key) {
    return (Long) write(new Command.Delete(key));
  }

  @Override
  public TransactionResult commit(Transaction transaction) {
    return (TransactionResult) write(() -> store.encode(transaction));
  }

  @Override
  public Swap compareAndSwap(Bytes key, Optional<Bytes> expected, Bytes value) {
    return (Swap) write(new Command.CompareAndSwap(key, expected, value));
  }

  @Override
  public Swap compareAndSwap(Bytes key, Optional<Bytes> expected, Bytes value, Duration ttl) {
    return (Swap) write(new Command.CompareAndSwap(key, expected, value, TimeToLive.millis(ttl)));
  }

  @Override
  public Optional<KeyValue> get(Bytes key, ReadPolicy policy) {
    return read(policy, store.lookup(key));
  }

  @Override
  public Values getMany(List<Bytes> keys, ReadPolicy policy) {
    return read(policy, store.lookup(keys));
  }

  @Override
  public Page scan(Scan scan) {
    return read(scan.policy(), store.lookup(scan));
  }

  @Override
  public RangeResult query(RangeQuery query) {
    return read(query.policy(), store.lookup(query));
  }

  @Override
  public Leases leases() {
    return new Leases(RecipeScope.requests(this));
  }

  @Override
  public long compact(long revision) {
    return (Long) write(() -> store.encodeCompaction(revision));
  }

  @Override
  public Watch watch(Bytes key, WatchOptions options) {
    return awaitBegin(RecipeScope.requests(this).watch(key, options));
  }

  @Override
  public Watch watchPrefix(Bytes prefix, WatchOptions options) {
    return awaitBegin(RecipeScope.requests(this).watchPrefix(prefix, options));
  }

  @Override
  public Watch watchRange(KeyRange keys, WatchOptions options) {
    return awaitBegin(RecipeScope.requests(this).watchRange(keys, options));
  }

  @Override
  public Optional<Duration> timeLeft(Bytes key) {
    Supplier<Optional<Duration>> lookup = store.lookupTimeLeft(key);
    try {
      var unused = commit(Transaction.of()); // brings the store to the present time
    } catch (OutcomeUnknownException unknown) {
      throw NodeErrors.ofRead(unknown);
    }
    return lookup.get();
  }

  @Override
  public List<Member> members() {
    scope.requireOpen();
    return cluster.list();
  }

  @Override
  public Optional<Leader> leader() {
    scope.requireOpen();
    return cluster.leader();
  }

  /// Counts the failed calls of all clients of this engine.
  public FailedCalls failedCalls() {
    return errors.counted();
  }

  /// On [EmbeddedEngine#client], closes the engine; see [EmbeddedEngine#close].
  ///
  /// On a client from [EmbeddedEngine#newClient], closes only the client, its watches and its
  /// recipes. Calls in flight finish, and later ones throw [dengine.api.ClosedException].
  ///
  /// On a client from [#as] or [#serving], does nothing.
  @Override
  public void close() {
    if (store.isApplication()) {
      scope.close();
    }
  }

  /// A watch begins at once, except one with previous values: it waits for the batch that is being
  /// applied.
  private Watch awaitBegin(CompletableFuture<Watch> watch) {
    try {
      Watch begun = watch.get(deadline.toNanos(), TimeUnit.NANOSECONDS);
      // This thread may wake before the asynchronous client has added it, and then close the scope.
      scope.add(begun);
      return begun;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof DEngineException refused) {
        throw refused;
      }
      throw new IllegalStateException(e.getCause());
    } catch (TimeoutException e) {
      closeOnceBegun(watch);
      throw new ClusterUnavailableException(
          "cannot start the watch: the batch being applied did not finish within "
              + deadline.toMillis()
              + " ms",
          e);
    } catch (InterruptedException e) {
      closeOnceBegun(watch);
      Thread.currentThread().interrupt();
      throw new ClusterUnavailableException("interrupted while starting a watch", e);
    }
  }

  private static void closeOnceBegun(CompletableFuture<Watch> watch) {
    var unused = watch.thenAccept(Watch::close);
  }

  private Object write(Command command) {
    if (store.route() == Route.VIA_LEADER && store.needsRemainingTtl(command)) {
      return writeWithRemainingTtl(command);
    }
    return write(() -> store.encode(command));
  }

  /// The read and the write share one deadline.
  private Object writeWithRemainingTtl(Command command) {
    store.store().limits().check(command);
    scope.requireOpen();
    long start = node.clock().nanoTime();
    Command exact =
        reads.read(store, ReadPolicy.LINEARIZABLE, () -> store.withRemainingTtl(command), deadline);
    Duration left = deadline.minusNanos(node.clock().nanoTime() - start);
    if (!left.isPositive()) {
      throw new ClusterUnavailableException("the deadline passed before the write was sent");
    }
    return withDeadline(left).write(() -> store.encode(exact));
  }

  private Object write(Supplier<byte[]> encoded) {
    scope.requireOpen();
    return errors.call(() -> store.propose(encoded.get(), deadline));
  }

  private <T> T read(ReadPolicy policy, Supplier<T> lookup) {
    scope.requireOpen();
    if (leastRevision > 0) {
      errors.run(() -> node.awaitApplied(leastRevision, deadline));
    }
    return reads.read(store, policy, lookup, deadline);
  }
}
