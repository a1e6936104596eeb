package dengine.embedded.http.console;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dengine.grpc.admin.BackupSummary;
import dengine.grpc.admin.MemberStatuses.Report;
import dengine.grpc.admin.MemberStatuses.Responded;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Describes the members' backups. It remembers who takes them, because a member that has stopped
/// cannot say so. Not thread-safe.
final class MemberBackups {

  /// Whether each member took backups when it last responded.
  private final Map<Integer, Boolean> takesBackups = new HashMap<>();

  /// Adds a row for each member that takes backups or may do so, and the warnings about them.
  void addTo(JsonObject json, List<Report> reports) {
    takesBackups.keySet().retainAll(reports.stream().map(it -> it.member().id()).toList());
    JsonArray rows = new JsonArray();
    List<String> warnings = new ArrayList<>();
    for (Report report : reports) {
      int id = report.member().id();
      if (report instanceof Responded responded) {
        Optional<BackupSummary> backup =
            BackupSummary.of(responded.status()).filter(BackupSummary::isScheduled);
        takesBackups.put(id, backup.isPresent());
        backup.ifPresent(it -> rows.add(row(id, state(it), it.last())));
        backup
            .flatMap(BackupSummary::problem)
            .ifPresent(it -> warnings.add("on node " + id + ", " + it));
      } else if (!takesBackups.containsKey(id)) {
        rows.add(row(id, "unknown", "it does not respond, and may be one that takes backups"));
      } else if (takesBackups.get(id)) {
        rows.add(row(id, "unknown", "it took backups until it stopped responding"));
        warnings.add("node " + id + " takes backups, but does not respond");
      }
    }
    json.add("backups", rows);
    json.add("backupWarnings", Wire.strings(warnings.stream()));
  }

  private static String state(BackupSummary backup) {
    if (backup.isFailing()) {
      return "failing";
    }
    return backup.loss().isPresent() ? "files lost" : "scheduled";
  }

  private static JsonObject row(int id, String state, String details) {
    JsonObject json = new JsonObject();
    json.addProperty("id", id);
    json.addProperty("state", state);
    json.addProperty("details", details);
    return json;
  }
}
