package dengine.testkit.simulation.workload;

import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.embedded.Join;
import dengine.embedded.MemberAddress;
import dengine.engine.Node;
import dengine.engine.spi.Clock;
import dengine.grpc.auth.PasswordAuthenticator;
import dengine.grpc.call.RequestCounter;
import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.peer.PeerSecurity;
import dengine.grpc.service.ClientServices;
import dengine.grpc.service.MemberServices;
import dengine.raft.Membership;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.RunParameters;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/// A simulated process that runs the key-value engine and serves remote clients.
record EngineProcess(EmbeddedEngine embedded) implements SystemUnderTest.RunningNode {

  private static final int MAX_REQUEST_BYTES = 1 << 20;

  /// Of one connection, which a simulated one does not bound.
  private static final int MAX_CALLS = 4096;

  static EngineProcess start(
      SimulatedCluster cluster,
      SystemUnderTest.Parts parts,
      ExpectedChanges ledger,
      NodeLimits limits,
      Features features) {
    RunParameters parameters = cluster.parameters();
    RandomGenerator random = cluster.random();
    EngineConfig config =
        config(cluster, parts)
            .withClusterId(SimulatedMachine.CLUSTER)
            .withLimits(limits.of(parts.id()))
            .withRaft(parameters.raft())
            .withSnapshots(parameters.snapshots())
            .withPersistence(parameters.persistence())
            .withDeadline(parameters.deadline())
            .withWatch(SimulatedWatchers.limits(cluster));
    EmbeddedEngine engine =
        EmbeddedEngine.builder(features.history().map(config::withHistory).orElse(config))
            .store(new InstrumentedStore(cluster, parts.process(), config.limits(), ledger))
            .openStorage(parts.storage())
            .transport(limits.around(parts.id(), parts.transport()))
            .clock(new CallerClock(parts.process()))
            .execution(parts.process())
            .random(random)
            .placement(cluster.plan().placement(parts.id()))
            .addedByOthers()
            .start();
    offerServices(engine, parts, random);
    return new EngineProcess(engine);
  }

  static void offerServices(
      EmbeddedEngine engine, SystemUnderTest.Parts parts, RandomGenerator random) {
    ServiceOptions bounds =
        random.nextBoolean()
            ? ServiceOptions.DEFAULT
            : ServiceOptions.DEFAULT.withSessionBounds(
                1 + random.nextInt(4), 1 + random.nextInt(2000));
    var member =
        new MemberServices.Member(
            engine.admin(),
            engine.lifecycle(),
            engine::status,
            engine.node()::replicas,
            engine.client(),
            engine.node().gate()::identity);
    var members = new MemberServices(port(engine.node(), parts), member, bounds);
    var services = new ClientServices(members, engine.requests(), engine.remoteServices(), bounds);
    parts.process().offer(services.services());
  }

  static MemberServices.Port port(Node node, SystemUnderTest.Parts parts) {
    return new MemberServices.Port(
        node.identity(),
        "",
        address -> {
          throw new IllegalStateException("no node joins through " + address);
        },
        new RequestCounter(),
        List::of,
        PeerSecurity.OFF,
        new PasswordAuthenticator(System::nanoTime),
        MAX_REQUEST_BYTES,
        MAX_CALLS,
        parts.process()::execute,
        new RequestMemory(),
        () -> false,
        unused -> {});
  }

  static EngineConfig config(SimulatedCluster cluster, SystemUnderTest.Parts parts) {
    int id = parts.id();
    Membership initial = parts.machine().initial();
    if (initial.equals(Membership.NONE)) {
      Join join = Join.through(cluster.machine(1).address());
      return EngineConfig.joining(id, parts.machine().address(), join, parts.directory());
    }
    List<MemberAddress> members = new ArrayList<>();
    for (int member : initial.members()) {
      members.add(
          new MemberAddress(member, cluster.machine(member).address(), !initial.isVoter(member)));
    }
    return EngineConfig.of(id, members, parts.directory());
  }

  /// The clock of a process, which a [BlockingCall] reads only when it is its turn.
  private record CallerClock(Clock clock) implements Clock {
    @Override
    public long nanoTime() {
      BlockingCall.awaitTurn();
      return clock.nanoTime();
    }

    @Override
    public long wallMillis() {
      return clock.wallMillis();
    }
  }

  @Override
  public Node node() {
    return embedded.node();
  }

  @Override
  public long position() {
    return embedded.store().revision();
  }

  @Override
  public long digest() {
    return embedded.store().stateHash();
  }
}
