package dengine.testkit.simulation.life;

import dengine.testkit.simulation.Violation;
import dengine.testkit.simulation.workload.JobsBug;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// One seed's life of a billing application: a sequence of random steps, each of which is followed
/// by an [Inspection], and in the end a [Recovery].
final class Life {
  private static final int STEPS = 25;

  private record Step(String name, int weight, Runnable action) {}

  private record Backup(
      LifeCluster.Backup file,
      Release release,
      List<Release> history,
      Model.Saved model,
      Outside.Saved outside,
      Map<Long, Customer> rows) {}

  private final long seed;
  private final Run run;
  private final LifeCluster cluster;
  private final Random random;
  private final Callers callers;
  private final Inspection inspection;
  private final Operator operator;
  private final Deployer deployer;
  private final Recovery recovery;
  private final Mirror mirror;
  private final boolean isStormy;
  private final List<Backup> backups = new ArrayList<>();

  Life(long seed, Pairs pairs) {
    this(seed, pairs, JobsBug.NONE);
  }

  Life(long seed, Pairs pairs, JobsBug bug) {
    this.seed = seed;
    this.run = new Run(seed, pairs, bug);
    this.cluster = run.cluster;
    this.random = run.random;
    this.callers = new Callers(run);
    this.inspection = new Inspection(run, callers);
    this.operator = new Operator(run, callers, inspection);
    this.deployer = new Deployer(run, callers, inspection, operator);
    this.mirror = new Mirror(run);
    this.recovery = new Recovery(run, callers, inspection, operator, deployer, mirror);
    this.isStormy = run.oneIn(3);
    cluster.background = this::tick;
  }

  /// In a stormy life, nodes also crash and lose the leadership in the middle of a step.
  private void tick() {
    callers.tick();
    mirror.tick();
    if (isStormy && !recovery.isRunning && run.oneIn(250)) {
      int id = victim();
      run.note("  the storm hits node " + id);
      if (run.oneIn(2)) {
        run.pairs.reach(Feature.CRASH);
        cluster.crash(id, random.nextInt(200));
      } else {
        int to = run.any(LifeCluster.IDS);
        var unused =
            cluster
                .member(id)
                .map(member -> cluster.begin(member, it -> it.node().transferLeadership(to)));
      }
    }
  }

  /// Returns what has happened, which depends only on the seed.
  ///
  /// @throws Violation with the seed and the steps, if a property does not hold
  List<String> live() {
    return live(step -> true);
  }

  /// Lives only through releases, rollbacks and passing days. Among all the other steps, a daily
  /// job is rarely absent for a date and then returns.
  List<String> liveThroughReleases() {
    return live(step -> Set.of("release", "rollback", "days").contains(step.name));
  }

  private List<String> live(Predicate<Step> isAllowed) {
    try {
      deployer.launch();
      if (run.oneIn(2)) {
        take(new Step("backup", 0, this::backUp));
      }
      List<Step> steps = drawMix().stream().filter(isAllowed).toList();
      for (int i = 0; i < STEPS; i++) {
        take(run.any(steps));
      }
      take(new Step("recovery", 0, recovery::recover));
      run.model.lines().forEach(line -> run.history.add(line.toString()));
      return run.history;
    } catch (AssertionError | LinkageError | RuntimeException failure) {
      throw new Violation(
          "seed %d: %s\n%s".formatted(seed, failure.getMessage(), String.join("\n", run.history)),
          failure);
    } finally {
      run.pairs.endLife();
    }
  }

  /// Each seed leaves some kinds of steps out and favors others, so that those meet more often.
  private List<Step> drawMix() {
    List<Step> mix = new ArrayList<>();
    for (Step step :
        Stream.of(releases(), interventions(), faults()).flatMap(List::stream).toList()) {
      int factor = step.weight > 3 ? 1 + random.nextInt(2) : random.nextInt(4);
      mix.addAll(Collections.nCopies(step.weight * factor, step));
    }
    return mix;
  }

