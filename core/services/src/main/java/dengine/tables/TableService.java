package dengine.tables;

import dengine.api.ClusterUnavailableException;
import dengine.api.InvalidRequestException;
import dengine.api.ReadPolicy;
import dengine.api.RejectedException;
import dengine.api.spi.AsyncCalls;
import dengine.api.subscriber.SubscriberMemory;
import dengine.engine.Node;
import dengine.engine.application.ServiceRelease;
import dengine.engine.spi.Execution;
import dengine.engine.spi.StorageException;
import dengine.json.NullRules;
import dengine.kv.request.Futures;
import dengine.machine.session.Ticket;
import dengine.tables.call.CallObserver;
import dengine.tables.call.CallOrigin;
import dengine.tables.call.LocalResults;
import dengine.tables.call.Outcome;
import dengine.tables.call.ServiceEntry;
import dengine.tables.call.ServiceTypes;
import dengine.tables.feed.ConsumerCall;
import dengine.tables.feed.EventCursor;
import dengine.tables.feed.FeedEvent;
import dengine.tables.feed.ServiceWorker;
import dengine.tables.health.ServiceMonitor;
import dengine.tables.health.ServiceSummary;
import dengine.tables.health.TimedCall;
import dengine.tables.query.Queries;
import dengine.tables.release.SchemaGuard;
import dengine.tables.release.ServiceFeatures;
import dengine.tables.runner.Definition;
import dengine.tables.runner.FeedRows;
import dengine.tables.runner.Header;
import dengine.tables.runner.IdempotencyRows;
import dengine.tables.runner.Payload;
import dengine.tables.runner.Runner;
import dengine.tables.runner.RunnerParts;
import dengine.tables.schema.Compatibility;
import dengine.tables.schema.Schema;
import dengine.tables.timeout.Watchdog;
import dengine.tables.transaction.CallRows;
import dengine.tables.transaction.IndexGate;
import dengine.tables.transaction.Keys;
import dengine.tables.transaction.RowReader;
import dengine.tables.transaction.StoredRows;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One service with tables on one node. Its futures complete on threads that must not be blocked.
public final class TableService<S, E> {

  /// The stored schema that queries have last checked.
  ///
  /// @param obstacle why this release cannot read the tables; null if it can
  /// @param passes whether the obstacle ends with a drop that is in progress
  private record Checked(byte @Nullable [] schema, @Nullable String obstacle, boolean passes) {}

  /// The components that are newer than their records, according to these parts of the schema.
  private record Added(byte @Nullable [] schema, byte @Nullable [] history, Set<String> names) {}

  private final RunnerParts<S, E> parts;
  private final Definition<S, E> service;
  private final Runner<S, E> runner;
  private final Queries queries;
  private final CommandSender sender;
  private final NodeIndexes indexes;
  private final ServiceWorker worker;
  private final int maxCommandBytes;
  private final HostNode host;

  /// See [ServiceFeatures#ofCommands].
  private final int commandTypes;

  /// Decodes the stored timers and events, if this release has changed their types.
  private final Execution.Worker releaseCheck;

  private final AtomicBoolean checksRelease = new AtomicBoolean();
  private volatile boolean hasCheckedRelease;
  /// Whether a subscriber has to be woken once the store has a state again.
  private final AtomicBoolean hasWaitingReaders = new AtomicBoolean();

  private final AtomicBoolean needsCheck = new AtomicBoolean(true);

  private volatile Added added = new Added(null, null, Set.of());
  private volatile Checked checked = new Checked(null, null, false);

  TableService(
      RunnerParts<S, E> parts, HostNode node, long caller, SubscriberMemory memory, Runnable wake) {
    this.parts = parts;
    this.service = parts.service();
    this.host = node;
    this.maxCommandBytes = node.store().limits().maxRequestBytes();
    String thread = "dengine-" + node.node().id() + "-" + service.name();
    this.runner = new Runner<>(thread + "-runner", parts);
    this.queries = new Queries(thread + "-query", parts, node.reads());
    this.sender = new CommandSender(service.name(), node.node(), caller, runner::offer, wake);
    Runnable checkNow =
        () -> {
          requestCheck();
          wake.run();
        };
    this.commandTypes = ServiceFeatures.ofCommands(service);
    this.releaseCheck =
        parts
            .execution()
            .workerOnDemand(thread + "-check", parts.clock(), () -> checkRelease(checkNow));
    this.indexes = new NodeIndexes(parts, node.node(), sender, queries, checkNow);
    this.worker =
        new ServiceWorker(
            node.node(),
            parts.execution(),
            new Events(),
            parts.monitor(),
            memory,
            entry -> submitOwn(entry, node.deadline()));
  }

