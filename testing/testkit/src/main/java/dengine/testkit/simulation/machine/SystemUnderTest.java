package dengine.testkit.simulation.machine;

import dengine.engine.Node;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.Transport;
import dengine.testkit.simulation.Violation;
import java.nio.file.Path;
import java.util.Optional;

/// The software that runs on the simulated machines, and its clients.
@FunctionalInterface
public interface SystemUnderTest {

  /// Makes the users of one run.
  Workload begin(SimulatedCluster cluster);

  /// What a node is started with.
  ///
  /// @param process its clock, and what its work runs on
  record Parts(
      SimulatedMachine machine,
      Path directory,
      StorageEngine storage,
      Transport transport,
      NodeProcess process) {

    public int id() {
      return machine.id();
    }
  }

  /// A running node.
  interface RunningNode {

    Node node();

    /// How far its state is; never goes back while it lives.
    long position();

    /// Digest of its state, the same on all nodes at the same position.
    long digest();

    /// The size of the largest batch of rows that any node has proposed, which is a single entry.
    default long largestBatch() {
      return 0;
    }

    /// How many calls the users' bursts may add to the few that a node usually has pending.
    default int burstCalls() {
      return 0;
    }

    /// Whether the run makes states wrong on purpose, so that nodes may raise an alarm.
    default boolean mayDiverge() {
      return false;
    }
  }

  /// The nodes of a run and their users.
  interface Workload {

    /// Fills a machine's empty disk before its first start.
    default void install(SimulatedMachine machine) {}

    /// Starts a node.
    RunningNode start(Parts parts);

    /// The users begin.
    void begin();

    /// The users make no new calls.
    void end();

    /// Whether its nodes can take snapshots.
    default boolean takesSnapshots() {
      return true;
    }

    /// For a while nothing gets through between remote users and a machine.
    default void cut(SimulatedMachine machine, long duration) {}

    /// An operator takes the node of a machine out of service for a while.
    default void drain(SimulatedMachine machine, long duration) {}

    /// The connections of remote users to a machine break.
    default void reset(SimulatedMachine machine) {}

    /// Remote users reach every machine again.
    default void heal() {}

    /// Uses the cluster as a user would who insists on being served; lets simulated time pass.
    boolean isServed();

    /// Compares everything that users saw with what is permitted.
    ///
    /// @throws Violation if something is not
    void judge();

    long successes();

    long unknown();

    /// Whether [#judge] came to an end.
    boolean isDecided();

    /// The cluster that is restored from a backup of this one after [#judge], if any.
    default Optional<SystemUnderTest> restored() {
      return Optional.empty();
    }

    /// Whether this is the failure that the run was set up to provoke.
    default boolean expects(Violation failure) {
      return false;
    }

    /// Releases what the run holds, however it ended.
    default void close() {}
  }
}
