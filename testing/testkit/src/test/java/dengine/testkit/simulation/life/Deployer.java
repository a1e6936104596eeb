package dengine.testkit.simulation.life;

import dengine.testkit.simulation.Violation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Draws releases, and rolls them out and back as an operator would. It checks each verdict against
/// the [Model], and against a [Rehearsal].
final class Deployer {
  /// A node that gives the same reason for this long does not become ready by itself.
  private static final long PATIENCE_MILLIS = 2500;

  private final Run run;
  private final LifeCluster cluster;
  private final Model model;
  private final Callers callers;
  private final Inspection inspection;
  private final Operator operator;

  /// The releases that have run on all nodes of this cluster, or of the one that it restores.
  private List<Release> proven = new ArrayList<>();

  /// Why each node has refused the release that it was last given.
  private final Map<Integer, String> refusals = new HashMap<>();

  private Release newest;
  private Release current;

  /// The same as `current`, except during a rollout.
  private Release target;

  private int lastNumber;
  private int refusalsInStep;

  Deployer(Run run, Callers callers, Inspection inspection, Operator operator) {
    this.run = run;
    this.cluster = run.cluster;
    this.model = run.model;
    this.callers = callers;
    this.inspection = inspection;
    this.operator = operator;
    this.newest = Release.first(run.random);
    this.current = newest;
    this.target = newest;
    cluster.refusals = this::refused;
  }

  void launch() {
    run.note("launching " + current);
    LifeCluster.IDS.forEach(id -> cluster.assign(id, current));
    requireReady();
    proven.add(current);
  }

  Release current() {
    return current;
  }

  boolean isRollingOut() {
    return !target.equals(current);
  }

  List<Release> proven() {
    return List.copyOf(proven);
  }

  /// The supervisor falls back on the other release of the rollout.
  private void refused(int id, Release release, String why) {
    refusals.put(id, why);
    run.pairs.reach(Feature.REFUSED_RELEASE);
    run.check(
        isRollingOut() && ++refusalsInStep < 30, () -> "no release starts any longer: " + why);
    cluster.assign(id, release.equals(target) ? current : target);
  }

  /// Deploys a new release, or the newest one again after a rollback.
  void release() {
    finish();
    if (current.equals(newest) || run.oneIn(2)) {
      newest = newest.next(++lastNumber, run.random);
    }
    deploy(newest);
  }

  void rollBack() {
    if (isRollingOut()) {
      abort();
      return;
    }
    List<Release> earlier = proven.stream().filter(it -> it.number() < current.number()).toList();
    if (!earlier.isEmpty()) {
      run.pairs.reach(Feature.ROLLBACK);
      deploy(run.oneIn(3) ? run.any(earlier) : earlier.getLast());
    }
  }

  private void deploy(Release release) {
    Optional<String> objection = begin(release, run.oneIn(3));
    objection.ifPresent(
        why ->
            run.require(
                mayBeRefused(release), () -> release + " is refused for no reason: " + why));
    if (objection.isEmpty()) {
      if (run.oneIn(3) || isOnAllNodes(release)) {
        finish();
      }
    } else if (refusals.isEmpty() && run.oneIn(2)) {
      finish();
    } else {
      abort();
    }
  }

  private boolean mayBeRefused(Release release) {
    boolean isRollback = proven.stream().anyMatch(it -> it.number() > release.number());
    return inspection.rulesOut(release)
        || (release.shape().has(Shape.CONVERTED) && model.hasLegacyRows())
        || (release.has(Part.BY_EMAIL) && model.hasDuplicates())
        || (isRollback && !release.shape().has(Shape.REMOVED) && model.mayHaveDroppedDrafts());
  }

  /// Deploys a release whose author has left out a declaration, and takes it back.
  void forgetDeclaration() {
    finish();
    inspection.inspect();
    if (!current.equals(newest) || proven.stream().anyMatch(it -> it.number() > current.number())) {
      return;
    }
    run.withAny(
        Omissions.after(current, ++lastNumber, run, cluster.awaitLeader().orElseThrow()),
        this::tryOut);
  }

