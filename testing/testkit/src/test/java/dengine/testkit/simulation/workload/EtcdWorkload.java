package dengine.testkit.simulation.workload;

import dengine.api.AsyncClient;
import dengine.api.scope.RecipeScope;
import dengine.embedded.EmbeddedEngine;
import dengine.etcd.call.EtcdContext;
import dengine.etcd.call.HistoryStart;
import dengine.etcd.kv.KvService;
import dengine.etcd.lease.LeaseService;
import dengine.etcd.lock.BlockingCalls;
import dengine.etcd.lock.ElectionService;
import dengine.etcd.lock.LockService;
import dengine.grpc.call.RequestCounter;
import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.call.UnaryResponder;
import dengine.grpc.request.RequestPipelines;
import dengine.kv.VersionHistory;
import dengine.kv.access.Caller;
import dengine.proto.etcd.ElectionGrpc;
import dengine.proto.etcd.KVGrpc;
import dengine.proto.etcd.LockGrpc;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Runs etcd's KV, Lease, Lock and Election services on every simulated node, with remote clients.
public final class EtcdWorkload implements SystemUnderTest.Workload {

  private final SimulatedCluster cluster;
  private final EtcdBug bug;
  private final Features features;
  private final ExpectedChanges ledger;
  private final EtcdClients clients;
  private final RetriedLocks locks;
  private final ReadOnlyTransactions transactions;
  private boolean running = true;

  public EtcdWorkload(SimulatedCluster cluster, EtcdBug bug) {
    this.cluster = cluster;
    this.bug = bug;
    // A short history, so that some transactions lose their revision and go through the log.
    var history = new VersionHistory.Bounds(1 + cluster.random().nextInt(10), 4000, 3000);
    this.features =
        new Features(
            false,
            false,
            false,
            OptionalInt.empty(),
            false,
            false,
            false,
            Optional.of(history),
            false);
    this.ledger = new ExpectedChanges(cluster, features);
    this.clients = new EtcdClients(cluster);
    this.locks = new RetriedLocks(cluster, clients);
    this.transactions = new ReadOnlyTransactions(cluster, clients);
  }

  @Override
  public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
    EngineProcess process =
        EngineProcess.start(cluster, parts, ledger, new NodeLimits(cluster, features), features);
    EmbeddedEngine engine = process.embedded();
    var client = engine.client().viaLeader();
    var memory = new RequestMemory();
    var context =
        new EtcdContext(
            engine.node(),
            engine.store(),
            RequestPipelines.forEtcd(
                bug.inject(engine.requests()), ServiceOptions.DEFAULT, new RequestCounter()),
            new UnaryResponder(parts.process()::execute, memory),
            memory,
            new HistoryStart(
                engine.node(), engine.store().history(), RecipeScope.requests(client)));
    var calls = new BlockingCalls(client::as, context.pipelines());
    Function<Caller, AsyncClient> callers =
        caller -> bug.inject(AsyncClient.class, RecipeScope.requests(client.as(caller)));
    parts
        .process()
        .offer(
            List.of(
                new LeaseService(context),
                () -> KVGrpc.bindService(new KvService(context)),
                () -> LockGrpc.bindService(new LockService(context, calls, callers)),
                () -> ElectionGrpc.bindService(new ElectionService(context, calls, callers))));
    return process;
  }

  @Override
  public void begin() {
    locks.begin();
    transact();
  }

  private void transact() {
    if (running) {
      transactions.writeAndRead(() -> {});
      clients.later(this::transact);
    }
  }

  @Override
  public void end() {
    running = false;
    locks.end();
  }

  @Override
  public void cut(SimulatedMachine machine, long duration) {
    clients.host.cut(machine, duration);
  }

  @Override
  public void reset(SimulatedMachine machine) {
    clients.host.reset(machine);
  }

  @Override
  public void heal() {
    clients.host.heal();
  }

  /// Tries several times, because most nodes may be down or no longer members.
  @Override
  public boolean isServed() {
    CompletableFuture<Void> served = new CompletableFuture<>();
    for (int i = 0; i < 2 * cluster.machines().size() && !served.isDone(); i++) {
      transactions.writeAndRead(() -> served.complete(null));
      cluster
          .scheduler()
          .runUntil(cluster.scheduler().now() + cluster.parameters().electionTimeout() / 4);
    }
    return served.isDone();
  }

  @Override
  public void judge() {
    locks.judge();
  }

  @Override
  public long successes() {
    return clients.successes;
  }

  @Override
  public long unknown() {
    return clients.unknown;
  }

  @Override
  public boolean isDecided() {
    return true;
  }
}