  private List<Step> releases() {
    return List.of(
        new Step("release", 7, deployer::release),
        new Step("next node", 4, deployer::proceed),
        new Step("rollback", 3, deployer::rollBack),
        new Step("undeclared change", 2, deployer::forgetDeclaration));
  }

  private List<Step> interventions() {
    return List.of(
        new Step("pause", 2, operator::pause),
        new Step("resume", 2, operator::resume),
        new Step("backup", 1, this::backUp),
        new Step("restore", 3, () -> withBackup(this::restore)),
        new Step("repair", 1, () -> withBackup(it -> operator.repair(it.rows))),
        new Step("edit", 2, operator::editAnything),
        new Step("drop", 1, operator::drop),
        new Step("drop-index", 1, operator::dropIndex),
        new Step("erase", 1, operator::erase),
        new Step("transfer", 1, operator::transfer),
        new Step("decision", 2, this::decideAnything),
        new Step("reading", 1, inspection::readWithTools));
  }

  private List<Step> faults() {
    return List.of(
        new Step("days", 4, () -> cluster.passDays(1 + random.nextInt(2))),
        new Step("an hour", 1, this::passHour),
        new Step("absence", 1, this::stayDown),
        new Step("clocks", 2, this::setClocks),
        new Step("quota", 1, this::toggleQuota),
        new Step("flood", 1, callers::flood),
        new Step("outage", 2, this::toggleOutage),
        new Step("bad event", 1, () -> publish(run.outside.badEvents)),
        new Step("fatal event", 1, () -> publish(run.outside.fatalEvents)),
        new Step("fatal timer", 1, this::setFatalTimer),
        new Step("crash", 2, this::crash),
        new Step("partition", 1, () -> cluster.isolate(victim())),
        new Step("stall", 1, () -> cluster.machine(victim()).pause(random.nextLong(1_000_000_000))),
        new Step("reconnect", 2, cluster::reconnect),
        new Step("recovery", 1, recovery::recover));
  }

  private void take(Step step) {
    run.note(step.name);
    for (int calls = random.nextInt(4); calls > 0; calls--) {
      callers.callAnything();
    }
    cluster.run(5L * random.nextInt(3));
    step.action.run();
    cluster.run(random.nextInt(run.oneIn(3) ? 1200 : 100));
    inspection.inspect();
    reachLastingFeatures();
    run.pairs.endStep();
  }

  /// Declarations and faults take part for as long as they are in force.
  private void reachLastingFeatures() {
    Pairs pairs = run.pairs;
    pairs.reachIf(deployer.isRollingOut(), Feature.ROLLING_RELEASE);
    pairs.reachIf(cluster.isPartitioned(), Feature.PARTITION);
    pairs.reachIf(cluster.hasSmallQuota(), Feature.FULL_QUOTA);
    pairs.reachIf(
        cluster.wrongClocks() > 0,
        cluster.wrongClocks() > 1 ? Feature.WRONG_CLOCKS : Feature.ONE_WRONG_CLOCK);
    cluster
        .leader()
        .ifPresent(leader -> Application.declarationsOf(leader.release()).forEach(pairs::reach));
  }

  private int victim() {
    int any = run.any(LifeCluster.IDS);
    return random.nextBoolean() ? any : cluster.leader().map(LifeCluster.Member::id).orElse(any);
  }

  private void crash() {
    run.pairs.reach(Feature.CRASH);
    for (int id : run.oneIn(4) ? LifeCluster.IDS : List.of(victim())) {
      cluster.crash(id, random.nextInt(1500));
    }
  }

  private void passHour() {
    callers.awaitAll();
    callers.forgetShortKeys();
    cluster.skip(Duration.ofHours(1));
  }

  /// The whole cluster is down for days or weeks.
  private void stayDown() {
    run.pairs.reach(Feature.ABSENCE);
    LifeCluster.IDS.forEach(id -> cluster.crash(id, 0));
    cluster.passDays(3 + random.nextInt(12));
  }