  private void tryOut(Release release) {
    run.pairs.reach(Feature.UNDECLARED_CHANGE);
    Release.Omission omission = release.omission();
    boolean dependsOnMessages =
        omission == Release.Omission.TIMER || omission == Release.Omission.EVENT;
    Optional<String> objection = begin(release, !dependsOnMessages && run.oneIn(3));
    switch (omission) {
      case TABLE, COMPONENT, CONVERSION, JOB_RENAME, SERVICE_REMOVAL ->
          run.require(objection.isPresent(), () -> "the cluster accepts " + release);
      case REMOVAL, CONSUMER_RENAME -> {
        run.require(
            objection.isEmpty() || model.hasDuplicates(),
            () -> release + " is refused: " + objection.orElseThrow());
        LifeCluster.IDS.forEach(id -> moveTo(id, release));
        cluster.run(1500);
        inspection.inspect();
        run.require(
            omission == Release.Omission.REMOVAL
                || cluster.await(this::reportsHeldConsumer, 300_000),
            () -> "the status does not ask for the declaration that " + release + " lacks");
      }
      case REWRITE -> {
        cluster.run(1500);
        inspection.inspect();
      }
      default -> {}
    }
    abort();
  }

  /// A leader reports that only after it has run for a few seconds, which takes long in a storm. A
  /// consumer that is paused anyway need not be reported.
  private boolean reportsHeldConsumer() {
    return cluster
        .leader()
        .filter(
            it ->
                it.tables().monitor().summary().isPaused()
                    || String.join(" ", it.inspector().problems()).contains("renamedConsumer"))
        .isPresent();
  }

  /// Starts a release on one follower or on all nodes, and returns why it does not become ready.
  private Optional<String> begin(Release release, boolean isAtOnce) {
    run.note((isAtOnce ? "deploying at once " : "deploying ") + release);
    run.pairs.reach(isAtOnce ? Feature.RELEASE_AT_ONCE : Feature.ROLLING_RELEASE);
    boolean wasQuiet = callers.isQuiet;
    callers.isQuiet = true;
    cluster.reconnect();
    callers.awaitAll();
    requireReady();
    inspection.inspect();
    LifeCluster.Member leader = cluster.awaitLeader().orElseThrow();
    Rehearsal before = new Rehearsal(leader);
    int lines = model.size();
    target = release;
    refusals.clear();
    refusalsInStep = 0;
    int canary = leader.id() % LifeCluster.IDS.size() + 1;
    if (isAtOnce) {
      LifeCluster.IDS.forEach(id -> cluster.assign(id, release));
      LifeCluster.IDS.forEach(id -> cluster.crash(id, run.random.nextInt(200)));
    } else {
      cluster.restart(canary, release);
    }
    Optional<String> objection = verdict(canary, release);
    if (objection.isPresent() && refusals.isEmpty() && mayPassOnceItLeads(release, before)) {
      LifeCluster.IDS.forEach(id -> moveTo(id, release));
      objection = verdict(canary, release);
    }
    run.note("  " + objection.orElse("ready"));
    compareWithTester(release, objection, before);
    inspection.inspect();
    run.require(
        refusals.isEmpty()
            || model.lines().stream().skip(lines).noneMatch(it -> it.release() == release.number()),
        () -> release + " is refused, but its handlers have run");
    run.require(
        refusals.isEmpty()
            || cluster.awaitLeader().map(Rehearsal::new).orElse(before).hasSchemaOf(before),
        () -> release + " is refused, but has changed the stored schema");
    callers.isQuiet = wasQuiet;
    return objection;
  }

  /// A tester always lets the release lead. Only then can its job remove duplicates, and only then
  /// does it keep an index that an aborted rollout has left with substitutes that now conflict.
  private boolean mayPassOnceItLeads(Release release, Rehearsal before) {
    return (release.has(Part.TIDY) && !model.jobs.hasRun(Part.TIDY))
        || (model.hasDuplicates() && before.hasSubstitutes());
  }

  private void compareWithTester(Release release, Optional<String> objection, Rehearsal before) {
    if (release.omission() == Release.Omission.SERVICE_REMOVAL) {
      return; // a tester runs one service
    }
    Optional<String> rehearsed = before.disagreement(release, objection);
    // The last timer or event of a kind may have gone while the node was starting.
    boolean hasRaced =
        rehearsed.filter(it -> it.contains("still needed")).isPresent()
            && new Rehearsal(cluster.awaitLeader().orElseThrow())
                .disagreement(release, objection)
                .isEmpty();
    run.require(
        rehearsed.isEmpty() || hasRaced,
        () ->
            "for %s, the cluster says \"%s\", but ServiceTester says \"%s\""
                .formatted(release, objection.orElse("ready"), rehearsed.orElseThrow()));
  }

