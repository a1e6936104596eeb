package dengine.testkit.simulation.workload;

import static dengine.testkit.simulation.scenario.RunParameters.MILLI;

import dengine.api.OutcomeUnknownException;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.embedded.EngineConfig;
import dengine.engine.Node;
import dengine.machine.service.ServiceMachine.Capacities;
import dengine.tables.TableServices;
import dengine.testkit.simulation.Violation;
import dengine.testkit.simulation.machine.NodeProcess;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.EventScheduler;
import dengine.testkit.simulation.scenario.RunParameters;
import dengine.testkit.simulation.workload.Journal.Append;
import dengine.testkit.simulation.workload.Journal.Step;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/// Runs a [Journal] on real engines, with callers on every node. When the faults have ended, it
/// checks the rows against what the callers were told, and the timers and events against the rows.
public final class TablesWorkload implements SystemUnderTest.Workload {

  record Running(
      EmbeddedEngine engine, EmbeddedService<Journal, Step> journal, LongSupplier largest)
      implements SystemUnderTest.RunningNode {
    @Override
    public long largestBatch() {
      return largest.getAsLong();
    }

    @Override
    public Node node() {
      return engine.node();
    }

    @Override
    public long position() {
      return engine.store().revision();
    }

    @Override
    public long digest() {
      return engine.store().stateHash();
    }
  }

  private static final int MAX_DELAY_MILLIS = 800;
  private static final long PATIENCE = 60_000 * MILLI;

  private final SimulatedCluster cluster;
  private final EventScheduler scheduler;
  private final RandomGenerator random;
  private final TablesBug bug;
  private final Capacities capacities;
  private final Map<Long, Append> submitted = new HashMap<>();
  private final Map<Long, Step> acknowledged = new TreeMap<>();
  private final Set<Long> rejected = new HashSet<>();
  private final LongAccumulator largest = new LongAccumulator(Math::max, 0);
  private long unknown;
  private boolean over;

  public TablesWorkload(SimulatedCluster cluster, TablesBug bug) {
    this.cluster = cluster;
    this.scheduler = cluster.scheduler();
    this.random = cluster.random();
    this.bug = bug;
    this.capacities = new Capacities(random.nextBoolean() ? 2 : 100, 32 << 20, 1);
  }

