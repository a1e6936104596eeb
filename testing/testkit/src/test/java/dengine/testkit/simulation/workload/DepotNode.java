package dengine.testkit.simulation.workload;

import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineTables;
import dengine.engine.Node;
import dengine.tables.TableService;
import dengine.tables.tools.DataTools;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import java.util.Optional;
import java.util.function.Consumer;

/// A node that runs one release of the [Depot].
record DepotNode(EmbeddedEngine engine, Depot.Release release, TableNodes all)
    implements SystemUnderTest.RunningNode {

  /// Runs an action in a machine's process, unless it is down.
  static void on(SimulatedMachine machine, Consumer<DepotNode> action) {
    if (machine.running() instanceof DepotNode node) {
      machine.run(machine.process(), () -> action.accept(node));
    }
  }

  DataTools tools() {
    return EngineTables.data(engine);
  }

  Optional<TableService<?, ?>> service(String name) {
    return EngineTables.of(engine).all().stream()
        .filter(it -> it.types().name().equals(name))
        .findAny();
  }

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

  @Override
  public long largestBatch() {
    return all.largestBatch();
  }
}
