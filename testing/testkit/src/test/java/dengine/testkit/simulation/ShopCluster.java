package dengine.testkit.simulation;

import static org.awaitility.Awaitility.await;

import dengine.api.EngineStoppedException;
import dengine.api.service.CommandRejectedException;
import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.embedded.Replica;
import dengine.engine.Node;
import dengine.engine.replica.PeerReport;
import dengine.engine.spi.StorageException;
import dengine.machine.Codec;
import dengine.machine.SimpleStateMachine;
import dengine.testkit.simulation.machine.NodeProcess;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.workload.ChangedReports;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Runs the releases of a state machine, each with an ordinary mistake.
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

  /// Bugs of the engine, injected into the reports that the nodes exchange.
  enum Bug {
    NONE,
    VERSION_RISES_DURING_REPLAY,
    SCHEMAS_ARE_NOT_COMPARED
  }

  sealed interface First {}

  sealed interface Renamed {}

  record Order(int id, int seats) implements First {}

  record Buy(int id, int seats) implements Renamed {}

  record Now() implements First, Renamed, Extended {}

  sealed interface Extended {
    record Order(int id, int seats, Boolean gift) implements Extended {}
  }

  static final class Shop implements SimpleStateMachine<Object, Object> {
    private final Release release;
    private final int version;
    private final Map<Integer, Integer> orders = new TreeMap<>();
    private long now;

    Shop(Release release, int version) {
      this.release = release;
      this.version = version;
    }

    @Override
    @SuppressWarnings("unchecked") // each node gets only the commands of its release
    public Codec<Object> codec() {
      return (Codec<Object>)
          switch (release) {
            case RENAMED -> (Codec<?>) Codec.json(Renamed.class);
            case EXTENDED -> (Codec<?>) Codec.json(Extended.class);
            default -> (Codec<?>) Codec.json(First.class);
          };
    }

    @Override
    public void advance(long index, long timeMillis) {
      now = timeMillis;
    }

    @Override
    public Object apply(Object command) {
      return switch (command) {
        case Order it -> sell(it.id, it.seats);
        case Buy it -> sell(it.id, it.seats);
        case Extended.Order it -> sell(it.id, it.seats);
        default -> release == Release.REWORDED ? now / 1000 : now;
      };
    }

    private Object sell(int id, int seats) {
      if (release == Release.STRICT && seats > LIMIT) {
        throw new CommandRejectedException("too many seats");
      }
      orders.put(id, release == Release.QUIET ? Math.min(seats, LIMIT) : seats);
      return id;
    }

    @Override
    public OptionalLong digest() {
      return OptionalLong.of(orders.toString().hashCode());
    }

    @Override
    public int newestVersion() {
      return version;
    }

    @Override
    public void save(OutputStream out) throws IOException {
      for (var order : orders.entrySet()) {
        out.write(order.getKey());
        out.write(order.getValue());
      }
    }

    @Override
    public void load(InputStream in) throws IOException {
      for (int id = in.read(); id >= 0; id = in.read()) {
        orders.put(id, in.read());
      }
    }
  }

  private record Running(Replica<Shop, Object, Object> replica)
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

  /// Why a node has refused to start since its last deployment. It is rolled back at once.
  final Map<Integer, RuntimeException> failedStarts = new TreeMap<>();

  /// Whether the later releases declare version 2.
  boolean declaresVersion = true;

  private final Bug bug;
  private final Map<Integer, Running> latest = new TreeMap<>();
  private int lastOrder;

  ShopCluster(long seed, Bug bug) {
    super(seed, false);
    this.bug = bug;
    startAll();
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
    int version = release != Release.FIRST && declaresVersion ? 2 : 1;
    try {
      var replica =
          Replica.builder(config, () -> new Shop(release, version))
              .openStorage(parts.storage())
              .transport(new ChangedReports(parts.transport(), newest -> newest, this::inject))
              .clock(parts.process())
              .execution(parts.process())
              .random(random)
              .addedByOthers()
              .start();
      latest.put(id, new Running(replica));
      return latest.get(id);
    } catch (StorageException.Inconsistent | EngineStoppedException refused) {
      failedStarts.put(id, refused);
      releases.put(id, Release.FIRST);
      parts.process().expectToStop();
      throw refused;
    }
  }

  @Override
  Node node(int id) {
    return latest.get(id).node();
  }

  /// Starts a call on a node, and waits for its end.
  <T> CompletableFuture<T> call(
      int id, Function<Replica<Shop, Object, Object>, CompletableFuture<T>> call) {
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
    return call(id, replica -> replica.readAsync(shop -> Map.copyOf(shop.orders))).join();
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

  private PeerReport.Application inject(PeerReport.Application application) {
    return new PeerReport.Application(
        application.replaying() && bug != Bug.VERSION_RISES_DURING_REPLAY,
        bug == Bug.SCHEMAS_ARE_NOT_COMPARED ? 0 : application.schemaHash(),
        application.heardSchemaHash(),
        bug == Bug.SCHEMAS_ARE_NOT_COMPARED ? "" : application.schema());
  }
}
