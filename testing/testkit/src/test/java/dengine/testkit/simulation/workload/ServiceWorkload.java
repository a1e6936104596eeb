package dengine.testkit.simulation.workload;

import static dengine.testkit.simulation.scenario.RunParameters.MILLI;

import dengine.api.RateLimitedException;
import dengine.embedded.EngineConfig;
import dengine.embedded.ServiceReplica;
import dengine.engine.Node;
import dengine.engine.ReplicaStatus;
import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import dengine.service.Capacities;
import dengine.testkit.simulation.Violation;
import dengine.testkit.simulation.machine.NodeProcess;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.EventScheduler;
import dengine.testkit.simulation.scenario.RunParameters;
import dengine.testkit.simulation.workload.Reminders.Changed;
import dengine.testkit.simulation.workload.Reminders.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// Runs [Reminders] on real service replicas, with local and remote callers, subscribers, a
/// consumer and a rolling upgrade. When the faults have ended, it fills the feed behind a stuck
/// consumer, measures how late timers fire, and overloads a node.
public final class ServiceWorkload implements SystemUnderTest.Workload {

  /// The states are compared by the [ServiceHistory], and by the nodes' own digests.
  record Running(ServiceReplica<Reminders.State, Changed> replica)
      implements SystemUnderTest.RunningNode {
    @Override
    public Node node() {
      return replica.node();
    }

    @Override
    public long position() {
      return node().appliedIndex();
    }

    @Override
    public long digest() {
      return 0;
    }
  }

  private static final long MAX_LATENESS_MILLIS = 100;
  private static final int MAX_DELAY_MILLIS = 800;
  private static final int SLOW_COMMANDS = 300;
  private static final Duration SLOW_DEADLINE = Duration.ofSeconds(4);
  private static final long SLOW_COMMAND_NANOS = 20 * MILLI;
  private static final long PATIENCE = 60_000 * MILLI;

  private final SimulatedCluster cluster;
  private final EventScheduler scheduler;
  private final RandomGenerator random;
  private final ServiceBug bug;
  private final Capacities capacities;
  private final long maxTimerBytes;
  private final ServiceHistory history;
  private final FeedReaders readers;
  private final RollingUpgrade upgrade;
  private final ClientHost clientHost;
  private final RemoteCallers callers;
  private long ids;
  private boolean healed;
  private boolean over;

  public ServiceWorkload(SimulatedCluster cluster, ServiceBug bug) {
    this.cluster = cluster;
    this.scheduler = cluster.scheduler();
    this.random = cluster.random();
    this.bug = bug;
    this.capacities =
        new Capacities(1 + random.nextInt(4), 800 + random.nextInt(2500), 1 + random.nextInt(3));
    this.maxTimerBytes = random.nextInt(3) == 0 ? 1000 : Long.MAX_VALUE;
    this.history = new ServiceHistory(cluster);
    this.readers = new FeedReaders(cluster, history, bug, capacities.feedBytes());
    this.upgrade = new RollingUpgrade(cluster);
    this.clientHost = new ClientHost(cluster);
    this.callers = new RemoteCallers(cluster, history, bug, clientHost);
  }

