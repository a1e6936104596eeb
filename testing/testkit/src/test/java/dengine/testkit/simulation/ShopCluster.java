package dengine.testkit.simulation;

import static org.awaitility.Awaitility.await;

import dengine.api.EngineStoppedException;
import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.api.service.Event;
import dengine.api.service.Query;
import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.embedded.ServiceReplica;
import dengine.engine.Node;
import dengine.engine.replica.Checkpoint;
import dengine.engine.replica.PeerReport;
import dengine.engine.spi.StorageException;
import dengine.engine.spi.Transport;
import dengine.machine.Context;
import dengine.machine.Service;
import dengine.raft.Message;
import dengine.testkit.simulation.machine.NodeProcess;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.workload.ForwardingTransport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Runs the releases of a service with plain fields, each with an ordinary mistake.
final class ShopCluster extends ScriptedCluster {
  /// The most seats in an order that [Release#STRICT] accepts.
  static final int LIMIT = 4;

  enum Release {
    FIRST,
    /// Rejects large orders, also those of the past.
    STRICT,
    /// Stores fewer seats for large orders, with the same result.
    QUIET,
    /// Only gives the time in another unit.
    REWORDED,
    /// Has another name for the command.
    RENAMED,
    /// Adds a component to the command, and does not declare that.
    EXTENDED
  }

  /// Bugs of the engine, injected into the reports that the nodes exchange, or into the consumer.
  enum Bug {
    NONE,
    VERSION_RISES_DURING_REPLAY,
    SCHEMAS_ARE_NOT_COMPARED,
    OUTCOMES_ARE_NOT_COMPARED,
    CONSUMERS_ARE_NOT_REWOUND,
    CLOCKS_ARE_NOT_COMPARED
  }

  record Order(int id, int seats) implements Command<Void> {}

  record Buy(int id, int seats) implements Command<Void> {}

  /// Publishes extra events on a [#misconfigured] node.
  record Remind() implements Command<Void> {}

  record Now() implements Command<Long> {}

  record Orders() implements Query<Map<Integer, Integer>> {}

  record Mail(int order) {}

  interface Extended {
    record Order(int id, int seats, boolean gift) implements Command<Void> {}
  }

  static final class Shop {
    final Map<Integer, Integer> orders = new TreeMap<>();
  }

  private record Running(ServiceReplica<Shop, Mail> replica)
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

