package dengine.engine;

import dengine.engine.spi.Placement;
import dengine.raft.Membership;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Which failures a cluster would survive, as its leader sees it.
///
/// @param failures how many more voters can fail before the quorum is lost
/// @param criticalZones the zones that hold at least half of the voters, so that the others cannot
///     form a quorum
public record FaultTolerance(int failures, List<String> criticalZones) {

  /// Makes an unmodifiable copy of `criticalZones`.
  public FaultTolerance {
    criticalZones = List.copyOf(criticalZones);
  }

  /// Evaluates a configuration. During a membership change, both sets of voters need a quorum.
  public static FaultTolerance of(
      Membership members, Predicate<Integer> isHealthy, Map<Integer, Placement> placements) {
    IntFunction<String> zoneOf = id -> placements.getOrDefault(id, Placement.DEFAULT).zone();
    List<String> critical =
        members.members().stream()
            .map(zoneOf::apply)
            .distinct()
            .filter(zone -> !zone.isEmpty() && members.voters().size() > 1)
            .filter(zone -> spare(members, id -> !zoneOf.apply(id).equals(zone)) < 0)
            .toList();
    return new FaultTolerance(Math.max(0, spare(members, isHealthy)), critical);
  }

  private static int spare(Membership members, Predicate<Integer> counts) {
    return Stream.of(members.voters(), members.outgoing())
        .filter(voters -> !voters.isEmpty())
        .mapToInt(voters -> (int) voters.stream().filter(counts).count() - voters.size() / 2 - 1)
        .min()
        .orElse(0);
  }
}
