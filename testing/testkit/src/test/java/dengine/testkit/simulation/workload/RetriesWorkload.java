package dengine.testkit.simulation.workload;

import static dengine.testkit.simulation.scenario.RunParameters.MILLI;

import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.embedded.Retries;
import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import dengine.grpc.service.ServiceInspector;
import dengine.machine.Service;
import dengine.proto.v1.FailedEventPage;
import dengine.proto.v1.InterveneRequest;
import dengine.proto.v1.ListFailedEventsRequest;
import dengine.proto.v1.ServiceInfo;
import dengine.tables.call.Capacities;
import dengine.tables.feed.RetryPolicy;
import dengine.tables.retries.RetryTables;
import dengine.testkit.simulation.Violation;
import dengine.testkit.simulation.machine.NodeProcess;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.EventScheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/// Sends mail with an unordered consumer, whose calls fail, throw errors and overrun their time
/// limit, while an operator retries and discards failed events. Each start of a node chooses a
/// [Release].
///
/// When the faults have ended, every mail must have been sent or discarded, or be a dead letter
/// with all its attempts. Once the bad addresses work, a retry must send the dead letters too.
public final class RetriesWorkload implements SystemUnderTest.Workload {
  private static final String CONSUMER = "mail";
  private static final Duration DEADLINE = Duration.ofSeconds(3);
  private static final long PATIENCE = 120_000 * MILLI;
  private static final RetryPolicy POLICY =
      new RetryPolicy(millis(50), millis(200), millis(500), millis(300), millis(15));

  /// With delays of 50, 100, 200 and 200 ms.
  private static final int ATTEMPTS = 5;

  private enum Release {
    /// Has an ordered consumer of the same name, and lacks the service for retries.
    ORDERED,
    FIRST,
    SECOND,
    /// The second release without a consumer. It leaves a backlog of its events to the others.
    SILENT
  }

  private final SimulatedCluster cluster;
  private final EventScheduler scheduler;
  private final RandomGenerator random;
  private final RetriesBug bug;
  private final TableNodes nodes;
  private final Map<Integer, Release> releases = new TreeMap<>();

  // By the number of the mail.
  private final Set<Long> acknowledged = new HashSet<>();
  private final Set<Long> sent = new HashSet<>();
  private final Map<Long, String> ids = new HashMap<>();
  private final Set<Long> seenWithoutNote = new HashSet<>();

  /// The ids that the operator has tried to discard.
  private final Set<String> discarded = new HashSet<>();

  private String error = "";
  private long lastMail;
  private boolean over;
  private boolean addressesWork;

  public RetriesWorkload(SimulatedCluster cluster, RetriesBug bug) {
    this.cluster = cluster;
    this.scheduler = cluster.scheduler();
    this.random = cluster.random();
    this.bug = bug;
    this.nodes = new TableNodes(cluster, Capacities.STANDARD, POLICY);
  }

  private static Duration millis(long millis) {
    return Duration.ofMillis(millis);
  }

  /// The second release starts only after the first has stored its types.
  private Release nextRelease() {
    if (!over && random.nextInt(5) == 0) {
      return Release.ORDERED;
    }
    if (acknowledged.isEmpty() || random.nextBoolean()) {
      return Release.FIRST;
    }
    return !over && random.nextBoolean() ? Release.SILENT : Release.SECOND;
  }

