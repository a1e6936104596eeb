package dengine.testkit.simulation;

import dengine.engine.spi.StateMachine;
import dengine.machine.SimpleStateMachine;
import dengine.machine.typed.TypedAdapter;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.RunPlan;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A deterministic, single-threaded simulation of clusters that replicate your state machine. It
/// runs real nodes and logs. It injects lost and delayed messages, partitions, crashes at any disk
/// operation, power loss, disk failures, slow disks, corruption, pauses, clock drift, graceful
/// shutdowns and leadership transfers.
///
/// ```java
/// ClusterSimulation.of(Counter::new, random -> random.nextLong(10))
///     .reads(Counter::total)
///     .run(200);
/// ```
///
/// That form takes a [SimpleStateMachine] and runs it as a [dengine.embedded.Replica] does. For a
/// [StateMachine], use [#of(Supplier)] and [#commands].
///
/// The simulation checks that every node applies the same commands in the same order, with the same
/// results and state. Acknowledged commands must be applied exactly once and in request order, and
/// rejected commands never. No read may be older than an earlier response. Replaying the commands
/// on a new machine must give the same outcome. These checks detect a machine that depends on a
/// clock, on randomness or on the iteration order of a hash table.
///
/// The machine must keep everything in memory and start no threads. This class is not thread-safe.
public final class ClusterSimulation<M extends StateMachine> {

  /// Statistics of the simulated runs.
  ///
  /// @param seeds the number of runs
  /// @param clusterSeconds the total simulated time
  /// @param elections the number of leaders elected
  /// @param answered the number of successful calls
  /// @param unknown the number of calls with an unknown outcome
  /// @param events how often each rare event occurred
  public record Report(
      long seeds,
      double clusterSeconds,
      long elections,
      long answered,
      long unknown,
      Map<String, Long> events) {}

  /// The simulation of a [SimpleStateMachine]. Commands are submitted on any node and retried
  /// through leader changes, and each must be applied at most once. Results are compared by
  /// `equals`, and exceptions from `apply` by their class.
  public static final class Typed<M> {
    private final ClusterSimulation<?> simulation;
    private Function<M, ?> read = machine -> 0;
    private @Nullable ToLongFunction<M> digest;

    private Typed(ClusterSimulation<?> simulation) {
      this.simulation = simulation;
    }

    /// The query that readers run on any node. Its results are compared by `equals`, and arrays by
    /// their content. It must return a copy of anything that later commands change.
    public Typed<M> reads(Function<M, ?> query) {
      this.read = query;
      return this;
    }

    /// A digest of the whole state, instead of [SimpleStateMachine#digest]. It is compared after
    /// each step of each node, so it should be cheap. With neither, states are compared by results
    /// and reads only.
    public Typed<M> digest(ToLongFunction<M> of) {
      this.digest = of;
      return this;
    }

    /// See [ClusterSimulation#from].
    public Typed<M> from(long seed) {
      simulation.from(seed);
      return this;
    }

    /// See [ClusterSimulation#like].
    public Typed<M> like(String description) {
      simulation.like(description);
      return this;
    }

    /// See [ClusterSimulation#run].
    public Report run(int seeds) {
      return simulation.run(seeds);
    }

    ClusterSimulation<?> simulation() {
      return simulation;
    }
  }

  /// @param requiredVersion of the state machine. Only a submitted command carries it
  record Command(byte[] bytes, int requiredVersion) {}

  private final Supplier<M> machines;
  private final boolean submits;
  private Function<RandomGenerator, Command> commands =
      random -> new Command(new byte[] {(byte) random.nextInt()}, 1);
  private Function<M, ?> read = machine -> 0;
  private ToLongFunction<M> digest = machine -> 0;
  private RunPlan first = RunPlan.of(1);

  private ClusterSimulation(Supplier<M> machines, boolean submits) {
    this.machines = machines;
    this.submits = submits;
  }

  /// Simulates clusters of this machine.
  ///
  /// @param machines creates an empty machine each time a node starts
  public static <M extends StateMachine> ClusterSimulation<M> of(Supplier<M> machines) {
    return new ClusterSimulation<>(machines, false);
  }