  void start() {
    try {
      publishSummary();
    } catch (StorageException.Corrupt | RejectedException replaced) {
      // The store is about to get a snapshot, after which the summary is published.
    }
    runner.start();
    queries.start();
    worker.start();
  }

  private final class Events implements EventCursor.Feed {
    @Override
    public List<FeedEvent> after(long position, int count) {
      return eventsAfter(position, count);
    }

    @Override
    public long start() {
      return stored(Header::read).feedStart();
    }
  }

  private List<FeedEvent> eventsAfter(long position, int count) {
    // The second attempt covers a state that returns before the flag is set.
    for (int attempt = 1; attempt <= 2; attempt++) {
      try {
        List<FeedEvent> events =
            stored(rows -> FeedRows.withIdsAfter(service.name(), rows, position, count));
        return events.stream()
            .map(it -> new FeedEvent(it.id(), service.messages().delivered(it.json()), it.json()))
            .toList();
      } catch (ClusterUnavailableException discarded) {
        hasWaitingReaders.set(true);
      }
    }
    return List.of();
  }

  /// Reads from this node's store as it is.
  <T> T stored(Function<RowReader, T> read) {
    try (StoredRows rows = new StoredRows(service.name())) {
      return read.apply(rows.open(parts.host().rows()));
    }
  }

  /// Tells subscribers, consumers and metrics about the applied state.
  synchronized void publishSummary() {
    Header header = stored(Header::read);
    parts.monitor().keys.setBytes(header.keyBytes());
    parts.monitor().publish(header.summary());
    if (hasWaitingReaders.getAndSet(false)) {
      worker.wake();
    }
  }

  /// Makes the next round of [TableServices] check the stored schema and the indexes.
  void requestCheck() {
    needsCheck.set(true);
  }

  boolean takeCheckRequest() {
    return needsCheck.getAndSet(false);
  }

  /// Whether the release can be checked without decoding data. Otherwise this starts the check on
  /// another thread, because the caller enforces the deadlines of all services. The node must have
  /// caught up.
  boolean canCheckReleaseAtOnce() {
    if (service.check().isDecided() || hasCheckedRelease || !stored(service.check()::readsData)) {
      return true;
    }
    if (!checksRelease.getAndSet(true)) {
      releaseCheck.start();
    }
    return false;
  }

  private long checkRelease(Runnable then) {
    try {
      if (!hasCheckedRelease && !parts.watchdog().isClosed()) {
        var unused =
            stored(
                rows -> {
                  SchemaGuard.require(service, rows);
                  return true;
                });
      }
    } catch (RuntimeException failure) {
      // The round of [TableServices] gets the same failure, and handles it.
    } finally {
      hasCheckedRelease = true;
      then.run();
    }
    return Long.MAX_VALUE;
  }

  /// The schema in this node's store; null if there is none.
  byte @Nullable [] storedSchema() {
    return stored(rows -> Optional.ofNullable(rows.get(Keys.of(Keys.SCHEMA)))).orElse(null);
  }

  Runner<S, E> runner() {
    return runner;
  }

  CommandSender sender() {
    return sender;
  }

  /// Enforces deadlines and time limits, and returns when that is next due.
  long round(long now) {
    parts.watchdog().tick(now);
    queries.tick(now);
    runner.checkSpace();
    Payload forSuccessor = runner.pollForSuccessor();
    if (forSuccessor != null) {
      var unused = submit(forSuccessor, Duration.ofMinutes(1));
    }
    return Math.min(now + Watchdog.TICK_NANOS, sender.round(now));
  }

  void close() {
    parts.watchdog().close();
    runner.close();
    queries.close();
    sender.close();
    indexes.close();
    releaseCheck.close();
  }

  public Definition<S, E> definition() {
    return service;
  }

  /// Why indexes that this release declares cannot be used on this node.
  public List<IndexGate.Obstacle> indexObstacles() {
    return indexes.keeper().obstacles();
  }

