package dengine.archtest;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Requires that the dependencies between packages that lie on a cycle are exactly the known ones.
/// A known dependency that is no longer on a cycle is a violation too, so the list has to shrink
/// with the cycles and cannot hide a new one later.
final class PackageCycles extends ArchCondition<JavaClass> {

  private final Set<String> known;

  /// For each package, the packages it uses, each with one dependency as an example.
  private final Map<String, Map<String, Dependency>> uses = new TreeMap<>();

  /// @param known dependencies in the form `from.package -> to.package`
  PackageCycles(Set<String> known) {
    super("be in packages that form no new cycle");
    this.known = known;
  }

  @Override
  public void check(JavaClass type, ConditionEvents events) {
    var targets = uses.computeIfAbsent(type.getPackageName(), _ -> new TreeMap<>());
    for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
      String target = dependency.getTargetClass().getBaseComponentType().getPackageName();
      if (!target.equals(type.getPackageName())) {
        targets.putIfAbsent(target, dependency);
      }
    }
  }

  @Override
  public void finish(ConditionEvents events) {
    Set<String> obsolete = new TreeSet<>(known);
    uses.forEach(
        (from, targets) ->
            targets.forEach(
                (to, example) -> {
                  String edge = from + " -> " + to;
                  if (reaches(to, from) && !obsolete.remove(edge)) {
                    report(events, edge + " is part of a new cycle: " + example.getDescription());
                  }
                }));
    obsolete.forEach(edge -> report(events, edge + " is no longer on a cycle: remove the entry"));
  }

  private boolean reaches(String start, String goal) {
    Set<String> seen = new HashSet<>();
    Deque<String> open = new ArrayDeque<>(Set.of(start));
    while (!open.isEmpty()) {
      uses.getOrDefault(open.pop(), Map.of()).keySet().stream()
          .filter(seen::add)
          .forEach(open::push);
    }
    return seen.contains(goal);
  }

  private static void report(ConditionEvents events, String message) {
    events.add(SimpleConditionEvent.violated(message, message));
  }
}
