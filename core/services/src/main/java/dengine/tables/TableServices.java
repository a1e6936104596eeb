package dengine.tables;

import dengine.api.DEngineException;
import dengine.api.RejectedException;
import dengine.api.lock.BargingLock;
import dengine.api.log.SafeLogger;
import dengine.api.subscriber.SubscriberMemory;
import dengine.engine.Node;
import dengine.engine.application.ServiceRelease;
import dengine.engine.memory.MemoryShare;
import dengine.engine.spi.Execution;
import dengine.engine.spi.StorageException;
import dengine.kv.access.GuardedStore;
import dengine.kv.rows.RowBatch;
import dengine.tables.call.Outcome;
import dengine.tables.feed.ConsumerCall;
import dengine.tables.feed.ConsumerRemoval;
import dengine.tables.feed.UnorderedConsumer;
import dengine.tables.health.ConsumerCensus;
import dengine.tables.health.ConsumerReport;
import dengine.tables.release.OwnRelease;
import dengine.tables.release.SchemaGuard;
import dengine.tables.reserve.LockReserve;
import dengine.tables.retries.RetryTables;
import dengine.tables.runner.Definition;
import dengine.tables.runner.MirrorLog;
import dengine.tables.runner.Payload;
import dengine.tables.runner.ReleaseCheck;
import dengine.tables.runner.Reply;
import dengine.tables.runner.Request;
import dengine.tables.runner.RequestKind;
import dengine.tables.runner.SpaceAccount;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The services with tables of one node. A node without any has an instance too, so that it can
/// reject the commands that other nodes send to it as their leader. Thread-safe.
public final class TableServices {

  private static final System.Logger LOG = SafeLogger.of(TableServices.class.getName());

  /// A longer wait is none that a caller asked for.
  private static final long LONGEST_NANOS = Duration.ofDays(365).toNanos();

  private static final long DRAIN_MILLIS = 1000;
  private static final long SURVEY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final BargingLock lock = new BargingLock();
  private final Node node;
  private final SchemaGuard schemas;
  private final OwnRelease release;
  private final Map<String, TableService<?, ?>> services = new LinkedHashMap<>();
  private final Map<String, FeedRepair> feeds = new LinkedHashMap<>();

  /// For the stored services that this node does not run, once an operator has asked.
  private final Map<String, ConsumerCensus> censuses = new ConcurrentHashMap<>();

  private final HostNode host;
  private final ToolRunners tools;
  private final RetryStore retries;

  /// Null as long as the node neither runs nor stores a service.
  private volatile Execution.@Nullable Worker worker;

  /// Owned by the worker.
  private long nextSurvey = Long.MIN_VALUE;

  /// As of the last survey, because the threads that receive requests must not wait for the disk.
  private volatile boolean storesRetries;

  /// Whether the last sweep of failed events has left some.
  private final AtomicBoolean sweepsAgain = new AtomicBoolean();

  private volatile boolean closed;

  /// Creates the services without starting them.
  public TableServices(List<Definition<?, ?>> definitions, SchemaGuard schemas, HostNode host) {
    this.node = host.node();
    this.schemas = schemas;
    this.release = new OwnRelease(definitions, host.traits(), node.services()::describeRelease);
    this.host = host;
    schemas.checkNewServices(() -> servicesWithData(host));
    SpaceAccount space = new SpaceAccount();
    this.tools = new ToolRunners(host, space, this::wakeWorker);
    this.retries = new RetryStore(host, this::submitToRetries);
    var memory = new SubscriberMemory(MemoryShare.SUBSCRIBERS.of(node.memory()));
    for (Definition<?, ?> definition : definitions) {
      definition.check().include(visitor -> retries.visit(definition.name(), visitor));
      services.put(
          definition.name(),
          new TableService<>(
              host.partsOf(definition, space), host, host.newCaller(), memory, this::wakeWorker));
    }
    services.values().forEach(it -> it.worker().takeTurnsWith(all().getFirst().worker()));
    var gates = services.values().stream().map(TableService::indexGate).toList();
    gates.forEach(gate -> gate.setRelease(gates));
    definitions.forEach(definition -> definition.requireConsumedServices(services.keySet()));
    services.forEach((name, it) -> feeds.put(name, new FeedRepair(node, name, it.monitor())));
  }

  private static List<String> servicesWithData(HostNode host) {
    return host.storedServices().stream()
        .filter(name -> host.stored(name, ReleaseCheck::isStored))
        .toList();
  }