  @Override
  public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
    RunParameters parameters = cluster.parameters();
    EngineConfig config =
        EngineProcess.config(cluster, parts)
            .withClusterId(SimulatedMachine.CLUSTER)
            .withRaft(parameters.raft())
            .withSnapshots(parameters.snapshots())
            .withPersistence(parameters.persistence())
            .withDeadline(parameters.deadline());
    NodeProcess process = parts.process();
    var service = Journal.service(random, scheduler::now);
    EmbeddedEngine engine =
        EmbeddedEngine.builder(config)
            .service(service)
            .tuning(
                new TableServices.Tuning(
                    capacities, host -> bug.around(host, process, largest::accumulate)))
            .storage(parts.storage())
            .transport(parts.transport())
            .clock(process)
            .execution(process)
            .random(random)
            .addedByOthers()
            .start();
    return new Running(engine, engine.service(service), largest::get);
  }

  @Override
  public void begin() {
    scheduler.in(
        1 + random.nextLong(60 * MILLI),
        () -> {
          if (!over) {
            long delay = random.nextInt(4) == 0 ? random.nextInt(MAX_DELAY_MILLIS) : -1;
            var unused = submit(cluster.anyone(random), delay, random.nextInt(10) == 0);
            begin();
          }
        });
  }

  /// Returns the command's id.
  private long submit(SimulatedMachine machine, long delayMillis, boolean fails) {
    Append append = new Append(submitted.size() + 1L, delayMillis, fails);
    submitted.put(append.id(), append);
    on(
        machine,
        running -> {
          var unused =
              running
                  .journal
                  .submitAsync(append)
                  .whenComplete((step, failure) -> ended(append, step, failure));
        });
    return append.id();
  }

  private static void on(SimulatedMachine machine, Consumer<Running> action) {
    NodeProcess process = machine.process();
    if (process != null && process.running() instanceof Running running) {
      machine.run(process, () -> action.accept(running));
    }
  }

  private void ended(Append append, Step step, Throwable failure) {
    if (failure == null) {
      acknowledged.put(append.id(), step);
    } else if (failure instanceof OutcomeUnknownException) {
      unknown++;
    } else {
      rejected.add(append.id());
    }
  }

  @Override
  public void end() {
    over = true;
  }

  @Override
  public boolean isServed() {
    long id = submit(cluster.someLeader(random), -1, false);
    long end = scheduler.now() + 2 * cluster.parameters().electionTimeout();
    while (!acknowledged.containsKey(id) && scheduler.now() < end) {
      scheduler.runUntil(scheduler.now() + 5 * MILLI);
    }
    return acknowledged.containsKey(id);
  }

  @Override
  public void judge() {
    long end = scheduler.now() + PATIENCE;
    List<Step> rows = List.of();
    while (rows.isEmpty() || pendingTimer(rows) != null) {
      check(scheduler.now() < end, "no rows, or a timer never fired: " + pendingTimer(rows));
      rows = readRows();
      checkRows(rows);
    }
    List<Step> events = new ArrayList<>();
    on(
        cluster.someLeader(random),
        running -> running.journal.subscribe(0, event -> events.add(event.value())));
    scheduler.runUntil(scheduler.now() + 1000 * MILLI);
    check(
        events.size() >= rows.size() && events.subList(0, rows.size()).equals(rows),
        "the events differ from the rows");
    cluster.coverage().hitIf(rows.stream().anyMatch(step -> step.id() < 0), "timer fired");
    cluster.checker().verify();
  }

  /// Empty if the read fails.
  private List<Step> readRows() {
    List<Step> rows = new ArrayList<>();
    scheduler.runUntil(scheduler.now() + MAX_DELAY_MILLIS * MILLI);
    on(
        cluster.someLeader(random),
        running -> {
          var unused = running.journal.queryAsync(new Journal.All()).thenAccept(rows::addAll);
        });
    long end = scheduler.now() + 2 * cluster.parameters().electionTimeout();
    while (rows.isEmpty() && scheduler.now() < end) {
      scheduler.runUntil(scheduler.now() + MILLI);
    }
    return List.copyOf(rows);
  }

  private Step pendingTimer(List<Step> rows) {
    Set<Long> ids = rows.stream().map(Step::id).collect(Collectors.toSet());
    return rows.stream()
        .filter(step -> step.id() > 0 && submitted.get(step.id()).delayMillis() >= 0)
        .filter(step -> !ids.contains(-step.id()))
        .findFirst()
        .orElse(null);
  }

  private void checkRows(List<Step> rows) {
    Set<Step> stored = new HashSet<>(rows);
    for (Step step : acknowledged.values()) {
      check(rows.isEmpty() || stored.contains(step), "acknowledged but not stored: " + step);
    }
    Map<Long, Step> byId = new HashMap<>();
    long salt = 0;
    for (Step step : rows) {
      check(step.position() == byId.size() && step.previous() == salt, "not serial: " + step);
      check(byId.put(step.id(), step) == null, "applied twice: " + step);
      Append append = submitted.get(Math.abs(step.id()));
      check(!append.fails() && !rejected.contains(append.id()), "applied but rejected: " + step);
      if (step.id() < 0) {
        Step cause = byId.get(append.id());
        // A clock may run 5% fast.
        check(
            cause != null && (step.ranAt() - cause.ranAt()) * 1.06 >= append.delayMillis() * MILLI,
            "fired early: " + step);
      }
      salt = step.salt();
    }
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
    return unknown;
  }

  @Override
  public boolean isDecided() {
    return true;
  }
}
