package dengine.testkit.simulation;

import com.google.protobuf.ByteString;
import dengine.api.Bytes;
import dengine.api.expiry.Expiry;
import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.engine.spi.StateMachine;
import dengine.kv.VersionHistory;
import dengine.kv.command.Action;
import dengine.kv.command.CommandEncoder;
import dengine.kv.command.LogCommand;
import dengine.kv.history.History;
import dengine.kv.history.MemoryChangeLog;
import dengine.kv.watch.WatchLimits;
import dengine.proto.etcd.Event;
import dengine.proto.etcd.WatchCreateRequest;
import dengine.proto.etcd.WatchRequest;
import dengine.proto.etcd.WatchResponse;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.RunParameters;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// Creates etcd watches at random revisions, also during snapshot installs and a repair. Each must
/// get a response and exactly its events, and may end as compacted only if the log justifies that.
final class WatchWorkload implements SystemUnderTest.Workload, WatchedNode.Listener {

  enum Bug {
    NONE,
    HISTORY_RESTARTS_DURING_AN_INSTALL,
    RESPONSES_ARE_LOST_DURING_AN_INSTALL
  }

  /// Each key is written half as often as the one before it.
  private static final int KEYS = 6;

  /// The number that stands for the range of all keys.
  private static final int ALL = KEYS;

  private static final int MAX_WATCHES = 12;

  private final SimulatedCluster cluster;
  private final RandomGenerator random;
  private final Bug bug;
  private final VersionHistory.Bounds bounds;
  private final List<Watch> watches = new ArrayList<>();

  /// The revisions of the writes to each key, and to [#ALL].
  private final List<TreeSet<Long>> writes =
      Stream.generate(TreeSet<Long>::new).limit(KEYS + 1).toList();

  /// The first revision with a durable history.
  private long start = Long.MAX_VALUE;

  private long compactedThrough;
  private long successes;
  private boolean isRunning = true;

  WatchWorkload(SimulatedCluster cluster, Bug bug) {
    this.cluster = cluster;
    this.random = cluster.random();
    this.bug = bug;
    this.bounds =
        new VersionHistory.Bounds(4 << random.nextInt(7), 1 << 20, 500L << random.nextInt(6));
  }