  /// Starts the services, which end with the node.
  public void start(GuardedStore store) {
    node.services().listen(this::received);
    node.services().setReserve(new LockReserve(store));
    node.beforeTermination(this::close);
    if (services.isEmpty()) {
      store.whenRowsChange(unused -> startIfRowsAreStored(), this::startIfRowsAreStored);
      startIfRowsAreStored();
      return;
    }
    store.beforeRowsChange(this::beforeRowsChange);
    store.whenRowsChange(this::rowsChanged, this::rowsReplaced);
    feeds.values().forEach(FeedRepair::start);
    services.values().forEach(TableService::start);
    var unusedConditions = node.watchCondition(unused -> wake());
    var unusedVersions = node.watchMembership(unused -> wake());
    var unusedTicks = node.watchReplicas(unused -> tick());
    node.services().onServing(this::wake);
    node.services().onTimeOfDay(this::wake);
    startWorker();
  }

  private void startIfRowsAreStored() {
    try {
      if (worker == null && !host.storedServices().isEmpty()) {
        startWorker();
      }
    } catch (StorageException | RejectedException replaced) {
      // The store is about to get a snapshot, after which this runs again.
    }
  }

  /// The lock orders this with [#close].
  private void startWorker() {
    try (var held = lock.hold()) {
      if (worker == null && !closed) {
        var rounds =
            host.execution().worker("dengine-" + node.id() + "-tables", node.clock(), this::round);
        worker = rounds;
        rounds.start();
      }
    }
  }

  private void wakeWorker() {
    Execution.Worker started = worker;
    if (started != null) {
      started.wake();
    }
  }

  public HostNode host() {
    return host;
  }

  /// Takes a request to the leader's runner. The service must be stored, or this would create it.
  public CompletableFuture<Outcome> submit(String name, Payload payload, Duration deadline) {
    TableService<?, ?> service = services.get(name);
    startWorker();
    return service == null
        ? tools.submit(name, payload, deadline)
        : service.submit(payload, deadline);
  }

  /// The failed events of all services.
  public RetryStore retries() {
    return retries;
  }

  private CompletableFuture<Outcome> submitToRetries(
      Payload command, @Nullable ConsumerCall consumer, Duration deadline) {
    TableService<?, ?> service = services.get(RetryTables.NAME);
    var source = new CommandSender.Source(consumer, "");
    return service == null
        ? submit(RetryTables.NAME, command, deadline)
        : service.sender().submit(command.encode(), null, deadline, source);
  }

  /// Runs an [UnorderedConsumer] of a service whenever this node is the leader.
  ///
  /// @throws IllegalStateException if this node does not run the [RetryTables]
  public void consumeUnordered(
      TableService<?, ?> service, String name, int concurrency, UnorderedConsumer.Action action) {
    if (!services.containsKey(RetryTables.NAME)) {
      throw new IllegalStateException(
          ("the unordered consumer \"%s\" needs the service that keeps its failed events; add"
                  + " `.service(Retries.SERVICE)` to the engine's builder on every node. In Spring"
                  + " Boot, use @EventConsumer(ordered = false), which adds it")
              .formatted(name));
    }
    String stored = service.worker().storedName(name);
    var owner = new RetryTables.Owner(service.definition().name(), stored);
    var queue = new StoredRetryQueue(retries, owner, host.deadline());
    service
        .worker()
        .consumeUnordered(
            new UnorderedConsumer.Setup(
                stored, concurrency, action, queue, host.tuning().retries(), host.execution()));
  }

  private void beforeRowsChange(RowBatch batch) {
    TableService<?, ?> service = services.get(batch.service());
    if (service != null) {
      service.indexGate().beforeApplying(batch);
    }
  }

  private void rowsReplaced() {
    services.values().forEach(service -> service.indexGate().writes().addGap());
    services.keySet().forEach(this::rowsChanged);
  }

  private void rowsChanged(String name) {
    TableService<?, ?> service = services.get(name);
    if (service == null) {
      return;
    }
    if (name.equals(RetryTables.NAME)) {
      retries.changed();
      services.values().forEach(each -> each.worker().retriesChanged());
    }
    service.requestCheck();
    try {
      service.publishSummary();
    } catch (StorageException.Corrupt reported) {
      // The batch is applied and must not fail. The repair publishes the summary again.
      LOG.log(System.Logger.Level.DEBUG, "event=summary-not-published", reported);
    }
  }

  private void wake() {
    for (TableService<?, ?> service : services.values()) {
      service.requestCheck();
      service.runner().wake();
    }
    wakeWorker();
  }

