package dengine.tables;

import dengine.api.ClosedException;
import dengine.engine.Completion;
import dengine.engine.Node;
import dengine.engine.application.ServiceRelease;
import dengine.engine.spi.Capacity;
import dengine.kv.KeyValueStore;
import dengine.kv.command.StoreVersion;
import dengine.kv.rows.RowBatch;
import dengine.kv.rows.RowView;
import dengine.tables.release.ServiceFeatures;
import dengine.tables.runner.RunnerHost;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/// The [RunnerHost] of a real node.
record NodeRunnerHost(Node node, KeyValueStore store, TimeShift shift) implements RunnerHost {

  /// A batch that takes longer counts as lost. That is safe, but its commands then run again.
  private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(30);

  /// Whether the cluster has reached the floor, from which on every member can read all rows that
  /// a runner writes. Below it, no runner takes over and no command is sent.
  static boolean supportsTables(Node node) {
    return storeVersion(node) >= StoreVersion.FLOOR;
  }

  private static int storeVersion(Node node) {
    return node.committedMembership().membership().version().stateMachine();
  }

  @Override
  public boolean permitsNewRows() {
    return storeVersion(node) >= StoreVersion.ROWS_OF_0_9;
  }

  @Override
  public long leadingTerm() {
    long term = node.role().term();
    boolean serves = node.isLeading() && node.services().mayServe(term);
    // A shift counts as a new term. The runner then drops what it has computed with the old time,
    // and takes over again, so that no handler sees only one of its two clocks moved.
    return serves && node.hasRegainedState() && supportsTables(node) ? term + shift.millis() : 0;
  }

  @Override
  public void propose(byte[] command, Completion completion) {
    long ahead = shift.millis();
    node.propose(command, PROPOSAL_TIMEOUT, ahead == 0 ? completion : shifted(completion, ahead));
  }

  private static Completion shifted(Completion completion, long ahead) {
    return (result, failure) ->
        completion.ended(
            result instanceof RowBatch.Result(boolean applied, long revision, long time)
                ? new RowBatch.Result(applied, revision, time + ahead)
                : result,
            failure);
  }

  @Override
  public RowView rows() {
    try {
      return store.rows();
    } catch (IllegalStateException failure) {
      // A node closes its store before its services, which may still be running calls.
      throw node.condition().isEnding() ? new ClosedException("the engine") : failure;
    }
  }

  @Override
  public long incarnation() {
    return node.incarnation();
  }

  @Override
  public long appliedIndex() {
    return node.appliedIndex();
  }

  @Override
  public long doubtedIndex() {
    return node.services().doubtedIndex();
  }

  @Override
  public Capacity capacity() {
    return node.capacity();
  }

  @Override
  public long freeBytes() {
    return node.services().freeBytes();
  }

  @Override
  public long reserveBase(long quotaBytes) {
    return store.reserveBase(quotaBytes);
  }

  @Override
  public OptionalLong timeOfDay(long recorded) {
    long ahead = shift.millis();
    OptionalLong time = node.services().timeOfDay(Math.max(0, recorded - ahead));
    return time.isEmpty() ? time : OptionalLong.of(time.getAsLong() + ahead);
  }

  @Override
  public void handlerFailed(String what, Throwable cause) {
    if (what.startsWith("timer-failed")) {
      shift.timerFailed(what, cause);
    }
  }

  @Override
  public void stop(Throwable cause) {
    node.services().stopNode(cause);
  }

  @Override
  public Optional<String> obstacleToDrop(String service, String table) {
    return firstMember(
        release -> ServiceFeatures.mayUse(release, service, table),
        "still has it; first deploy a release without it on all members");
  }

  @Override
  public Optional<String> obstacleToMigration(String service, String jobId) {
    int detail = ServiceFeatures.ofMigration(service, jobId);
    return firstMember(
        release -> release.has(service) && !release.hasDetail(detail),
        "lacks it; finish the deployment");
  }

  /// Names a member whose release is not known, or is an obstacle.
  private Optional<String> firstMember(Predicate<ServiceRelease> isObstacle, String problem) {
    Map<Integer, ServiceRelease> releases = node.services().memberReleases();
    for (int member : node.committedMembership().membership().members()) {
      ServiceRelease release = releases.get(member);
      if (release == null) {
        return Optional.of(
            "the release of node %d is not known; start that node, or remove the member"
                .formatted(member));
      }
      if (isObstacle.test(release)) {
        return Optional.of("the release of node %d %s".formatted(member, problem));
      }
    }
    return Optional.empty();
  }
}