  private void setClocks() {
    boolean wereWrong = cluster.wrongClocks() > 0;
    recovery.correctClocks();
    if (!wereWrong) {
      long error = run.any(List.of(-20L, -1L, 2L, 20L, 20L)) * LifeCluster.DAY;
      List<Integer> wrong = run.oneIn(3) ? List.of(victim()) : LifeCluster.IDS;
      run.note("  the clocks of %s are %d days ahead".formatted(wrong, error / LifeCluster.DAY));
      wrong.forEach(id -> cluster.setClockError(id, error));
      cluster.run(1500);
    }
  }

  private void toggleQuota() {
    if (cluster.hasSmallQuota()) {
      cluster.raiseQuota();
    } else {
      cluster.fillQuota();
      callers.flood();
    }
  }

  private void toggleOutage() {
    Outside.Target target = run.outside.target(run.any(Part.of(Part.Kind.CONSUMER)));
    target.isDown = !target.isDown;
    if (target.isDown && run.oneIn(2)) {
      callers.flood();
    }
  }

  /// Publishes an event that one of the consumers cannot process.
  private void publish(Map<Long, Part> hopeless) {
    cluster
        .awaitLeader()
        .ifPresent(
            leader ->
                run.withAny(
                    leader.release().all(Part.Kind.CONSUMER),
                    consumer -> {
                      long order = run.model.nextOrder();
                      run.note("  order " + order + " for " + consumer);
                      hopeless.put(order, consumer);
                      callers.submit(leader, new Types.Settle(order));
                      awaitDeaths(order);
                    }));
  }

  private void setFatalTimer() {
    cluster
        .awaitLeader()
        .ifPresent(
            leader -> {
              long order = run.model.nextOrder();
              run.outside.fatalTimers.add(order);
              callers.submit(leader, new Types.Arrange(order, random.nextInt(100)));
              awaitDeaths(order);
            });
  }

  /// Lets a crash loop run for as long as it is fast.
  private void awaitDeaths(long order) {
    for (int deaths = 0; ; deaths = run.outside.deathsFrom(order)) {
      int before = deaths;
      if (!cluster.await(() -> run.outside.deathsFrom(order) > before, deaths == 0 ? 300 : 1500)) {
        return;
      }
    }
  }

  /// An operator intervenes without much thought.
  private void decideAnything() {
    run.withAny(inspection.failedTimers(), timer -> operator.decide(timer, random.nextBoolean()));
    run.withAny(
        inspection.failedEvents().orElse(List.of()),
        event -> operator.decide(event, random.nextBoolean()));
    cluster
        .leader()
        .ifPresent(
            leader ->
                run.withAny(
                    leader.inspector().describe().getConsumersList(),
                    consumer -> {
                      if (leader.release().has(Inspection.consumerNamed(consumer.getName()))) {
                        operator.skip(leader, consumer);
                      } else {
                        operator.removeConsumer(consumer.getName());
                      }
                    }));
  }

  private void backUp() {
    if (!deployer.isRollingOut() && inspection.inspect()) {
      Model.Saved model = run.model.save();
      Supplier<Outside.Saved> outside = run.outside.save();
      Map<Long, Customer> rows = new TreeMap<>(run.model.customers);
      cluster
          .backUp()
          .ifPresent(
              file -> {
                backups.add(
                    new Backup(
                        file, deployer.current(), deployer.proven(), model, outside.get(), rows));
                run.pairs.reach(Feature.BACKUP);
                run.note("  backup " + backups.size());
              });
    }
  }

  private void withBackup(Consumer<Backup> action) {
    if (backups.isEmpty()) {
      backUp();
    } else {
      action.accept(run.any(backups));
    }
  }

  private void restore(Backup backup) {
    boolean pauses = !run.oneIn(3);
    run.note("  backup " + (backups.indexOf(backup) + 1) + (pauses ? ", paused" : ""));
    run.pairs.reach(Feature.RESTORE);
    cluster.restore(backup.file, pauses);
    mirror.reconnect();
    run.model.restore(backup.model);
    run.outside.restore(backup.outside);
    run.outside.isRestoredPaused = pauses;

    Part.of(Part.Kind.SERVICE).forEach(callers::forgetNotes);
    deployer.restored(backup.history, backup.release);
  }
}
