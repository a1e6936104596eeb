package dengine.testkit.simulation.scenario;

import dengine.engine.spi.Placement;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/// The specification of a run: its seed, and any restrictions that make the run smaller.
///
/// @param seed all randomness comes from it
/// @param bug the injected bug
/// @param looksAtDisks whether outgoing promises are checked against what is durable on disk; turn
///     it off to require that an injected bug is found by its effects on users
/// @param nodes how many there are, if not drawn
/// @param clients how many there are, if not drawn
/// @param horizon how long there is trouble, in election timeouts
/// @param without the kinds of trouble that are left out
public record RunPlan(
    long seed,
    InjectedBug bug,
    boolean looksAtDisks,
    OptionalInt nodes,
    OptionalInt clients,
    int horizon,
    Set<FaultKind> without) {

  static final int HORIZON = 40;

  public RunPlan {
    without = without.isEmpty() ? EnumSet.noneOf(FaultKind.class) : EnumSet.copyOf(without);
  }

  public static RunPlan of(long seed) {
    return new RunPlan(
        seed,
        InjectedBug.NONE,
        true,
        OptionalInt.empty(),
        OptionalInt.empty(),
        HORIZON,
        EnumSet.noneOf(FaultKind.class));
  }

  public RunPlan seed(long other) {
    return new RunPlan(other, bug, looksAtDisks, nodes, clients, horizon, without);
  }

  public RunPlan with(InjectedBug injected) {
    return new RunPlan(seed, injected, looksAtDisks, nodes, clients, horizon, without);
  }

  public RunPlan blind() {
    return new RunPlan(seed, bug, false, nodes, clients, horizon, without);
  }

  public RunPlan nodes(int number) {
    return new RunPlan(seed, bug, looksAtDisks, OptionalInt.of(number), clients, horizon, without);
  }

  public RunPlan clients(int number) {
    return new RunPlan(seed, bug, looksAtDisks, nodes, OptionalInt.of(number), horizon, without);
  }

  public RunPlan horizon(int timeouts) {
    return new RunPlan(seed, bug, looksAtDisks, nodes, clients, timeouts, without);
  }

  public RunPlan without(FaultKind kind) {
    EnumSet<FaultKind> less = EnumSet.copyOf(without);
    less.add(kind);
    return new RunPlan(seed, bug, looksAtDisks, nodes, clients, horizon, less);
  }

  public boolean has(FaultKind kind) {
    return !without.contains(kind);
  }

  /// A quarter of the runs has priorities, which makes leaders hand over in the midst of faults.
  public boolean hasPriorities() {
    return (bug == InjectedBug.NONE || bug == InjectedBug.SILENT_PEER_BLOCKS_REPLICATION)
        && new SplittableRandom(~seed * 67).nextInt(4) == 0;
  }

  /// Whether a node's state machine may write parts. In one run of eight none may, and in two more
  /// only every other node may. An injected bug gets parts only if it concerns them, so that the
  /// seeds that find the other bugs stay the same.
  public boolean writesParts(int node) {
    if (bug.isMistake() && !bug.isAboutSnapshots() && !bug.isAboutHistory()) {
      return bug.isAboutParts();
    }
    int dice = new SplittableRandom(~seed * 73).nextInt(8);
    return dice > 2 || dice == 1 + node % 2;
  }

  public Placement placement(int node) {
    return hasPriorities()
        ? new Placement(new SplittableRandom(~seed * 71 + node).nextInt(3), "")
        : Placement.DEFAULT;
  }

  /// The same plan with these flags, as [#flags] writes them.
  ///
  /// @throws IllegalArgumentException if there is no such flag, or it has no such value
  public RunPlan like(List<String> flags) {
    RunPlan plan = this;
    for (int i = 0; i < flags.size(); i += 2) {
      if (flags.get(i).equals("--blind")) {
        plan = plan.blind();
        i--;
      } else if (i + 1 == flags.size()) {
        throw new IllegalArgumentException(flags.get(i));
      } else {
        plan = plan.with(flags.get(i), flags.get(i + 1));
      }
    }
    return plan;
  }

  /// The same plan with one more flag, as [#flags] writes them.
  ///
  /// @throws IllegalArgumentException if there is no such flag, or it has no such value
  public RunPlan with(String flag, String value) {
    return switch (flag) {
      case "--from" -> seed(Long.parseLong(value));
      case "--nodes" -> nodes(Integer.parseInt(value));
      case "--clients" -> clients(Integer.parseInt(value));
      case "--horizon" -> horizon(Integer.parseInt(value));
      case "--bug" -> with(InjectedBug.valueOf(value.toUpperCase(Locale.ROOT)));
      case "--without" -> {
        RunPlan less = this;
        for (String name : value.split(",", -1)) {
          less = less.without(FaultKind.valueOf(name.toUpperCase(Locale.ROOT)));
        }
        yield less;
      }
      default -> throw new IllegalArgumentException(flag);
    };
  }

  /// The flags that make this plan.
  public String flags() {
    StringBuilder flags = new StringBuilder("--from " + seed);
    if (bug != InjectedBug.NONE) {
      flags.append(" --bug ").append(bug.name().toLowerCase(Locale.ROOT));
    }
    if (!looksAtDisks) {
      flags.append(" --blind");
    }
    nodes.ifPresent(number -> flags.append(" --nodes ").append(number));
    clients.ifPresent(number -> flags.append(" --clients ").append(number));
    if (horizon != HORIZON) {
      flags.append(" --horizon ").append(horizon);
    }
    if (!without.isEmpty()) {
      flags.append(" --without ");
      flags.append(
          without.stream()
              .map(kind -> kind.name().toLowerCase(Locale.ROOT))
              .collect(Collectors.joining(",")));
    }
    return flags.toString();
  }
}
