package dengine.testkit.simulation.life;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// Records which features have met. Two features meet if they take effect in the same step, or in
/// two consecutive ones.
final class Pairs {
  private final Map<Feature, Set<Feature>> partners = new EnumMap<>(Feature.class);
  private Set<Feature> previous = EnumSet.noneOf(Feature.class);
  private Set<Feature> current = EnumSet.noneOf(Feature.class);

  void reach(Feature feature) {
    current.add(feature);
  }

  void reachIf(boolean hasTakenEffect, Feature feature) {
    if (hasTakenEffect) {
      reach(feature);
    }
  }

  void endStep() {
    previous.addAll(current);
    for (Feature feature : previous) {
      partnersOf(feature).addAll(previous);
    }
    previous = current;
    current = EnumSet.noneOf(Feature.class);
  }

  /// The last step of one life does not meet the first step of the next.
  void endLife() {
    endStep();
    previous.clear();
  }

  /// Adds the pairs of other lives.
  void addAll(Pairs other) {
    other.partners.forEach((feature, met) -> partnersOf(feature).addAll(met));
  }

  private Set<Feature> partnersOf(Feature feature) {
    return partners.computeIfAbsent(feature, unused -> EnumSet.noneOf(Feature.class));
  }

  List<Feature> unreached() {
    return Stream.of(Feature.values()).filter(it -> !partners.containsKey(it)).toList();
  }

  /// Counts the pairs that have met, and lists all others.
  String report() {
    StringBuilder lines = new StringBuilder();
    int count = Feature.values().length;
    int all = count * (count - 1) / 2;
    int reached = all;
    for (Feature one : Feature.values()) {
      Set<Feature> met = partners.getOrDefault(one, Set.of());
      List<Feature> missed =
          Stream.of(Feature.values())
              .filter(it -> it.compareTo(one) > 0 && !met.contains(it))
              .toList();
      reached -= missed.size();
      if (!missed.isEmpty()) {
        lines.append("\n").append(one).append(" has not met ").append(missed);
      }
    }
    return "%d of the %d pairs of %d features have met%s".formatted(reached, all, count, lines);
  }
}
