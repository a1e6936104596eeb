package dengine.embedded;

import dengine.api.ReadPolicy;
import dengine.api.lock.GuardedSet;
import dengine.api.scope.HandlerScope;
import dengine.api.service.ChangePage;
import dengine.api.service.Command;
import dengine.api.service.Event;
import dengine.api.service.Query;
import dengine.api.service.ServiceClient;
import dengine.api.service.Subscription;
import dengine.kv.request.Delivery;
import dengine.kv.request.Futures;
import dengine.machine.Codec;
import dengine.tables.TableService;
import dengine.tables.call.CallOrigin;
import dengine.tables.call.LocalResults;
import dengine.tables.call.Outcome;
import dengine.tables.call.ServiceEntry;
import dengine.tables.call.ServiceTypes;
import dengine.tables.feed.UnorderedConsumer;
import dengine.tables.schema.MessageTypes;
import dengine.tables.tools.Mirrors;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A [service with tables][dengine.machine.Service#transactional] that an [EmbeddedEngine] runs:
///
/// ```java
/// var engine = EmbeddedEngine.builder(config).service(Bank.SERVICE).start();
/// var bank = engine.service(Bank.SERVICE);
/// UUID receipt = bank.submit(new Transfer("ada", "bob", 5));
/// bank.consumeWithIds("mail", (event, id) -> mailer.send(id, event.value()));
/// ```
///
/// Commands, queries and subscriptions work on any node. Futures complete, and listeners run, on
/// threads that the node does not depend on, so they may block. Thread-safe.
///
/// @param <S> the state
/// @param <E> the events
public final class EmbeddedService<S, E> implements ServiceClient<E> {

  /// What a [consumer][#consume] does for an event.
  @FunctionalInterface
  public interface SideEffect<E> {
    /// Runs on the leader.
    ///
    /// @throws Exception to get the same event again after a delay
    void run(Event<E> event) throws Exception;
  }

  /// What a [consumer][#consumeWithIds] does for an event.
  @FunctionalInterface
  public interface SideEffectWithId<E> {
    /// Runs on the leader.
    ///
    /// @param id the event's id, as [ServiceClient#subscribeWithIds] describes it
    /// @throws Exception to get the same event again after a delay
    void run(Event<E> event, String id) throws Exception;
  }

  /// What a [consumer of batches][#consumeBatches] does for several events.
  @FunctionalInterface
  public interface BatchEffectWithIds<E> {
    /// Runs on the leader. All the events count as processed when it returns.
    ///
    /// @param events at least one, in order and keyed by id. The action may keep or change the map
    /// @throws Exception to get all these events again, one by one
    void run(SequencedMap<String, Event<E>> events) throws Exception;
  }

  /// Keeps the engine from being reported as lost while the application has only this object.
  private final EmbeddedEngine engine;

  private final TableService<S, E> service;
  private final GuardedSet<Subscription> subscriptions = new GuardedSet<>();

  EmbeddedService(EmbeddedEngine engine, TableService<S, E> service) {
    this.engine = engine;
    this.service = service;
  }

  private Duration deadline() {
    return Deadlines.checked(engine.config().deadline());
  }

  private <T> T await(Supplier<CompletableFuture<T>> call, boolean isCommand) {
    engine.node().checkMayBlock();
    return LocalCalls.await(call.get(), isCommand);
  }

  /// A command from the service's own handler is always refused, with other advice.
  private void beforeWrite() {
    if (!service.types().outsideWrites.isWatching()) {
      HandlerScope.beforeCommand(service.types().name());
    }
  }

  private CompletableFuture<Outcome> asCallback(CompletableFuture<Outcome> outcome) {
    return Futures.deliver(outcome, engine.node(), Delivery.CALLBACK);
  }

  @Override
  public <R extends @Nullable Object> R submit(Command<R> command) {
    return submit(command, deadline());
  }

  @Override
  public <R extends @Nullable Object> R submit(Command<R> command, Duration deadline) {
    beforeWrite();
    Outcome outcome =
        await(
            () -> service.submit(command, CallOrigin.ANONYMOUS, Deadlines.checked(deadline)), true);
    return LocalResults.resultOf(service.types(), command, outcome);
  }

  @Override
  public <R extends @Nullable Object> CompletableFuture<R> submitAsync(Command<R> command) {
    return submitAsync(command, deadline());
  }

  /// Like [#submitAsync(Command)], with another deadline.
  public <R extends @Nullable Object> CompletableFuture<R> submitAsync(
      Command<R> command, Duration deadline) {
    beforeWrite();
    ServiceTypes<S, E> types = service.types();
    return Futures.map(
        asCallback(service.submit(command, CallOrigin.ANONYMOUS, Deadlines.checked(deadline))),
        outcome -> LocalResults.<R>resultOf(types, command, outcome));
  }

  @Override
  public <R extends @Nullable Object> R submitOnce(String key, Command<R> command) {
    beforeWrite();
    Outcome outcome =
        await(() -> service.submit(command, CallOrigin.withKey(key), deadline()), true);
    return LocalResults.resultOf(service.types(), command, outcome);
  }

  @Override
  public <R extends @Nullable Object> CompletableFuture<R> submitOnceAsync(
      String key, Command<R> command) {
    beforeWrite();
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    Futures.pass(
        outcome, () -> asCallback(service.submit(command, CallOrigin.withKey(key), deadline())));
    ServiceTypes<S, E> types = service.types();
    return Futures.map(outcome, ended -> LocalResults.<R>resultOf(types, command, ended));
  }

  @Override
  public <R extends @Nullable Object> R query(Query<R> query, ReadPolicy policy) {
    return query(query, policy, deadline());
  }

  @Override
  public <R extends @Nullable Object> R query(
      Query<R> query, ReadPolicy policy, Duration deadline) {
    return LocalResults.valueOf(
        await(() -> service.blockingQuery(query, policy, Deadlines.checked(deadline)), false));
  }

  @Override
  public <R extends @Nullable Object> CompletableFuture<R> queryAsync(Query<R> query) {
    return queryAsync(query, ReadPolicy.LINEARIZABLE, deadline());
  }

  /// Like [#query(Query, Duration)], without blocking.
  public <R extends @Nullable Object> CompletableFuture<R> queryAsync(
      Query<R> query, Duration deadline) {
    return queryAsync(query, ReadPolicy.LINEARIZABLE, deadline);
  }

  /// Like [#query(Query, ReadPolicy, Duration)], without blocking.
  public <R extends @Nullable Object> CompletableFuture<R> queryAsync(
      Query<R> query, ReadPolicy policy, Duration deadline) {
    return Futures.map(
        asCallback(service.query(query, policy, Deadlines.checked(deadline))),
        LocalResults::<R>valueOf);
  }

  /// Runs any function on the tables, as a linearizable query. It must not return a table or a
  /// lazy stream, because those are only valid while it runs.
  ///
  /// @throws dengine.api.service.ServiceFailedException if the function throws, or overruns the
  ///     default deadline
  public <T extends @Nullable Object> T read(Function<? super S, T> query) {
    return read(query, deadline());
  }

  /// Like [#read(Function)], with another deadline, as for [#query(Query, Duration)].
  public <T extends @Nullable Object> T read(Function<? super S, T> query, Duration deadline) {
    return LocalResults.valueOf(
        await(() -> service.read(query, Deadlines.checked(deadline)), false));
  }

  @Override
  public Subscription subscribe(Consumer<Event<E>> listener) {
    return subscribe(await(() -> service.lastEvent(deadline()), false), listener);
  }

  @Override
  public Subscription subscribe(long after, Consumer<Event<E>> listener) {
    Objects.requireNonNull(listener, "listener");
    return subscribeWithIds(after, (event, id) -> listener.accept(event));
  }

  @Override
  public Subscription subscribeWithIds(BiConsumer<Event<E>, String> listener) {
    return subscribeWithIds(await(() -> service.lastEvent(deadline()), false), listener);
  }

  @Override
  public Subscription subscribeWithIds(long after, BiConsumer<Event<E>, String> listener) {
    Subscription subscription =
        service.worker().subscribe(after, LocalCalls.receiver(service.types(), listener::accept));
    GuardedSet<Subscription> open = subscriptions;
    open.add(subscription);
    var unused = subscription.ended().whenComplete((none, failure) -> open.remove(subscription));
    return subscription;
  }

  @Override
  public ChangePage changes(String position, String... tables) {
    Objects.requireNonNull(position, "the position is null; pass \"\" to begin");
    var request = new Mirrors.Request(position, List.of(tables), table -> {});
    String name = service.types().name();
    return await(() -> engine.tools().named(name).changes(request, deadline()), false);
  }

  /// Runs a side effect for each event, at least once and in order, while this node is the leader.
  /// Call this with the same name on every node.
  ///
  /// The consumer's position is replicated, so a new leader continues where the old one stopped. It
  /// may repeat the last events, and the old leader may still be processing one: deduplicate them
  /// with [#consumeWithIds]. A new consumer begins with the oldest event in the feed.
  ///
  /// If the action throws, it gets the same event again after a delay. Its events are never
  /// dropped: once the feed is full, the service rejects new commands that publish.
  ///
  /// @param name 1 to 100 letters, digits, dots, hyphens or underscores
  /// @throws IllegalArgumentException if this node already has a consumer with this name
  public void consume(String name, SideEffect<E> action) {
    Objects.requireNonNull(action, "action");
    consumeWithIds(name, (event, id) -> action.run(event));
  }

  /// Like [#consume], and passes each event's id too. Give that to other systems as an idempotency
  /// key, because a restore changes the numbers. A consumer keeps its position if a release
  /// switches between the two methods.
  public void consumeWithIds(String name, SideEffectWithId<E> action) {
    Objects.requireNonNull(action, "action");
    service.worker().consume(name, LocalCalls.receiver(service.types(), action));
  }

  /// Like [#consumeWithIds], but passes the waiting events together, so that the action can process
  /// them in parallel or in one request. It never waits for a batch to fill, and a batch has at
  /// most 1 MiB of JSON.
  ///
  /// The action must wait for all its effects before it returns. If it throws, it gets each event
  /// of that batch again in a batch of its own, so an event that keeps failing can be skipped.
  /// Batches may be divided differently when they are repeated, so deduplicate single events.
  ///
  /// @param maxEvents the most events in a batch, from 1 to 1,000
  public void consumeBatches(String name, int maxEvents, BatchEffectWithIds<E> action) {
    Objects.requireNonNull(action, "action");
    LocalCalls.BatchAction<E> keyed =
        (events, ids) -> {
          SequencedMap<String, Event<E>> batch = new LinkedHashMap<>();
          for (int i = 0; i < events.size(); i++) {
            batch.put(ids.get(i), events.get(i));
          }
          action.run(batch);
        };
    service.worker().consume(name, LocalCalls.receiver(service.types(), maxEvents, keyed));
  }

  /// Like [#consumeWithIds], but an event that fails does not hold up the others. It is retried
  /// with the same id for three days, after delays that double from a second to an hour. Then it is
  /// kept as a dead letter, until an operator retries or discards it.
  ///
  /// Anything that the action throws is a failure. So is a call that takes longer than a minute,
  /// which is interrupted. Each call has a thread of its own, and the action must be thread-safe.
  ///
  /// @param concurrency from 1 to 1,000. The action gets up to this many new events at a time, and
  ///     as many retries
  /// @throws IllegalStateException if the engine does not run [Retries#SERVICE]
  public void consumeUnordered(String name, int concurrency, SideEffectWithId<E> action) {
    Objects.requireNonNull(action, "action");
    Codec.Decoder<E> decoder = service.types().eventDecoder();
    MessageTypes formats = service.definition().messages();
    UnorderedConsumer.Action decoding =
        event -> {
          byte[] json = formats.delivered(event.json());
          if (json.length > 0) { // otherwise this release has removed its kind
            action.run(new Event<>(event.number(), decoder.decode(json)), event.id());
          }
        };
    engine.tables().consumeUnordered(service, name, concurrency, decoding);
  }

  /// Makes the cluster forget a consumer with its retries and dead letters, and stop keeping events
  /// for it. A leader that still runs it adds it again, so first remove the call of [#consume] from
  /// every node.
  ///
  /// @param name the stored name, if a release has renamed the consumer
  public void removeConsumer(String name) {
    beforeWrite();
    service.worker().stopConsumer(name);
    var entry = new ServiceEntry.RemoveConsumer(name);
    var unused = await(() -> service.submitOwn(entry, deadline()), true);
  }

  /// Lets the service's timers and consumers run after a restore or a pause, on all nodes, like
  /// `dengine service resume`. Timers that have become due fire at once, and consumers get all
  /// pending events, so side effects of the old cluster may be repeated. Call this when an operator
  /// asks for it: a call at every start would defeat the pause.
  ///
  /// @return whether the service was paused
  public boolean resume() {
    beforeWrite();
    String name = service.types().name();
    return await(() -> engine.tools().data().setPaused(name, false, deadline()), true);
  }

  /// Ends the subscriptions that were made through this object. The service and its consumers run
  /// until the engine is closed.
  @Override
  public void close() {
    subscriptions.forEach(Subscription::close);
  }
}
