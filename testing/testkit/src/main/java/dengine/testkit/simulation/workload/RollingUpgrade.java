package dengine.testkit.simulation.workload;

import dengine.engine.Node;
import dengine.engine.replica.SupportedVersions;
import dengine.engine.spi.StorageException;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Restarts the machines with a new release one by one, while the usual faults are injected.
public final class RollingUpgrade {

  private final SimulatedCluster cluster;
  private final Predicate<Throwable> isTooOld;
  private final Set<Integer> upgraded = new HashSet<>();

  public RollingUpgrade(SimulatedCluster cluster) {
    this(
        cluster,
        failure -> String.valueOf(failure.getMessage()).startsWith(SupportedVersions.TOO_NEW));
  }

  /// @param isTooOld whether a failure says that the node's release can no longer run
  RollingUpgrade(SimulatedCluster cluster, Predicate<Throwable> isTooOld) {
    this.cluster = cluster;
    this.isTooOld = isTooOld;
  }

  /// Schedules the restarts. They leave time for each release to run alone, before the faults end.
  public void begin() {
    List<SimulatedMachine> machines = new ArrayList<>(cluster.machines().values());
    Collections.shuffle(machines, new Random(cluster.random().nextLong()));
    long faultPhase = cluster.plan().horizon() * cluster.parameters().electionTimeout();
    for (int i = 0; i < machines.size(); i++) {
      SimulatedMachine machine = machines.get(i);
      long time = faultPhase / 4 + faultPhase / 2 * i / machines.size();
      cluster.scheduler().in(time, () -> upgrade(machine));
    }
  }

  private void upgrade(SimulatedMachine machine) {
    cluster.coverage().hit("upgraded");
    if (upgraded.add(machine.id()) && machine.isUp()) {
      machine.crash();
      machine.start();
    }
  }

  /// Whether this machine has the new release.
  public boolean isUpgraded(int machine) {
    return upgraded.contains(machine);
  }

  /// Starts a node. One with the old release has to stop if it joins after the version has risen,
  /// but any other reason for stopping remains a violation.
  public <T extends SystemUnderTest.RunningNode> T start(
      SystemUnderTest.Parts parts, Supplier<T> starter) {
    try {
      T running = starter.get();
      Node node = running.node();
      node.beforeTermination(() -> excuseIfTooOld(parts, node.condition().cause().orElse(null)));
      return running;
    } catch (StorageException.Inconsistent rejected) {
      excuseIfTooOld(parts, rejected);
      throw rejected;
    }
  }

  private void excuseIfTooOld(SystemUnderTest.Parts parts, @Nullable Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (isTooOld.test(cause) && upgraded.add(parts.id())) {
        cluster.coverage().hit("old release rejected");
        parts.process().expectToStop();
      }
    }
  }
}
