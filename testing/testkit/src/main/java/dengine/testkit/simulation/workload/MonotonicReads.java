package dengine.testkit.simulation.workload;

import dengine.embedded.EmbeddedEngine;
import dengine.engine.Persistence;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.scenario.PlantedBug;
import java.util.HashMap;
import java.util.Map;

/// Checks that the state from which a node would serve `EVENTUAL` reads never goes back in time,
/// whatever happens to its process. It only observes, so it does not change the course of a run.
/// `MemFirst` is exempt, because a power cut may take its writes back.
final class MonotonicReads {

  private final SimulatedCluster cluster;

  /// The highest revision that was readable on each disk, by incarnation.
  private final Map<Long, Long> served = new HashMap<>();

  MonotonicReads(SimulatedCluster cluster) {
    this.cluster = cluster;
  }

  void check(SimulatedMachine machine) {
    if (machine.running() instanceof EngineProcess(EmbeddedEngine engine)
        && engine.config().persistence() instanceof Persistence.DiskFirst
        && !engine.node().condition().isEnding()
        && (engine.node().hasRegainedState()
            || cluster.plan().bug() == PlantedBug.READS_IGNORE_A_RESTART)) {
      long revision = engine.store().revision();
      long highest = served.merge(machine.incarnation(), revision, Math::max);
      if (revision < highest) {
        cluster
            .checker()
            .check(false, machine, "serves revision " + revision + " after " + highest);
      }
    }
  }
}