  /// What is wrong with some rows of the indexes that can be used.
  public List<String> indexWarnings() {
    return indexes.keeper().warnings();
  }

  public IndexGate indexGate() {
    return parts.indexes();
  }

  NodeIndexes indexes() {
    return indexes;
  }

  /// The number of threads that were abandoned in a handler, and have not returned.
  public int stuckThreads() {
    return parts.watchdog().stuck();
  }

  public ServiceTypes<S, E> types() {
    return service.types();
  }

  public ServiceMonitor monitor() {
    return parts.monitor();
  }

  public ServiceWorker worker() {
    return worker;
  }

  /// Where the requests of callers without the classes may have a null.
  public NullRules requestNulls() {
    NullRules all = types().nullRules();
    return types().parts.acceptsReturnedNulls ? all : all.acceptingOnly(this::isAddedComponent);
  }

  /// Whether a release has added a component such as `Job.text`, so that older data has null in it.
  /// This may read the stored schema, and throws if that fails.
  public boolean isAddedComponent(String name) {
    try {
      return added.names.contains(name) || stored(this::refreshAdded).names.contains(name);
    } catch (StorageException unreadable) {
      throw new ClusterUnavailableException(
          "this node cannot read the service's schema; retry, or use another node", unreadable);
    }
  }

  private Added refreshAdded(RowReader rows) {
    byte[] schema = rows.get(Keys.of(Keys.SCHEMA));
    byte[] history = rows.get(Keys.history());
    Added last = added;
    if (!Arrays.equals(last.schema, schema) || !Arrays.equals(last.history, history)) {
      last = new Added(schema, history, service.addedComponents(rows));
      added = last;
    }
    return last;
  }

  /// Submits a local caller's command. Its result is encoded.
  ///
  /// @throws IllegalStateException if a handler of this service calls it
  public CompletableFuture<Outcome> submit(Object command, CallOrigin from, Duration deadline) {
    requireOutsideHandler();
    return AsyncCalls.start(
        () -> {
          byte[] json = types().encodeCommand(command);
          TimedCall timed = monitor().beginCommand(command.getClass(), true);
          return timed.track(
              AsyncCalls.start(
                  () -> {
                    requireSize(json);
                    var call = Payload.Call.of(types(), command, json, from);
                    return send(call, null, timed, deadline);
                  }));
        });
  }

  private void requireOutsideHandler() {
    if (parts.watchdog().isCalling()) {
      throw new IllegalStateException(
          "a handler cannot call its own service; use its tables, or publish an event for a"
              + " consumer");
    }
  }

  /// Submits a remote caller's command. Its result is encoded.
  ///
  /// @param json the command as it has arrived
  /// @param ticket null if the caller does not retry
  public CompletableFuture<Outcome> submitRemote(
      byte[] json, @Nullable Ticket ticket, CallOrigin from, Duration deadline) {
    return AsyncCalls.start(
        () -> {
          // This also keeps a caller from passing off its bytes as an operator's request.
          Class<?> type = types().classOf(json, false);
          TimedCall timed = monitor().beginCommand(type, false);
          return timed.track(
              AsyncCalls.start(
                  () -> {
                    requireSize(json);
                    return leaderDecodesAlike()
                        ? send(Payload.Call.undecoded(json, from), ticket, timed, deadline)
                        : decodeAndSend(type, json, ticket, from, timed, deadline);
                  }));
        });
  }

  private boolean leaderDecodesAlike() {
    Node node = host.node();
    int leader = node.role().leader();
    ServiceRelease release = node.services().memberReleases().get(leader);
    return leader == node.id() || (release != null && release.hasDetail(commandTypes));
  }