  @Override
  public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
    var initial = parts.machine().initial();
    List<MemberAddress> members =
        initial.members().stream()
            .map(id -> new MemberAddress(id, cluster.machine(id).address(), !initial.isVoter(id)))
            .toList();
    RunParameters parameters = cluster.parameters();
    EngineConfig config =
        EngineConfig.of(parts.id(), members, parts.directory())
            .withClusterId(SimulatedMachine.CLUSTER)
            .withRaft(parameters.raft())
            .withSnapshots(parameters.snapshots())
            .withPersistence(parameters.persistence())
            .withDeadline(parameters.deadline())
            .withWatch(WatchLimits.DEFAULT.withHistory(4, 1 << 20))
            .withHistory(bounds);
    return new WatchedNode(config, parts, random, this);
  }

  @Override
  public void applying(StateMachine.Batch batch) {
    start = Math.min(start, batch.index(0));
    for (int i = 0; i < batch.size(); i++) {
      byte[] command = batch.isCommand(i) ? batch.command(i) : new byte[0];
      if (LogCommand.parse(command).action() instanceof Action.Compact compaction
          && compaction.automatic()) {
        compactedThrough = Math.max(compactedThrough, compaction.revision());
      }
      for (int key = 0; key < KEYS; key++) {
        if (Arrays.equals(command, put(key))) {
          writes.get(key).add(batch.index(i));
          writes.get(ALL).add(batch.index(i));
        }
      }
    }
  }

  @Override
  public void installing(WatchedNode node) {
    if (bug == Bug.HISTORY_RESTARTS_DURING_AN_INSTALL) {
      node.store.history().replace(new History(new MemoryChangeLog()), node.position(), 0);
    }
    for (int i = 0; i < 4 && start <= node.position(); i++) {
      Watch watch = new Watch(node, randomRevision(node));
      watch.losesResponses = bug == Bug.RESPONSES_ARE_LOST_DURING_AN_INSTALL;
      watch.create();
      cluster.coverage().hit("watch created during an install");
    }
  }

  private long randomRevision(WatchedNode node) {
    long around = random.nextBoolean() ? compactedThrough : node.position();
    return Math.max(start, around + 2 - random.nextInt(1 << random.nextInt(6)));
  }

  private static byte[] put(int key) {
    return CommandEncoder.PLAIN.put(Bytes.of("k" + key), Bytes.EMPTY, Expiry.NEVER);
  }

  @Override
  public void begin() {
    if (!isRunning) {
      return;
    }
    write();
    if (random.nextInt(4) == 0
        && start != Long.MAX_VALUE
        && cluster.anyone(random).running() instanceof WatchedNode node) {
      node.run(() -> new Watch(node, randomRevision(node)).create());
    }
    if (random.nextInt(8) == 0 && cluster.anyone(random).running() instanceof WatchedNode node) {
      node.run(() -> checkDelivery(node));
    }
    if (open().count() > MAX_WATCHES) {
      // Like the Go client, a watch waits for its first response without a deadline.
      open().filter(watch -> watch.isCreated).findFirst().ifPresent(Watch::close);
    }
    long delay = 1 + random.nextLong(cluster.parameters().electionTimeout() / 4);
    cluster.scheduler().in(delay, this::begin);
  }

  /// An idle dispatcher must have responded to every request, and delivered all that was applied.
  private void checkDelivery(WatchedNode node) {
    if (node.node().condition().isEnding()) {
      return;
    }
    node.dispatch();
    for (Watch watch : open().filter(one -> one.node.equals(node)).toList()) {
      watch.check(watch.isCreated || watch.waitsForLeader, "got no response");
      watch.check(!watch.isCreated || watch.missing().floor(node.position()) == null, "is silent");
    }
  }

  private void write() {
    byte[] command = put(Math.min(KEYS - 1, Integer.numberOfTrailingZeros(random.nextInt())));
    if (cluster.someLeader(random).running() instanceof WatchedNode leader) {
      leader.run(
          () ->
              leader
                  .node()
                  .propose(
                      command,
                      cluster.parameters().deadline(),
                      (unused, failure) -> successes += failure == null ? 1 : 0));
    }
  }

  private Stream<Watch> open() {
    watches.removeIf(watch -> !watch.node.process.isAlive());
    return watches.stream();
  }

  @Override
  public void end() {
    isRunning = false;
  }

  @Override
  public boolean isServed() {
    long before = successes;
    write();
    pause();
    return successes > before;
  }

  private void pause() {
    long timeout = cluster.parameters().electionTimeout();
    cluster.scheduler().runUntil(cluster.scheduler().now() + timeout);
  }

  @Override
  public void judge() {
    await("the history is not durable", () -> isServed() && start != Long.MAX_VALUE);
    for (SimulatedMachine machine : cluster.machines().values()) {
      if (machine.running() instanceof WatchedNode node) {
        node.run(() -> new Watch(node, randomRevision(node)).create());
      }
    }
    await("a watch got no response", () -> open().allMatch(watch -> watch.isCreated));
    await("a watch is silent", () -> open().allMatch(watch -> watch.missing().isEmpty()));
    open()
        .map(watch -> watch.node)
        .filter(node -> !node.process.machine().leads())
        .findFirst()
        .ifPresent(this::repair);
  }

  /// The node is isolated, so that the repair lasts until its watches have left.
  private void repair(WatchedNode node) {
    int id = node.node().id();
    cluster.network().isolate(id, cluster.ids());
    node.corrupt();
    await(
        "a watch is silent during a repair",
        () -> open().noneMatch(watch -> watch.node.equals(node)));
    cluster.coverage().hit("watch left a repair");
    cluster.network().heal();
    await("the repair does not finish", () -> node.node().hasRegainedState());
    node.run(() -> new Watch(node, Math.max(start, compactedThrough + 1)).create());
    await(
        "a watch is silent after a repair",
        () -> open().allMatch(watch -> watch.isCreated && watch.missing().isEmpty()));
  }

  private void await(String problem, BooleanSupplier condition) {
    long end = cluster.scheduler().now() + 30_000 * RunParameters.MILLI;
    while (!condition.getAsBoolean()) {
      if (cluster.scheduler().now() > end) {
        throw new Violation(problem + ": " + watches);
      }
      pause();
    }
  }

  @Override
  public long successes() {
    return successes;
  }

  @Override
  public long unknown() {
    return 0;
  }

  @Override
  public boolean isDecided() {
    return true;
  }

  private final class Watch extends SimulatedWatchCall {
    private final WatchedNode node;
    private final int key = random.nextInt(3) == 0 ? ALL : random.nextInt(KEYS);
    private StreamObserver<WatchRequest> requests;
    private long next;
    private boolean isCreated;
    private boolean losesResponses;

    /// A restarted node holds requests back until it has caught up.
    private boolean waitsForLeader;

    Watch(WatchedNode node, long from) {
      this.node = node;
      this.next = from;
    }

    void create() {
      watches.add(this);
      waitsForLeader = !node.node().hasRegainedState() || !node.store.history().isOn();
      var request =
          WatchCreateRequest.newBuilder()
              .setStartRevision(next)
              .setKey(ByteString.copyFromUtf8(key == ALL ? "k" : "k" + key))
              .setRangeEnd(ByteString.copyFromUtf8(key == ALL ? "l" : ""));
      requests = node.watches.watch(this);
      requests.onNext(WatchRequest.newBuilder().setCreateRequest(request).build());
    }

    void close() {
      watches.remove(this);
      node.run(() -> requests.onError(Status.CANCELLED.asException()));
    }

    NavigableSet<Long> missing() {
      return writes.get(key).tailSet(next, true);
    }

    @Override
    public void onNext(WatchResponse response) {
      if (losesResponses) {
        return;
      }
      isCreated |= response.getCreated();
      for (Event event : response.getEventsList()) {
        Long revision = event.getKv().getModRevision();
        check(revision.equals(writes.get(key).ceiling(next)), "got revision " + revision);
        next = revision + 1;
      }
      if (response.getCanceled()) {
        check(mayHaveLostEvents(), "wrongly ended as compacted");
        cluster.coverage().hit("watch compacted");
        watches.remove(this);
      }
    }

    /// Only the record of a single key can prove that compacted revisions had no event.
    private boolean mayHaveLostEvents() {
      Long lastCompacted = key == ALL ? null : writes.get(key).floor(compactedThrough);
      return next <= compactedThrough && (lastCompacted == null || lastCompacted >= next);
    }

    @Override
    public void onError(Throwable failure) {
      check(Status.fromThrowable(failure).getCode() == Status.Code.UNAVAILABLE, "got " + failure);
      watches.remove(this);
    }

    @Override
    public void onCompleted() {
      check(false, "ended without a reason");
    }

    private void check(boolean condition, String problem) {
      cluster.checker().check(condition, node.process.machine(), this + " " + problem);
    }

    @Override
    public String toString() {
      return "the watch of key " + key + " at revision " + next + " on node " + node.node().id();
    }
  }
}
