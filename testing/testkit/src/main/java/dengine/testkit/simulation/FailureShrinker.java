package dengine.testkit.simulation;

import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.FaultKind;
import dengine.testkit.simulation.scenario.RunPlan;
import java.util.Optional;
import java.util.OptionalInt;

/// Shrinks a failing run to fewer nodes, fault kinds and clients, and a shorter duration. Removing
/// anything changes the rest of the run, so each smaller plan is tried with several seeds.
final class FailureShrinker {

  private static final int SEEDS_EACH = 12;

  private final SystemUnderTest systemUnderTest;

  FailureShrinker(SystemUnderTest systemUnderTest) {
    this.systemUnderTest = systemUnderTest;
  }

  /// A plan that fails like the given one, and from which nothing more can be taken.
  ///
  /// @param failing fails
  RunPlan shrink(RunPlan failing) {
    RunPlan smallest = failing;
    for (int nodes : new int[] {1, 2, 3, 4}) {
      Optional<RunPlan> less = failing(smallest.nodes(nodes));
      if (less.isPresent()) {
        smallest = less.get();
        break;
      }
    }
    for (FaultKind kind : FaultKind.values()) {
      smallest = failing(smallest.without(kind)).orElse(smallest);
    }
    for (int clients : new int[] {1, 2, 4}) {
      Optional<RunPlan> less = failing(smallest.clients(clients));
      if (less.isPresent()) {
        smallest = less.get();
        break;
      }
    }
    return shorten(smallest);
  }

  /// Halves the time of trouble as long as it still fails.
  private RunPlan shorten(RunPlan failing) {
    RunPlan shortest = failing;
    for (int horizon = failing.horizon() / 2; horizon > 0; horizon /= 2) {
      Optional<RunPlan> less = failing(shortest.horizon(horizon));
      if (less.isEmpty()) {
        break;
      }
      shortest = less.get();
    }
    return shortest;
  }

  private Optional<RunPlan> failing(RunPlan smaller) {
    for (int i = 0; i < SEEDS_EACH; i++) {
      RunPlan tried = smaller.seed(smaller.seed() + i);
      try {
        Simulation.Outcome unused = new Simulation(tried, systemUnderTest).run();
      } catch (RuntimeException | Error failure) {
        return Optional.of(tried);
      }
    }
    return Optional.empty();
  }

  /// How much smaller a plan is, for people.
  static String describe(RunPlan plan) {
    OptionalInt nodes = plan.nodes();
    return "%s nodes, %s clients, %d election timeouts, %d of %d fault kinds"
        .formatted(
            nodes.isPresent() ? nodes.getAsInt() : "any",
            plan.clients().isPresent() ? plan.clients().getAsInt() : "any",
            plan.horizon(),
            FaultKind.values().length - plan.without().size(),
            FaultKind.values().length);
  }
}