  /// The leader may lack a component that the command has. Only this node's classes can tell it
  /// whether it may ignore that value.
  private CompletableFuture<Outcome> decodeAndSend(
      Class<?> type,
      byte[] json,
      @Nullable Ticket ticket,
      CallOrigin from,
      TimedCall timed,
      Duration deadline) {
    long due = parts.clock().nanoTime() + deadline.toNanos();
    Supplier<Outcome> decode =
        () -> {
          ServiceTypes.Received received;
          try {
            received = types().receiveCommand(json);
          } catch (InvalidRequestException invalid) {
            return new Outcome.Value(invalid);
          }
          return new Outcome.Value(
              Payload.Call.of(types(), received.command(), received.json(), from));
        };
    return Futures.then(
        queries.runWithoutTables(type, decode, deadline),
        decoded -> {
          // Not an outcome, because an earlier attempt on another node may have been applied.
          if (decoded instanceof Outcome.Failed failed) {
            throw new ClusterUnavailableException(
                "this node cannot decode the command: " + failed.message());
          }
          Payload.Call call = LocalResults.valueOf(unlessInvalid(decoded));
          Duration left = Duration.ofNanos(due - parts.clock().nanoTime());
          return send(call, ticket, timed, left);
        });
  }

  /// Malformed JSON is returned as a value, because an exception would count as a handler's bug.
  private static Outcome unlessInvalid(Outcome ofRemoteCaller) {
    if (ofRemoteCaller instanceof Outcome.Value(InvalidRequestException invalid)) {
      throw invalid;
    }
    return ofRemoteCaller;
  }

  private void requireSize(byte[] json) {
    if (json.length > maxCommandBytes) {
      throw new InvalidRequestException(
          "command bytes", json.length, "0 to " + maxCommandBytes + " (limits.max_request_size)");
    }
  }

  private CompletableFuture<Outcome> send(
      Payload.Call call, @Nullable Ticket ticket, TimedCall timed, Duration deadline) {
    var source = new CommandSender.Source(ConsumerCall.current(), timed.trace);
    return sender.submit(call.encode(), ticket, deadline, source);
  }

  /// The stored outcome of a command that was sent with this idempotency key and exactly this JSON.
  public CompletableFuture<Optional<Outcome>> recall(
      byte[] json, CallOrigin sender, Duration deadline) {
    Function<RowReader, Optional<Outcome>> find =
        rows -> IdempotencyRows.recall(rows, sender, json, host.node().services().appliedTime());
    CompletableFuture<Outcome> read =
        queries.run(
            "recall",
            IdempotencyRows.class,
            rows -> new Outcome.Value(rows.readOtherView(() -> stored(find)).orElse(null)),
            ReadPolicy.LINEARIZABLE,
            deadline);
    return Futures.map(
        read, outcome -> Optional.ofNullable(LocalResults.<Outcome>valueOf(outcome)));
  }

  /// Submits an entry about a consumer.
  public CompletableFuture<Outcome> submitOwn(ServiceEntry entry, Duration deadline) {
    return submit(new Payload.OfConsumer(entry), deadline);
  }

  /// Retries a failed timer at once, or cancels it. The outcome is a rejection if there is none.
  public CompletableFuture<Outcome> decideTimer(String id, boolean retries, Duration deadline) {
    return submit(new Payload.OfTimer(id, retries), deadline);
  }

  /// Takes any request to the leader's runner.
  public CompletableFuture<Outcome> submit(Payload payload, Duration deadline) {
    return AsyncCalls.start(() -> sender.submit(payload.encode(), null, deadline));
  }

  /// Runs a remote caller's query. Its result is encoded.
  ///
  /// @param user empty for none
  /// @param limit see [Queries.Terms]
  /// @param onStart runs when the query has its rows and its thread
  public CompletableFuture<Outcome> queryRemote(
      byte[] json,
      String user,
      ReadPolicy policy,
      Duration deadline,
      Duration limit,
      Runnable onStart) {
    Function<S, Outcome> function =
        state -> {
          onStart.run();
          Object query;
          try {
            query = types().parseQuery(json);
          } catch (InvalidRequestException invalid) {
            return new Outcome.Value(invalid);
          }
          Optional<String> caller = Optional.of(user).filter(it -> !it.isEmpty());
          return types().forRemoteCaller(query, apply(query, state, caller));
        };
    return AsyncCalls.start(
        () -> {
          Class<?> type = types().classOf(json, true);
          var terms = new Queries.Terms(policy, deadline, limit, false);
          return run(type.getSimpleName(), type, false, function, terms);
        });
  }

  /// Starts a local caller's query.
  public CompletableFuture<Outcome> query(Object query, ReadPolicy policy, Duration deadline) {
    return startQuery(query, policy, deadline, false);
  }

