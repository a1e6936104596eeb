package dengine.engine.loop;

import dengine.engine.application.ServiceRelease;
import dengine.engine.replica.MemberReleases;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Describes a [Rollout] for the leader's status.
final class ReleaseWarnings {

  /// Whether leadership will move to another release.
  enum Outlook {
    NONE_NEWER("leadership stays, because no voter's release is newer than the leader's"),
    CHOSEN("leadership stays after a manual transfer; to move it, run 'dengine transfer NODE'"),
    ENDS_ROLLBACK(
        "leadership stays, because you cannot roll back once the newer release has led; to move"
            + " it, run 'dengine transfer NODE'"),
    OUTRANKED("leadership stays, because the other nodes are drained or have a lower priority"),
    AWAITS_INDEX("leadership stays until the indexes of the newer release are ready"),
    MINORITY("leadership moves once a majority of the voters runs the newer release"),
    DIFFERENT("leadership stays until a majority of the voters runs another release"),
    MOVING("leadership moves as soon as a node with another release can take over");

    private final String text;

    Outlook(String text) {
      this.text = text;
    }
  }

  private ReleaseWarnings() {}

  /// A standalone server that does not lead causes no warning, because it may be a tiebreaker.
  static List<String> of(int leader, MemberReleases releases, Outlook outlook) {
    ServiceRelease own = releases.of(leader).orElseThrow();
    Map<String, List<Integer>> byRelease = new LinkedHashMap<>();
    Map<String, List<Integer>> byMissingService = new TreeMap<>();
    releases
        .all()
        .forEach(
            (id, release) -> {
              if (id == leader || !release.is(ServiceRelease.Trait.SERVER)) {
                add(byRelease, release.services().isEmpty() ? "no services" : release.name(), id);
              }
              release.services().stream()
                  .filter(service -> !own.services().contains(service))
                  .forEach(service -> add(byMissingService, service, id));
            });
    if (byRelease.size() == 1) {
      return List.of();
    }
    List<String> warnings = new ArrayList<>();
    warnings.add(
        byRelease.entrySet().stream()
            .map(it -> it.getKey() + " on " + nodes(it.getValue()))
            .collect(
                Collectors.joining(
                    "; ", "the application's releases differ (", "): " + outlook.text)));
    byMissingService.forEach(
        (service, ids) ->
            warnings.add(
                "the leader lacks the service \"%s\" of %s, which is therefore unavailable"
                    .formatted(service.replaceAll("\\p{C}", "?"), nodes(ids))));
    return List.copyOf(warnings);
  }

  private static void add(Map<String, List<Integer>> groups, String key, int id) {
    groups.computeIfAbsent(key, unused -> new ArrayList<>()).add(id);
  }

  private static String nodes(List<Integer> ids) {
    return (ids.size() == 1 ? "node " : "nodes ")
        + ids.stream().map(String::valueOf).collect(Collectors.joining(", "));
  }
}