  /// Waits until a node is ready with a release, and otherwise returns why it is not.
  private Optional<String> verdict(int id, Release release) {
    String last = "";
    long since = cluster.millis();
    for (long end = since + 60_000; cluster.millis() < end; cluster.run(20)) {
      if (refusals.containsKey(id)) {
        return Optional.of(refusals.get(id));
      }
      Optional<LifeCluster.Member> member =
          cluster.member(id).filter(it -> it.release().equals(release));
      boolean isJudged =
          member
              .filter(it -> it.node().hasCaughtUp() && it.tables().definition().check().hasPassed())
              .isPresent();
      String obstacle =
          isJudged && cluster.leader().isPresent()
              ? member.orElseThrow().obstacle().orElse("")
              : "starting " + cluster.millis();
      if (!obstacle.equals(last)) {
        last = obstacle;
        since = cluster.millis();
      } else if (obstacle.isEmpty() && cluster.millis() - since >= 100) {
        return Optional.empty();
      } else if (cluster.millis() - since >= PATIENCE_MILLIS) {
        if (!cluster.hasSmallQuota()) {
          return Optional.of(obstacle);
        }
        run.note("  raising the quota, because " + obstacle);
        cluster.raiseQuota();
        since = cluster.millis();
      }
    }
    throw new Violation("node %d gives no verdict on %s: %s".formatted(id, release, last));
  }

  private boolean isOnAllNodes(Release release) {
    return LifeCluster.IDS.stream().allMatch(id -> cluster.releaseOf(id).equals(release));
  }

  private void moveTo(int id, Release release) {
    if (!cluster.releaseOf(id).equals(release)) {
      refusals.remove(id);
      cluster.restart(id, release);
      var unused = verdict(id, release);
    }
  }

  /// Upgrades one more node, whatever else is going on.
  void proceed() {
    List<Integer> behind =
        LifeCluster.IDS.stream().filter(id -> !cluster.releaseOf(id).equals(target)).toList();
    if (behind.size() > 1) {
      cluster.restart(run.any(behind), target);
    } else {
      finish();
    }
  }

  /// Brings all nodes to the target, and corrects the rows that keep it from becoming ready.
  void finish() {
    if (!isRollingOut()) {
      return;
    }
    run.note("finishing the rollout of release " + target.number());
    cluster.reconnect();
    LifeCluster.IDS.forEach(id -> moveTo(id, target));
    if (inspection.rulesOut(target) && !inspection.rulesOut(current)) {
      abort();
      return;
    }
    requireReady();
    current = target;
    proven.remove(current);
    proven.add(current);
    proven.sort(Comparator.comparingInt(Release::number));
  }

  /// Returns to the previous release, unless a conversion or a migration has ruled that out.
  private void abort() {
    run.note("returning to release " + current.number());
    run.pairs.reach(Feature.ROLLBACK);
    cluster.reconnect();
    LifeCluster.IDS.forEach(id -> moveTo(id, current));
    if (inspection.rulesOut(current)) {
      finish();
    } else {
      target = current;
      requireReady();
    }
  }

  /// All nodes run the target. They must become ready, at the latest once the rows are corrected.
  private void requireReady() {
    boolean wasQuiet = callers.isQuiet;
    for (int attempt = 1; ; attempt++) {
      refusals.clear();
      Optional<String> obstacle =
          LifeCluster.IDS.stream().flatMap(id -> verdict(id, target).stream()).findFirst();
      if (obstacle.isEmpty()) {
        break;
      }
      run.note("  " + obstacle.get());
      run.require(
          attempt < 4 && refusals.isEmpty(),
          () -> target + " does not become ready: " + obstacle.get());
      callers.isQuiet = true;
      operator.correctRows();
    }
    callers.isQuiet = wasQuiet;
  }

  /// Starts a restored cluster, which has the given history of releases, with the newest one.
  void restored(List<Release> history, Release ofBackup) {
    proven = new ArrayList<>(history);
    current = ofBackup;
    target = run.oneIn(3) ? ofBackup : newest;
    run.note("starting the restored cluster with " + target);
    refusals.clear();
    refusalsInStep = 0;
    LifeCluster.IDS.forEach(id -> cluster.assign(id, target));
    if (isRollingOut()) {
      var unused = verdict(1, target);
      finish();
    } else {
      requireReady();
    }
  }
}
