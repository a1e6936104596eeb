package dengine.testkit.simulation;

import dengine.api.Bytes;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.embedded.Join;
import dengine.embedded.MemberAddress;
import dengine.engine.Node;
import dengine.engine.Persistence;
import dengine.engine.identity.Gatekeeper;
import dengine.engine.spi.Transport;
import dengine.raft.Membership;
import dengine.raft.MembershipChange;
import dengine.raft.Message;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.EventScheduler;
import dengine.testkit.simulation.scenario.RunParameters;
import dengine.testkit.simulation.scenario.RunPlan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/// One of several simulated deployments with the same node ids and the same cluster id, and a
/// steady writer. It checks that it loses no acknowledged write, and lists no foreign disk.
final class Deployment implements SystemUnderTest.Workload {

  final SimulatedCluster simulated;

  /// Changes how a node checks its peers, from its next start on.
  BiFunction<SimulatedMachine, Gatekeeper, Gatekeeper> bug = (machine, gate) -> gate;

  /// From the next start of a node on.
  Persistence persistence = new Persistence.DiskFirst();

  /// Whether a starting node finds nothing that it has stored about its peers.
  boolean forgetsPeers;

  boolean keepsFallbacks;

  /// The transport of the process that started last on each machine.
  final Map<Integer, Transport> transports = new HashMap<>();

  private final String name;
  private final Set<Integer> mayStop = new HashSet<>();
  private final Map<Integer, Node> latest = new HashMap<>();
  private final List<Bytes> acknowledged = new ArrayList<>();
  private final Set<Long> disks = new HashSet<>(Set.of(0L));
  private long writes;

  record Running(EmbeddedEngine engine) implements SystemUnderTest.RunningNode {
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

  /// No node is running yet.
  Deployment(
      String name,
      RunPlan plan,
      RunParameters parameters,
      EventScheduler scheduler,
      Random random) {
    this.name = name;
    simulated = SimulatedClusters.create(plan, parameters, scheduler, random);
    simulated.checker().ignoreSnapshots();
    for (int id = 1; id <= parameters.nodes(); id++) {
      simulated.machines().put(id, new SimulatedMachine(simulated, this, id));
    }
    begin();
  }

  @Override
  public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
    if (mayStop.contains(parts.id())) {
      parts.process().expectToStop();
    }
    if (forgetsPeers) {
      parts.storage().meta().setPeerRecord(new byte[1]);
    }
    EngineConfig config =
        members(parts)
            .withClusterId(SimulatedMachine.CLUSTER)
            .withPersistence(persistence)
            .withRaft(simulated.parameters().raft())
            .withSnapshots(simulated.parameters().snapshots());
    EmbeddedEngine engine =
        EmbeddedEngine.builder(config)
            .openStorage(parts.storage())
            .transport(withBug(parts))
            .clock(parts.process())
            .execution(parts.process())
            .random(simulated.random())
            .addedByOthers()
            .start();
    disks.add(engine.node().incarnation());
    transports.put(parts.id(), parts.transport());
    latest.put(parts.id(), engine.node());
    return new Running(engine);
  }

  private EngineConfig members(SystemUnderTest.Parts parts) {
    Membership initial = parts.machine().initial();
    if (initial.equals(Membership.NONE)) {
      Join join = Join.through(machine(1).address());
      return EngineConfig.joining(parts.id(), parts.machine().address(), join, parts.directory());
    }
    List<MemberAddress> members =
        initial.members().stream()
            .map(id -> MemberAddress.voter(id, machine(id).address()))
            .toList();
    return EngineConfig.of(parts.id(), members, parts.directory());
  }

  /// From its next start on, this node may stop itself or refuse to start.
  void mayStop(int id) {
    mayStop.add(id);
  }

  /// Why the node that ran last on this machine has stopped itself; empty if it has not.
  String whyStopped(int id) {
    CompletableFuture<Void> end = latest.get(id).terminated();
    return end.isCompletedExceptionally() ? end.exceptionNow().getMessage() : "";
  }

  /// Asks the leader, if there is one, for a change.
  void ask(MembershipChange change) {
    for (SimulatedMachine machine : machines().filter(SimulatedMachine::leads).toList()) {
      machine.run(
          machine.process(),
          () -> {
            var unused = machine.running().node().changeMembership(change);
          });
    }
  }