  @Override
  public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
    Release release = nextRelease();
    releases.put(parts.id(), release);
    boolean isSecond = release == Release.SECOND || release == Release.SILENT;
    Service<Postbox, ?> service = isSecond ? Postbox.SECOND : Postbox.FIRST;
    EmbeddedEngine.Builder builder =
        nodes
            .builder(parts, (host, unreliable) -> bug.around(unreliable.apply(host), !isSecond))
            .execution(new SlowCalls(parts.process()))
            .service(service);
    if (release != Release.ORDERED) {
      builder.service(Retries.SERVICE);
    }
    var running = nodes.running(builder.start(), service);
    consume(running.service(), release);
    return running;
  }

  private <E> void consume(EmbeddedService<Postbox, E> service, Release release) {
    EmbeddedService.SideEffectWithId<E> action = (event, id) -> send(event.value(), id);
    if (release == Release.ORDERED) {
      service.consumeWithIds(CONSUMER, action);
    } else if (release != Release.SILENT) {
      service.consumeUnordered(CONSUMER, 1 + random.nextInt(4), action);
    }
  }

  private void send(Object event, String id) throws IOException {
    long mail = event instanceof Postbox.Letter it ? it.mail() : ((Postbox.Mail) event).order();
    String first = ids.putIfAbsent(mail, id);
    if (first != null && !first.equals(id)) {
      error = "the id of mail " + mail + " has changed from " + first + " to " + id;
    }
    if (event instanceof Postbox.Letter letter && letter.note() == null) {
      seenWithoutNote.add(mail);
    }
    if (isBad(mail) && !addressesWork) {
      throw new IOException("no such user");
    }
    if (!over && random.nextInt(4) == 0) {
      throw new StackOverflowError();
    }
    cluster.coverage().hitIf(first != null && !sent.contains(mail), "retry succeeded");
    cluster.coverage().hitIf(!sent.add(mail), "event consumed again");
  }

  private static boolean isBad(long mail) {
    return mail % 9 == 0;
  }

  /// A simulation has no threads, so a call takes its time before it begins.
  private final class SlowCalls implements Execution {
    private final NodeProcess process;

    SlowCalls(NodeProcess process) {
      this.process = process;
    }

    @Override
    public void executeAlone(String name, Runnable task) {
      boolean hangs = !over && random.nextInt(30) == 0;
      cluster.coverage().hitIf(hangs, "call overran its time limit");
      long delay = hangs ? 2 * POLICY.timeLimit().toNanos() : 1 + random.nextLong(20 * MILLI);
      scheduler.in(delay, () -> process.machine().run(process, task));
    }

    @Override
    public void execute(Runnable task) {
      process.execute(task);
    }

    @Override
    public byte[] newSecret(int length) {
      return process.newSecret(length);
    }

    @Override
    public Worker worker(String name, Clock clock, Round round) {
      return process.worker(name, clock, round);
    }

    @Override
    public void runLast(String name, Clock clock, Round end) {
      process.runLast(name, clock, end);
    }
  }

  @Override
  public void begin() {
    scheduler.in(
        1 + random.nextLong(100 * MILLI),
        () -> {
          if (!over) {
            submitOn(cluster.anyone(random));
            if (random.nextInt(8) == 0) {
              intervene();
            }
            begin();
          }
        });
  }

  private void submitOn(SimulatedMachine machine) {
    long mail = ++lastMail;
    TableNodes.on(
        machine,
        running -> {
          var unused =
              running
                  .service()
                  .submitAsync(new Postbox.Send(mail))
                  .thenRun(() -> acknowledged.add(mail));
        });
  }

  private void intervene() {
    String id = ids.get(9 * (1 + random.nextLong(1 + lastMail / 9)));
    if (id == null) {
      return;
    }
    boolean retries = random.nextBoolean();
    if (!retries) {
      discarded.add(id);
    }
    TableNodes.on(
        cluster.anyone(random),
        running -> {
          var unused =
              toolsOf(running)
                  .intervene(decision(List.of(id), retries), DEADLINE)
                  .thenAccept(
                      done ->
                          cluster
                              .coverage()
                              .hitIf(
                                  done.getUnknownIdsCount() == 0,
                                  retries ? "event retried by hand" : "event discarded"));
        });
  }

  private static InterveneRequest decision(List<String> ids, boolean retries) {
    var events = InterveneRequest.FailedEvents.newBuilder().setConsumer(CONSUMER).addAllIds(ids);
    var request = InterveneRequest.newBuilder();
    return (retries ? request.setRetryEvents(events) : request.setDiscardEvents(events)).build();
  }

  private static ServiceInspector toolsOf(TableNodes.Running<?, ?> running) {
    return running.engine().remoteServices().getFirst().inspector();
  }

  @Override
  public void heal() {
    nodes.heal();
  }

  @Override
  public void end() {
    over = true;
  }

  @Override
  public boolean isServed() {
    submitOn(cluster.someLeader(random));
    long mail = lastMail;
    return runUntil(() -> acknowledged.contains(mail), 2 * cluster.parameters().electionTimeout());
  }

  private boolean runUntil(BooleanSupplier condition, long nanos) {
    long end = scheduler.now() + nanos;
    while (!condition.getAsBoolean() && scheduler.now() < end) {
      scheduler.runUntil(scheduler.now() + 5 * MILLI);
    }
    return condition.getAsBoolean();
  }

  /// Repeats a call on the leader until it succeeds.
  private <T> T call(Function<TableNodes.Running<?, ?>, CompletableFuture<T>> call) {
    List<T> result = new ArrayList<>();
    for (long end = scheduler.now() + PATIENCE; result.isEmpty(); ) {
      check(scheduler.now() < end, "no leader responds");
      TableNodes.on(
          cluster.someLeader(random),
          running -> {
            var unused = call.apply(running).thenAccept(result::add);
          });
      var unused = runUntil(() -> !result.isEmpty(), DEADLINE.toNanos());
    }
    return result.getFirst();
  }

  @Override
  public void judge() {
    finishRollout();
    List<FailedEventPage.Event> dead = awaitOnlyDeadLetters();
    Map<Long, String> rows = call(running -> running.service().queryAsync(new Postbox.All()));
    check(rows.keySet().containsAll(acknowledged), "an acknowledged mail is not stored");
    List<String> deadIds = dead.stream().map(FailedEventPage.Event::getId).toList();
    requireSent(rows.keySet(), deadIds);
    for (FailedEventPage.Event event : dead) {
      check(event.getAttempts() >= ATTEMPTS, "a dead letter has had too few attempts: " + event);
    }
    cluster.coverage().hitIf(!dead.isEmpty(), "dead letter");

    addressesWork = true;
    var unused = call(running -> toolsOf(running).intervene(decision(deadIds, true), DEADLINE));
    check(awaitOnlyDeadLetters().isEmpty(), "dead letters are left after their retry");
    requireSent(rows.keySet(), List.of());
    for (long mail : seenWithoutNote) {
      check("".equals(rows.get(mail)), "mail " + mail + " has lost its note");
    }
    check(error.isEmpty(), error);
    cluster.coverage().hitIf(Set.copyOf(rows.values()).size() > 1, "both releases led");
    TableNodes.on(
        cluster.someLeader(random),
        running -> {
          if (!dead.isEmpty()) {
            HeaderCheck.verify(running.engine(), RetryTables.NAME);
          }
        });
    cluster.checker().verify();
  }

  private void finishRollout() {
    for (SimulatedMachine machine : List.copyOf(cluster.machines().values())) {
      Release release = releases.get(machine.id());
      if (machine.isUp() && (release == Release.ORDERED || release == Release.SILENT)) {
        cluster.coverage().hitIf(release == Release.ORDERED, "ordered consumer replaced");
        machine.crash();
        machine.start();
      }
    }
    scheduler.runUntil(scheduler.now() + DEADLINE.toNanos()); // for the calls in flight
  }

  private void requireSent(Set<Long> mails, List<String> dead) {
    for (long mail : mails) {
      String id = ids.getOrDefault(mail, "");
      boolean isHandled = sent.contains(mail) || dead.contains(id) || discarded.contains(id);
      check(isHandled, "mail " + mail + " was lost");
    }
  }

  /// Waits until the consumer has nothing left to do, and returns its dead letters.
  private List<FailedEventPage.Event> awaitOnlyDeadLetters() {
    var request = ListFailedEventsRequest.newBuilder().setLimit(1000).build();
    for (long end = scheduler.now() + PATIENCE; ; ) {
      ServiceInfo.Consumer consumer = call(RetriesWorkload::consumerOf);
      if (consumer.getName().equals(CONSUMER) && consumer.getLag() + consumer.getRetries() == 0) {
        var events = call(it -> toolsOf(it).failedEvents(request, DEADLINE)).getEventsList();
        if (events.size() == consumer.getDeadLetters()
            && events.stream().allMatch(FailedEventPage.Event::getDead)) {
          return events;
        }
      }
      if (scheduler.now() >= end && consumer.getLag() == 0) {
        // A lost event also leaves the counts wrong, and the loss is the more useful report.
        var failed = call(it -> toolsOf(it).failedEvents(request, DEADLINE)).getEventsList();
        requireSent(acknowledged, failed.stream().map(FailedEventPage.Event::getId).toList());
      }
      check(scheduler.now() < end, "the consumer does not finish, or miscounts: " + consumer);
      scheduler.runUntil(scheduler.now() + 200 * MILLI);
    }
  }

  /// The query makes sure that the node's store is current.
  private static CompletableFuture<ServiceInfo.Consumer> consumerOf(
      TableNodes.Running<?, ?> running) {
    return running
        .service()
        .queryAsync(new Postbox.All())
        .thenApply(
            unused ->
                toolsOf(running).describe().getConsumersList().stream()
                    .findFirst()
                    .orElse(ServiceInfo.Consumer.getDefaultInstance()));
  }

  private static void check(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation(otherwise);
    }
  }

  @Override
  public long successes() {
    return acknowledged.size();
  }

  @Override
  public long unknown() {
    return lastMail - acknowledged.size();
  }

  @Override
  public boolean isDecided() {
    return true;
  }
}