  /// Simulates clusters of replicas of this machine.
  ///
  /// @param machines returns a new, empty machine each time
  /// @param commands generates a command, and takes all randomness from its argument
  /// @throws IllegalStateException if the engine is on the module path and the test lacks the
  ///     `--add-exports` options that the message lists
  public static <M extends SimpleStateMachine<C, ?>, C> Typed<M> of(
      Supplier<M> machines, Function<RandomGenerator, ? extends C> commands) {
    SubmittedCommands.requireAccess();
    var simulation = new ClusterSimulation<>(() -> new TypedAdapter<M, C>(machines), true);
    TypedAdapter<M, C> encoder = simulation.machines.get();
    simulation.commands =
        random -> {
          C command = commands.apply(random);
          return new Command(encoder.encode(command), encoder.requiredVersionOf(command));
        };
    Typed<M> typed = new Typed<>(simulation);
    simulation.read = adapter -> adapter.read(typed.read);
    simulation.digest =
        adapter -> {
          ToLongFunction<M> digest = typed.digest;
          return digest == null ? adapter.digest().orElse(0) : adapter.read(digest::applyAsLong);
        };
    return typed;
  }

  /// Sets the command generator, which must take all randomness from its argument. By default, each
  /// command is one random byte.
  public ClusterSimulation<M> commands(Function<RandomGenerator, byte[]> source) {
    this.commands = random -> new Command(source.apply(random), 1);
    return this;
  }

  /// Sets the query that readers run. Results are compared by `equals`, and arrays by content.
  public ClusterSimulation<M> reads(Function<M, ?> what) {
    this.read = what;
    return this;
  }

  /// Sets a digest of the whole state. It is compared after each step of each node, so it should be
  /// cheap. Without one, states are compared by results and reads only.
  public ClusterSimulation<M> digest(ToLongFunction<M> of) {
    this.digest = of;
    return this;
  }

  /// Sets the seed of the first run. The default is 1.
  public ClusterSimulation<M> from(long seed) {
    this.first = first.seed(seed);
    return this;
  }

  /// Reproduces a shrunk run from its description in the message of a [Violation].
  ///
  /// @throws IllegalArgumentException if the description is invalid
  public ClusterSimulation<M> like(String description) {
    this.first = RunPlan.of(1).like(List.of(description.strip().split("\\s+")));
    return this;
  }

  /// Runs one simulated cluster per seed, sequentially.
  ///
  /// @throws Violation at the first run that violates an invariant. The message contains the seed
  ///     and the smallest failing run that was found
  public Report run(int seeds) {
    SystemUnderTest systemUnderTest =
        cluster ->
            workload(
                cluster,
                submits ? new SubmittedCommands(cluster, SubmittedCommands::recover) : null);
    SimulationBatch simulationBatch = new SimulationBatch(systemUnderTest, first, false);
    Optional<SimulationBatch.Failure> failure = simulationBatch.runHere(seeds);
    if (failure.isPresent()) {
      SimulationBatch.Failure failed = failure.get();
      RunPlan smallest = new FailureShrinker(systemUnderTest).shrink(failed.plan());
      throw new Violation(
          "%s%nrepeat: .from(%d).run(1)%nsmallest run found, %s: .like(\"%s\").run(1)"
              .formatted(
                  failed.cause().getMessage(),
                  failed.plan().seed(),
                  FailureShrinker.describe(smallest),
                  smallest.flags()),
          failed.cause());
    }
    BatchStatistics batchStatistics = simulationBatch.batchStatistics();
    return new Report(
        batchStatistics.seeds(),
        batchStatistics.clusterSeconds(),
        batchStatistics.elections(),
        batchStatistics.successes(),
        batchStatistics.unknown(),
        batchStatistics.marks());
  }

  SystemUnderTest.Workload workload(
      SimulatedCluster cluster, @Nullable SubmittedCommands submitted) {
    return new CommandWorkload<>(cluster, this, unused -> machines.get(), submitted);
  }

  Supplier<M> machines() {
    return machines;
  }

  Function<RandomGenerator, Command> commands() {
    return commands;
  }

  Function<M, ?> read() {
    return read;
  }

  ToLongFunction<M> digest() {
    return digest;
  }
}