  @Override
  public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
    return upgrade.start(parts, () -> startNode(parts));
  }

  private Running startNode(SystemUnderTest.Parts parts) {
    RunParameters parameters = cluster.parameters();
    EngineConfig config =
        EngineProcess.config(cluster, parts)
            .withClusterId(SimulatedMachine.CLUSTER)
            .withRaft(parameters.raft())
            .withSnapshots(parameters.snapshots())
            .withPersistence(parameters.persistence())
            .withDeadline(parameters.deadline());
    NodeProcess process = parts.process();
    Runnable work = () -> process.skip(SLOW_COMMAND_NANOS);
    var release = new Reminders(parts.id(), upgrade.isUpgraded(parts.id()), bug, history, work);
    var replica =
        ServiceReplica.builder(config, release.service().maxTimerBytes(maxTimerBytes))
            .openStorage(parts.storage())
            .transport(parts.transport())
            .clock(new WatchedClock(process, history))
            .execution(bug == ServiceBug.WORKER_OVERSLEEPS ? new Oversleeping(process) : process)
            .random(random)
            .capacities(capacities)
            .addedByOthers()
            .start();
    readers.consumeOn(replica);
    callers.serveOn(replica, parts);
    return new Running(replica);
  }

  @Override
  public void begin() {
    upgrade.begin();
    callers.begin(capacities.callers());
    readers.begin(callers.connect());
    repeat(30 * MILLI, this::submitAnywhere);
    repeat(2000 * MILLI, callers::replaceOne);
    // Only a lost response makes a caller retry a command that has been applied.
    repeat(500 * MILLI, () -> reset(cluster.someLeader(random)));
    repeat(2000 * MILLI, () -> readers.stick(healed ? 0 : random.nextLong(600 * MILLI)));
  }

  private void repeat(long atMostEvery, Runnable action) {
    scheduler.in(
        1 + random.nextLong(atMostEvery),
        () -> {
          if (!over) {
            action.run();
            repeat(atMostEvery, action);
          }
        });
  }

  private void submitAnywhere() {
    SimulatedMachine machine = cluster.anyone(random);
    Request request = request(machine);
    var unused = random.nextBoolean() ? submit(machine, request) : callers.submit(request);
  }

  private Request request(SimulatedMachine machine) {
    long id = ++ids;
    String name = "t" + random.nextInt(8);
    long delay = random.nextInt(random.nextBoolean() ? 30 : MAX_DELAY_MILLIS);
    NodeProcess process = machine.process();
    return switch (random.nextInt(10)) {
      case 0, 1 -> new Reminders.RemindIn(id, name, delay);
      case 2, 3 ->
          new Reminders.RemindAt(
              id, name, process == null ? 0 : history.clockShows(process.wallMillis()) + delay);
      case 4 -> new Reminders.Cancel(id, name);
      case 5 -> new Reminders.Decline(id, name);
      case 6 -> upgrade.isUpgraded(machine.id()) ? new Reminders.Negate(id) : new Reminders.Add(id);
      default -> new Reminders.Add(id);
    };
  }

  /// The future never completes if the process is down, or dies.
  private CompletableFuture<Long> submit(SimulatedMachine machine, Request request) {
    return submit(machine, request, cluster.parameters().deadline());
  }

  private CompletableFuture<Long> submit(
      SimulatedMachine machine, Request request, Duration deadline) {
    CompletableFuture<Long> outcome = new CompletableFuture<>();
    NodeProcess process = machine.process();
    if (process != null && process.running() instanceof Running running) {
      machine.run(process, () -> submit(running, request, deadline, outcome));
    }
    return outcome;
  }

  private void submit(
      Running running, Request request, Duration deadline, CompletableFuture<Long> outcome) {
    var unused =
        running
            .replica
            .submitAsync(request, deadline)
            .whenComplete(
                (result, failure) -> {
                  history.ended(request, result, failure);
                  cluster.coverage().hitIf(isFeedFull(failure), "feed full");
                  cluster.coverage().hitIf(isLimited(failure, "pending timers"), "timers full");
                  if (failure == null) {
                    outcome.complete(result);
                  } else {
                    outcome.completeExceptionally(failure);
                  }
                });
  }

  private static boolean isFeedFull(Throwable failure) {
    return isLimited(failure, "the feed is full");
  }

  private static boolean isLimited(Throwable failure, String reason) {
    return failure instanceof RateLimitedException && failure.getMessage().contains(reason);
  }

  @Override
  public void cut(SimulatedMachine machine, long duration) {
    clientHost.cut(machine, duration);
  }

  @Override
  public void reset(SimulatedMachine machine) {
    clientHost.reset(machine);
  }

  @Override
  public void heal() {
    clientHost.heal();
    healed = true;
    readers.stick(0);
  }

  @Override
  public void end() {
    over = true;
  }

  @Override
  public boolean isServed() {
    var outcome = submitToLeader(new Reminders.Add(++ids));
    return outcome.isDone() && !outcome.isCompletedExceptionally();
  }

  private CompletableFuture<Long> submitToLeader(Request request) {
    var outcome = submit(cluster.someLeader(random), request);
    long end = scheduler.now() + 2 * cluster.parameters().electionTimeout();
    while (!outcome.isDone() && scheduler.now() < end) {
      scheduler.runUntil(scheduler.now() + 5 * MILLI);
    }
    return outcome;
  }

  @Override
  public void judge() {
    await(this::isUpgraded, () -> "not all nodes are upgraded and agree: " + cluster.machines());
    synchronizeClocks();
    await(history.pendingTimers()::isEmpty, () -> "never fired: " + history.pendingTimers());
    fillFeed();
    await(readers::consumerHasEverything, () -> "the consumer never gets the last events");
    await(this::isServed, () -> "commands are still rejected after the consumer has caught up");
    await(this::servesRemoteCallers, () -> "remote callers are not served");
    measureTimers();
    await(readers::subscribersHaveEverything, () -> "a subscriber never gets the last events");
    history.checkDelays();
    overload();
    cluster.checker().verify();
  }

  /// Also waits until the deadlines of all earlier remote calls have passed.
  private boolean servesRemoteCallers() {
    var outcome = callers.submit(new Reminders.Add(++ids));
    scheduler.runUntil(scheduler.now() + RemoteCallers.DEADLINE.toNanos());
    return outcome.isDone() && !outcome.isCompletedExceptionally();
  }

  private boolean isUpgraded() {
    return cluster.checker().memberships().last().members().stream()
        .map(id -> cluster.machine(id).running())
        .allMatch(running -> running != null && isUpgraded(running.node().replicas()));
  }

  private static boolean isUpgraded(ReplicaStatus status) {
    return status.version().stateMachine() == 2
        && status.members().stream().allMatch(it -> it.state() == ReplicaStatus.State.AGREES);
  }

  /// Sets all wall clocks to one time, at which every timer for a time of day is due.
  private void synchronizeClocks() {
    var running = cluster.machines().values().stream().filter(SimulatedMachine::isUp).toList();
    running.forEach(machine -> history.clockShows(machine.process().wallMillis()));
    long time = history.latestTimeOfDay() + MAX_DELAY_MILLIS;
    running.forEach(machine -> machine.jumpClock(time - machine.process().wallMillis()));
  }

  /// Every event takes more than 32 bytes, so the feed must be full before the limit is reached.
  private void fillFeed() {
    long limit = history.published() + capacities.feedBytes() / 32;
    readers.stick(PATIENCE);
    await(
        () -> {
          history.check(history.published() < limit, () -> "a stuck consumer stops no commands");
          var outcome = submitToLeader(new Reminders.Add(++ids));
          return outcome.isCompletedExceptionally() && isFeedFull(outcome.exceptionNow());
        },
        () -> "no response while the consumer is stuck");
    readers.stick(0);
  }

  /// Submits more work than fits into the deadline. This comes last, because a command takes its
  /// time by moving the node's clock forward, which puts the service's time ahead.
  private void overload() {
    history.clockShows(history.latestTimeOfDay() + 3 * PATIENCE / MILLI);
    SimulatedMachine machine = cluster.anyone(random);
    if (machine.isUp()) {
      submitSlow(machine, SLOW_COMMANDS / 10); // the node learns how long they take
      submitSlow(machine, SLOW_COMMANDS);
    }
    await(this::isServed, () -> "commands are still rejected after the overload");
  }

  private void submitSlow(SimulatedMachine machine, int count) {
    long start = machine.process().nanoTime();
    var outcomes = new CompletableFuture<?>[count];
    for (int i = 0; i < count; i++) {
      outcomes[i] = submit(machine, new Reminders.Decline(++ids, Reminders.SLOW), SLOW_DEADLINE);
    }
    var unused =
        outcomes[count - 1].whenComplete(
            (result, failure) -> {
              boolean early = machine.process().nanoTime() - start < SLOW_DEADLINE.toNanos() / 2;
              cluster.coverage().hitIf(early && isLimited(failure, "its backlog is"), "overloaded");
            });
    await(CompletableFuture.allOf(outcomes)::isDone, () -> "an overloaded node never responds");
  }

  /// The cluster is healthy and idle, so no other entry can make a timer fire.
  private void measureTimers() {
    long delay = 150L + random.nextInt(200);
    ServiceHistory.Fired afterDelay = fire(() -> new Reminders.RemindIn(++ids, "probe", delay));
    checkLateness(afterDelay, (afterDelay.firedAt() - afterDelay.setAt()) / MILLI - delay);

    long offset = cluster.someLeader(random).process().wallMillis() - scheduler.now() / MILLI;
    ServiceHistory.Fired atTime =
        fire(
            () -> new Reminders.RemindAt(++ids, "probe", offset + scheduler.now() / MILLI + delay));
    long due = ((Reminders.RemindAt) atTime.set().cause()).wallMillis();
    checkLateness(atTime, offset + atTime.firedAt() / MILLI - due);
  }

  private ServiceHistory.Fired fire(Supplier<Request> requests) {
    Request[] request = new Request[1];
    await(
        () -> {
          request[0] = requests.get();
          var unused = submitToLeader(request[0]);
          return history.wasApplied(request[0].id());
        },
        () -> "a healthy cluster accepts no timer");
    await(() -> history.fired(request[0]) != null, () -> "never fired: " + request[0]);
    return history.fired(request[0]);
  }

  /// A clock may run 5% fast, and the log rounds to milliseconds.
  private void checkLateness(ServiceHistory.Fired timer, long millis) {
    history.check(millis <= MAX_LATENESS_MILLIS, () -> timer + " was " + millis + " ms late");
    history.check(millis >= -30, () -> timer + " fired early, by " + -millis + " ms");
  }

  private void await(BooleanSupplier condition, Supplier<String> otherwise) {
    long end = scheduler.now() + PATIENCE;
    while (!condition.getAsBoolean()) {
      if (scheduler.now() > end) {
        throw new Violation(otherwise.get());
      }
      scheduler.runUntil(scheduler.now() + 20 * MILLI);
    }
  }

  @Override
  public long successes() {
    return history.successes();
  }

  @Override
  public long unknown() {
    return history.unknown();
  }

  @Override
  public boolean isDecided() {
    return true;
  }

  private record WatchedClock(NodeProcess process, ServiceHistory history) implements Clock {
    @Override
    public long nanoTime() {
      return process.nanoTime();
    }

    @Override
    public long wallMillis() {
      return history.clockShows(process.wallMillis());
    }
  }

  /// See [ServiceBug#WORKER_OVERSLEEPS].
  private record Oversleeping(NodeProcess process) implements Execution {
    @Override
    public void execute(Runnable task) {
      process.execute(task);
    }

    @Override
    public Worker worker(String name, Clock clock, Round round) {
      long extra = name.endsWith("-service") ? 200 * MILLI : 0;
      return process.worker(
          name,
          clock,
          () -> {
            long due = round.run();
            return due == Long.MAX_VALUE ? due : due + extra;
          });
    }

    @Override
    public void runLast(String name, Clock clock, Round end) {
      process.runLast(name, clock, end);
    }
  }
}