  /// Runs the query of a local caller that waits for the outcome, so this method may block.
  public CompletableFuture<Outcome> blockingQuery(
      Object query, ReadPolicy policy, Duration deadline) {
    return startQuery(query, policy, deadline, true);
  }

  private CompletableFuture<Outcome> startQuery(
      Object query, ReadPolicy policy, Duration deadline, boolean mayBlock) {
    return AsyncCalls.start(
        () -> {
          types().requireQuery(Objects.requireNonNull(query, "query"));
          Class<?> type = query.getClass();
          Function<S, Outcome> function = state -> apply(query, state, Optional.empty());
          return run(type.getSimpleName(), type, true, function, local(policy, deadline, mayBlock));
        });
  }

  private Outcome apply(Object query, S state, Optional<String> caller) {
    var handler = Objects.requireNonNull(types().parts.queries.get(query.getClass()));
    return new Outcome.Value(handler.apply(state, query, caller));
  }

  /// Runs any function on the tables, as a linearizable query. This method may block.
  public CompletableFuture<Outcome> read(
      Function<? super S, ? extends @Nullable Object> function, Duration deadline) {
    return run(
        CallObserver.READ,
        function.getClass(),
        true,
        state ->
            types()
                .outsideWrites
                .watch(CallObserver.READ, () -> new Outcome.Value(function.apply(state))),
        local(ReadPolicy.LINEARIZABLE, deadline, true));
  }

  private Queries.Terms local(ReadPolicy policy, Duration deadline, boolean mayBlock) {
    boolean isHere = mayBlock && types().parts.queriesOnCallingThread;
    return new Queries.Terms(policy, deadline, deadline, isHere);
  }

  private CompletableFuture<Outcome> run(
      String name,
      Class<?> kind,
      boolean isLocal,
      Function<S, Outcome> function,
      Queries.Terms terms) {
    requireOutsideHandler();
    Function<CallRows, Outcome> handler =
        rows -> {
          requireReadable(rows);
          long start = System.nanoTime();
          try {
            return function.apply(parts.stateOf(rows));
          } finally {
            types().observer.handlerEnded(CallObserver.Kind.QUERY, kind, start);
          }
        };
    TimedCall timed = monitor().beginQuery(kind, isLocal);
    CompletableFuture<Outcome> outcome = queries.run(name, kind, handler, terms);
    return timed.track(isLocal ? outcome : Futures.map(outcome, TableService::unlessInvalid));
  }

  /// A release that has forgotten a declaration would return wrong results.
  private void requireReadable(CallRows rows) {
    byte[] schema = rows.get(Keys.of(Keys.SCHEMA));
    boolean isNew = schema == null && rows.get(Keys.history()) == null;
    Optional<String> renamed =
        isNew ? rows.readOtherView(service.check()::obstacleToAdding) : Optional.empty();
    if (renamed.isPresent()) {
      throw new IllegalStateException(renamed.get());
    }
    Checked last = checked;
    if (!Arrays.equals(last.schema, schema)) {
      Compatibility compatibility = service.compatibility(Schema.decode(schema));
      Optional<String> obstacle = compatibility.obstacleToCommands();
      last =
          new Checked(
              schema, obstacle.map(service::incompatible).orElse(null), compatibility.awaitsDrop());
      checked = last;
    }
    if (last.obstacle != null) {
      throw last.passes
          ? rows.refuse(new IndexGate.Obstacle(last.obstacle, true))
          : new IllegalStateException(last.obstacle);
    }
  }

  /// The number of the newest event, as a linearizable read finds it.
  public CompletableFuture<Long> lastEvent(Duration deadline) {
    CompletableFuture<Long> last = new CompletableFuture<>();
    var unused =
        queries
            .run(
                "subscribe",
                Header.class,
                rows -> new Outcome.Value(Header.of(rows.get(Keys.of(Keys.HEADER))).summary()),
                ReadPolicy.LINEARIZABLE,
                deadline)
            .whenComplete(
                (outcome, failure) -> {
                  if (outcome instanceof Outcome.Value(ServiceSummary summary)) {
                    last.complete(summary.lastEvent());
                  } else {
                    last.completeExceptionally(
                        failure != null
                            ? failure
                            : new ClusterUnavailableException("this node cannot read the feed"));
                  }
                });
    return last;
  }
}