  /// Runs about once a second, which covers changes without a notification, such as a repair's end.
  private void tick() {
    services.values().forEach(service -> service.runner().wakeIfLeading());
    wakeWorker();
  }

  /// In the order in which they were added.
  public List<TableService<?, ?>> all() {
    return List.copyOf(services.values());
  }

  private void received(int from, byte[] bytes) {
    try {
      switch (PeerMessages.decode(bytes)) {
        case PeerMessage.Submit submit -> submit(from, submit);
        case PeerMessage.Consumers(ConsumerReport report) -> consumersReported(from, report);
        case PeerMessage.Replied(String name, long call, Reply reply) -> {
          TableService<?, ?> service = services.get(name);
          if (service != null) {
            service.sender().replied(call, reply);
          } else {
            tools.senderOf(name).ifPresent(sender -> sender.replied(call, reply));
          }
        }
        case PeerMessage.Rewound(String name) ->
            Optional.ofNullable(feeds.get(name)).ifPresent(FeedRepair::rewound);
      }
    } catch (IOException malformed) {
      LOG.log(System.Logger.Level.DEBUG, () -> "event=message-ignored from=" + from, malformed);
    }
  }

  private void consumersReported(int from, ConsumerReport report) {
    TableService<?, ?> service = services.get(report.service());
    if (service != null) {
      service.worker().census().received(from, report);
    } else if (report.wantsReply()) {
      node.services().send(from, ConsumerReport.none(report.service()).encode());
    } else {
      Optional.ofNullable(censuses.get(report.service()))
          .ifPresent(it -> it.received(from, report));
    }
  }

  /// Checks an operator's request to remove a consumer of a stored service.
  public ConsumerRemoval removal(String name) {
    TableService<?, ?> service = services.get(name);
    return service != null
        ? service.worker().removal()
        : new ConsumerRemoval(
            node, censuses.computeIfAbsent(name, it -> ConsumerCensus.of(node, it, Set.of())));
  }

  private void submit(int from, PeerMessage.Submit submit) {
    String name = submit.service();
    long call = submit.call();
    Consumer<Reply> replyTo =
        reply -> {
          var replied = new PeerMessage.Replied(name, call, duringRollout(from, reply));
          node.services().send(from, PeerMessages.encode(replied));
        };
    TableService<?, ?> service = services.get(name);
    FeedRepair feed = feeds.get(name);
    long deadline = node.clock().nanoTime() + Math.clamp(submit.timeoutNanos(), 0, LONGEST_NANOS);
    if (feed != null && feed.isWrongPosition(from, submit.payload())) {
      // As if it were applied before the consumers are moved back. A rejection may be retried.
      replyTo.accept(new Reply.Done(new Outcome.Encoded(new byte[0]), 0));
    } else if (service != null) {
      service
          .runner()
          .offer(
              new Request(
                  submit.ticket(), submit.payload(), deadline, replyTo, null, submit.trace()));
    } else if (node.isLeading() && runsWithoutApplication(name, submit.payload())) {
      startWorker();
      tools.offer(name, new Request(submit.ticket(), submit.payload(), deadline, replyTo));
    } else if (node.isLeading()) {
      String why =
          "the leader, node %d, does not run the service \"%s\"; deploy it on all nodes"
              .formatted(node.id(), name);
      replyTo.accept(new Reply.Rejected(Reply.Reason.INVALID, why));
    } else {
      replyTo.accept(Reply.NOT_RUN);
    }
  }

  private boolean runsWithoutApplication(String service, byte[] payload) {
    RequestKind kind = RequestKind.of(payload);
    return !kind.needsApplication()
        || (kind.isCall() && service.equals(RetryTables.NAME) && storesRetries);
  }

  /// A command that the next leader may understand is retried instead of rejected.
  private Reply duringRollout(int from, Reply reply) {
    return reply instanceof Reply.Rejected rejected
            && rejected.reason() == Reply.Reason.INVALID
            && node.services().mayGetNewerLeader(from)
        ? Reply.NOT_RUN
        : reply;
  }

  private long round() {
    long now = node.clock().nanoTime();
    long next = Long.MAX_VALUE;
    for (TableService<?, ?> service : services.values()) {
      boolean isDue = service.takeCheckRequest() || service.indexes().isDue(now);
      if (isDue && !checkSchema(service, () -> updateIndexesAndRelease(service, now))) {
        service.requestCheck();
      }
      next = closed ? next : Math.min(next, service.round(now));
    }
    if (sweepsAgain.getAndSet(false) || now >= nextSurvey) {
      nextSurvey = now + SURVEY_NANOS;
      survey(now);
    }
    return closed ? next : Math.min(Math.min(next, nextSurvey), tools.round(now));
  }

