package dengine.spring;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/// The application's health according to Actuator, for both Spring Boot 3 and 4.
@FunctionalInterface
interface ApplicationHealth {

  /// The indicator `dengine` fails on all instances at once during an election, which must not
  /// empty the registry. An instance that stays cut off expires anyway. The availability states
  /// arrive sooner as events.
  Set<String> IGNORED = Set.of("dengine", "readinessState", "livenessState");

  /// The status codes with which an instance must not get calls.
  Set<String> FAILING = Set.of("DOWN", "OUT_OF_SERVICE");

  /// Runs the health indicators, and returns the names of those that make the application
  /// unhealthy.
  List<String> failures();

  /// Picks the failures from a report.
  ///
  /// @param overall the aggregated status code, which follows the application's order of statuses
  static <C> List<String> failures(
      String overall, Map<String, C> components, Function<C, String> status) {
    if (!FAILING.contains(overall)) {
      return List.of();
    }
    return components.entrySet().stream()
        .filter(one -> !IGNORED.contains(one.getKey()))
        .filter(one -> FAILING.contains(status.apply(one.getValue())))
        .map(Map.Entry::getKey)
        .toList();
  }
}
