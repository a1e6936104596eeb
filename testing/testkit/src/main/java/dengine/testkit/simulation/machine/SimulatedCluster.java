package dengine.testkit.simulation.machine;

import dengine.testkit.simulation.scenario.Coverage;
import dengine.testkit.simulation.scenario.EventScheduler;
import dengine.testkit.simulation.scenario.RunParameters;
import dengine.testkit.simulation.scenario.RunPlan;
import java.util.List;
import java.util.SortedMap;
import java.util.random.RandomGenerator;

/// The state that all parts of a run share.
///
/// @param machines by their number
public record SimulatedCluster(
    RunPlan plan,
    RunParameters parameters,
    EventScheduler scheduler,
    RandomGenerator random,
    Coverage coverage,
    InvariantChecker checker,
    SimulatedNetwork network,
    SortedMap<Integer, SimulatedMachine> machines) {

  public SimulatedMachine machine(int id) {
    SimulatedMachine machine = machines.get(id);
    if (machine == null) {
      throw new IllegalArgumentException("no machine " + id);
    }
    return machine;
  }

  public SimulatedMachine anyone(RandomGenerator by) {
    return machine(1 + by.nextInt(machines.size()));
  }

  /// One that may serve as leader; anyone if there is none.
  public SimulatedMachine someLeader(RandomGenerator by) {
    List<SimulatedMachine> leaders =
        machines.values().stream().filter(SimulatedMachine::leads).toList();
    return leaders.isEmpty() ? anyone(by) : leaders.get(by.nextInt(leaders.size()));
  }

  public List<Integer> ids() {
    return List.copyOf(machines.keySet());
  }
}