  private void updateIndexesAndRelease(TableService<?, ?> service, long now) {
    service.indexes().round(now);
    Set<ServiceRelease.Trait> traits = service.indexes().traits();
    boolean isIgnored = traits.isEmpty() || isNew(service.definition().name());
    release.update(service.definition(), service.storedSchema(), isIgnored ? Set.of() : traits);
  }

  /// Whether at most half of the applications run a service. Its indexes then have no say in who
  /// leads, because the other nodes could not finish building them.
  private boolean isNew(String service) {
    List<ServiceRelease> peers =
        node.services().memberReleases().entrySet().stream()
            .filter(it -> it.getKey() != node.id() && !it.getValue().services().isEmpty())
            .map(Map.Entry::getValue)
            .toList();
    long running = 1 + peers.stream().filter(it -> it.has(service)).count();
    return 2 * running <= 1 + peers.size();
  }

  /// Looks after the stored services that this node does not run.
  private void survey(long now) {
    try {
      if (!closed && node.hasCaughtUp() && node.hasRegainedState()) {
        schemas.updateRetired(host::schemaOf);
        schemas.recordUnused(() -> servicesWithData(host));
        for (String name : node.isLeading() ? host.storedServices() : List.<String>of()) {
          if (!services.containsKey(name) && needsRunner(name)) {
            tools.keepRunning(name, now);
          }
        }
        storesRetries = retries.exists();
        if (storesRetries && node.isLeading()) {
          retries.sweep(this::sweepAgain);
        }
      }
    } catch (StorageException | DEngineException | UncheckedIOException unavailable) {
      // The store is being replaced or closed, or has failed, which its other readers report.
      LOG.log(System.Logger.Level.DEBUG, "event=services-not-surveyed", unavailable);
    }
  }

  private boolean needsRunner(String name) {
    return host.schemaOf(name).hasUnfinishedDrop()
        || host.stored(name, rows -> MirrorLog.isDoubted(rows, node.services().doubtedIndex()));
  }

  private void sweepAgain() {
    sweepsAgain.set(true);
    wakeWorker();
  }

  /// Returns whether the check was possible.
  ///
  /// @param then runs if the node has caught up, and its release may serve
  private boolean checkSchema(TableService<?, ?> service, Runnable then) {
    try {
      if (!closed
          && node.hasCaughtUp()
          && node.hasRegainedState()
          && service.canCheckReleaseAtOnce()) {
        schemas.update(service.definition(), service::stored);
        then.run();
        return true;
      }
    } catch (StorageException.Inconsistent | UncheckedIOException unreadable) {
      node.services().stopNode(unreadable);
    } catch (RuntimeException unavailable) {
      // The store is being replaced or closed, or has failed, which its other readers report.
      LOG.log(System.Logger.Level.DEBUG, "event=schema-not-checked", unavailable);
    }
    return false;
  }

  /// Begins a graceful stop: stops the consumers, and briefly waits until their progress is stored.
  public void stopConsumers() {
    awaitBriefly(services.values().stream().map(it -> it.worker().stopConsumers()).toList());
  }

  private void awaitBriefly(List<? extends CompletableFuture<?>> pending) {
    try {
      node.checkMayBlock();
      if (node.role().leader() != 0) {
        var all = CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new));
        all.exceptionally(failure -> null).get(DRAIN_MILLIS, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (IllegalStateException | ExecutionException | TimeoutException unfinished) {
      LOG.log(System.Logger.Level.DEBUG, "event=commands-not-drained", unfinished);
    }
  }

  /// Continues a graceful stop: rejects new commands, and briefly waits for the pending ones.
  public void drain() {
    List<CompletableFuture<?>> pending = new ArrayList<>();
    for (TableService<?, ?> service : services.values()) {
      pending.addAll(service.sender().stopAccepting());
      service.runner().recordTime();
    }
    awaitBriefly(pending);
    services.values().forEach(service -> checkSchema(service, () -> {}));
    if (worker != null) {
      survey(node.clock().nanoTime());
    }
  }

  private void close() {
    try (var held = lock.hold()) {
      closed = true;
    }
    Optional.ofNullable(worker).ifPresent(Execution.Worker::close);
    tools.close();
    services.values().forEach(TableService::close);
  }
}