  /// Asks for a move, and returns whether all nodes have it.
  boolean records(MembershipChange.Readdress move) {
    ask(move);
    return machines()
        .allMatch(it -> it.membership().member(move.id()).address().equals(move.address()));
  }

  /// All disks were reverted, so the later writes may be lost.
  void forgetWritesAfter(long count) {
    acknowledged.subList((int) count, acknowledged.size()).clear();
  }

  private Transport withBug(SystemUnderTest.Parts parts) {
    Transport network = parts.transport();
    return new Transport() {
      @Override
      public void guard(Gatekeeper gate) {
        network.guard(bug.apply(parts.machine(), gate));
      }

      @Override
      public void start(Receiver receiver) {
        network.start(receiver);
      }

      @Override
      public void peer(int id, String address) {
        network.peer(id, address);
      }

      @Override
      public boolean dropFallback(int id, String address) {
        return !keepsFallbacks && network.dropFallback(id, address);
      }

      @Override
      public void send(int to, Message message) {
        network.send(to, message);
      }

      @Override
      public void close() {
        network.close();
      }
    };
  }

  @Override
  public void begin() {
    for (SimulatedMachine machine : simulated.machines().values()) {
      if (machine.running() instanceof Running running) {
        Membership members = running.node().membership().membership();
        check(
            members.details().values().stream().allMatch(it -> disks.contains(it.incarnation())),
            machine,
            "a disk of another deployment has displaced a member");
        if (machine.leads()) {
          machine.run(machine.process(), () -> write(machine, running.engine));
        }
      }
    }
    simulated.scheduler().in(25 * RunParameters.MILLI, this::begin);
  }

  /// A node that acknowledges a write must have the last write that was acknowledged before.
  private void write(SimulatedMachine machine, EmbeddedEngine engine) {
    Bytes key = Bytes.of(name + "-" + writes++);
    Optional<Bytes> previous = acknowledged.reversed().stream().findFirst();
    var unused =
        engine
            .client()
            .async()
            .put(key, Bytes.EMPTY)
            .thenRun(
                () -> {
                  boolean continues = previous.map(it -> has(engine, it)).orElse(true);
                  check(continues, machine, "an acknowledged write is lost");
                  acknowledged.add(key);
                });
  }

  private void check(boolean holds, SimulatedMachine machine, String what) {
    simulated.checker().check(holds, machine, what);
  }

  private static boolean has(EmbeddedEngine engine, Bytes key) {
    return engine.store().get(key).isPresent();
  }

  SimulatedMachine machine(int id) {
    return simulated.machine(id);
  }

  Stream<SimulatedMachine> machines() {
    return simulated.machines().values().stream();
  }

  Optional<Node> node(int id) {
    return Optional.ofNullable(machine(id).running()).map(SystemUnderTest.RunningNode::node);
  }

  /// Whether all nodes are running, and know their identity and that all of them vote.
  boolean isIntact() {
    return machines()
        .allMatch(
            machine ->
                node(machine.id())
                    .filter(node -> node.gate().identity() != 0 && node.membership().committed())
                    .filter(node -> allVoteIn(node.membership().membership()))
                    .isPresent());
  }

  private boolean allVoteIn(Membership members) {
    return !members.isJoint()
        && machines()
            .allMatch(
                it ->
                    members.isVoter(it.id())
                        && it.isUp()
                        && members.member(it.id()).incarnation() == it.incarnation());
  }

  /// Whether all nodes have the first so many acknowledged writes.
  boolean allHave(long count) {
    List<Bytes> keys = acknowledged.subList(0, (int) count).reversed();
    return machines()
        .allMatch(
            machine ->
                machine.running() instanceof Running running
                    && keys.stream().allMatch(key -> has(running.engine, key)));
  }

  /// Whether a node is running and has a warning with this text.
  boolean warns(int id, String text) {
    return node(id).stream()
        .flatMap(node -> node.gate().warnings().stream())
        .anyMatch(warning -> warning.contains(text));
  }

  @Override
  public boolean isServed() {
    return !acknowledged.isEmpty();
  }

  @Override
  public long successes() {
    return acknowledged.size();
  }

  @Override
  public long unknown() {
    return writes - acknowledged.size();
  }

  @Override
  public boolean isDecided() {
    return true;
  }

  @Override
  public void end() {}

  @Override
  public void judge() {}
}