    @Override
    public boolean mayDiverge() {
      return true;
    }
  }

  final Map<Integer, Release> releases = new TreeMap<>();
  final Map<Integer, Integer> acknowledged = new TreeMap<>();
  final Set<Integer> mailed = new TreeSet<>();

  /// Why a node has refused to start since its last deployment. It is rolled back at once.
  final Map<Integer, RuntimeException> failedStarts = new TreeMap<>();

  /// Whether the later releases declare version 2.
  boolean declaresVersion = true;

  int misconfigured;

  /// The consumer fails for the events of orders, but not for others.
  boolean mailIsDown;

  private final Bug bug;
  private final Map<Integer, Running> latest = new TreeMap<>();
  private int lastOrder;
  private long highestPosition;

  ShopCluster(long seed, Bug bug) {
    super(seed, false);
    this.bug = bug;
    startAll();
  }

  private Service<Shop, Mail> service(int id, Release release) {
    long unit = release == Release.REWORDED ? 1000 : 1;
    Service<Shop, Mail> common =
        Service.of("shop", Shop::new, Mail.class)
            .action(
                Remind.class,
                (shop, remind, context) -> {
                  for (int i = 0; i < 20 && id == misconfigured; i++) {
                    context.publish(new Mail(0));
                  }
                })
            .command(Now.class, (shop, now, context) -> context.now().toEpochMilli() / unit)
            .query(Orders.class, (shop, all) -> new TreeMap<>(shop.orders));
    Service<Shop, Mail> service =
        switch (release) {
          case RENAMED ->
              common.action(Buy.class, (shop, it, at) -> sell(release, shop, it.id, it.seats, at));
          case EXTENDED ->
              common.action(
                  Extended.Order.class, (shop, it, at) -> sell(release, shop, it.id, it.seats, at));
          default ->
              common.action(
                  Order.class, (shop, it, at) -> sell(release, shop, it.id, it.seats, at));
        };
    return release != Release.FIRST && declaresVersion ? service.version(2) : service;
  }

  private static void sell(Release release, Shop shop, int id, int seats, Context<Mail> context) {
    if (release == Release.STRICT && seats > LIMIT) {
      throw new CommandRejectedException("too many seats");
    }
    shop.orders.put(id, release == Release.QUIET ? Math.min(seats, LIMIT) : seats);
    context.publish(new Mail(id));
  }

  @Override
  public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
    int id = parts.id();
    beforeStart.accept(parts.storage());
    List<MemberAddress> members =
        simulated.ids().stream().map(it -> MemberAddress.voter(it, machine(it).address())).toList();
    EngineConfig config =
        EngineConfig.of(id, members, parts.directory())
            .withClusterId(SimulatedMachine.CLUSTER)
            .withRaft(simulated.parameters().raft());
    Release release = releases.getOrDefault(id, Release.FIRST);
    if (release == Release.RENAMED) {
      parts.process().expectToStop();
    }
    try {
      var replica =
          ServiceReplica.builder(config, service(id, release))
              .openStorage(parts.storage())
              .transport(new Buggy(parts.transport()))
              .clock(parts.process())
              .execution(parts.process())
              .random(random)
              .addedByOthers()
              .start();
      replica.consume("mail", this::mail);

      latest.put(id, new Running(replica));
      return latest.get(id);
    } catch (StorageException.Inconsistent | EngineStoppedException refused) {
      failedStarts.put(id, refused);
      releases.put(id, Release.FIRST);
      parts.process().expectToStop();
      throw refused;
    }
  }

  private void mail(Event<Mail> event) throws IOException {
    if (bug == Bug.CONSUMERS_ARE_NOT_REWOUND && event.number() <= highestPosition) {
      return;
    }
    int order = event.value().order;
    if (order > 0 && mailIsDown) {
      throw new IOException("the mail server is down");
    }
    mailed.add(order);
    highestPosition = Math.max(highestPosition, event.number());
  }

  @Override
  Node node(int id) {
    return latest.get(id).node();
  }

  /// Starts a call on a node, and waits for its end.
  <T> CompletableFuture<T> call(
      int id, Function<ServiceReplica<Shop, Mail>, CompletableFuture<T>> call) {
    List<CompletableFuture<T>> started = new ArrayList<>();
    machine(id).run(machine(id).process(), () -> started.add(call.apply(latest.get(id).replica)));
    await(() -> !started.isEmpty() && started.getFirst().isDone());
    return started.getFirst();
  }

  void order(int node, int seats) {
    Order order = new Order(++lastOrder, seats);
    finish(call(node, replica -> replica.submitAsync(order)));
    acknowledged.put(order.id, seats);
  }

  /// Submits a few orders, the last of which is large, and lets all nodes apply them.
  void orderSome() {
    for (int left = 1 + random.nextInt(6); left > 0; left--) {
      order(anyRunning(), 1 + random.nextInt(2 * LIMIT));
      if (random.nextInt(4) == 0) {
        finish(node(anyRunning()).snapshot());
      }
    }
    order(anyRunning(), LIMIT + 1);
    run(1500);
  }

  int anyRunning() {
    List<Integer> running = simulated.ids().stream().filter(id -> machine(id).isUp()).toList();
    return running.get(random.nextInt(running.size()));
  }

  Map<Integer, Integer> orders(int id) {
    return call(id, replica -> replica.queryAsync(new Orders())).join();
  }

  void stop(int id) {
    NodeProcess process = machine(id).process();
    machine(id).stop();
    await(() -> !process.isAlive());
  }

  /// Replaces a node's process.
  void deploy(int id, Release release, boolean gracefully) {
    releases.put(id, release);
    failedStarts.remove(id);
    if (gracefully) {
      stop(id);
    } else if (machine(id).isUp()) {
      machine(id).crash();
    }
    machine(id).start();
  }

  @Override
  public long successes() {
    return acknowledged.size();
  }

  private final class Buggy extends ForwardingTransport {
    Buggy(Transport network) {
      super(network);
    }

    @Override
    public void send(int to, Message message) {
      super.send(to, PeerReport.of(message).map(it -> inject(it).toMessage()).orElse(message));
    }

    private PeerReport inject(PeerReport it) {
      PeerReport.Application application = it.application();
      return new PeerReport(
          it.release(),
          it.newest(),
          it.holdsUpgrade(),
          it.health(),
          it.unconfirmedCopy(),
          it.unreadable(),
          it.agreedIndex(),
          it.repairs(),
          it.suspicion(),
          it.heardSuspicion(),
          it.neededIndex(),
          it.acknowledged(),
          it.lostEntries(),
          inject(it.latest()),
          inject(it.replies()),
          it.applied(),
          it.candidacy(),
          it.committed(),
          it.snapshotTurn(),
          bug == Bug.CLOCKS_ARE_NOT_COMPARED ? PeerReport.NO_CLOCK : it.wallMillis(),
          new PeerReport.Application(
              application.replaying() && bug != Bug.VERSION_RISES_DURING_REPLAY,
              bug == Bug.SCHEMAS_ARE_NOT_COMPARED ? 0 : application.schemaHash(),
              application.heardSchemaHash(),
              bug == Bug.SCHEMAS_ARE_NOT_COMPARED ? "" : application.schema()),
          it.clockCheck(),
          it.services());
    }

    private List<Checkpoint> inject(List<Checkpoint> checkpoints) {
      return bug == Bug.OUTCOMES_ARE_NOT_COMPARED
          ? checkpoints.stream().map(it -> new Checkpoint(it.index(), it.digest())).toList()
          : checkpoints;
    }
  }
}
