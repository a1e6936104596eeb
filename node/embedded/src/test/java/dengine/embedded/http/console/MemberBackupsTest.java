package dengine.embedded.http.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dengine.api.ClusterMember;
import dengine.grpc.admin.MemberStatuses.Report;
import dengine.grpc.admin.MemberStatuses.Responded;
import dengine.grpc.admin.MemberStatuses.Silent;
import dengine.proto.v1.BackupStatus;
import dengine.proto.v1.StatusResponse;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class MemberBackupsTest {

  private final MemberBackups backups = new MemberBackups();

  @Test
  void aNodeThatTookBackupsIsReportedUntilItReturnsOrIsRemoved() {
    assertThat(warnings(scheduled(1), scheduled(2))).isEmpty();

    assertThat(warnings(silent(1), scheduled(2)))
        .containsExactly("node 1 takes backups, but does not respond");

    assertThat(warnings(scheduled(1), scheduled(2))).isEmpty();
    assertThat(warnings(scheduled(2))).isEmpty();
  }

  @Test
  void aNodeThatTookNoBackupsIsNotReported() {
    assertThat(warnings(unscheduled(1), unscheduled(2))).isEmpty();

    assertThat(warnings(silent(1), unscheduled(2))).isEmpty();
  }

  @Test
  void aNodeThatHasNeverRespondedIsNoBackupProblem() {
    assertThat(warnings(silent(1), scheduled(2))).isEmpty();

    assertThat(warnings(silent(1), unscheduled(2), silent(3))).isEmpty();
  }

  @Test
  void aLossIsAWarningButTheBackupsAreNotCalledFailing() {
    var backup = BackupStatus.newBuilder().setIntervalMs(1000).setLastFile("a").setLoss("lost");
    Report report = new Responded(member(1), StatusResponse.newBuilder().setBackup(backup).build());
    JsonObject json = new JsonObject();

    backups.addTo(json, List.of(report));

    assertThat(json.toString()).contains("\"state\":\"files lost\"", "[\"on node 1, lost\"]");
  }

  private List<String> warnings(Report... reports) {
    JsonObject json = new JsonObject();
    backups.addTo(json, List.of(reports));
    return json.getAsJsonArray("backupWarnings").asList().stream()
        .map(JsonElement::getAsString)
        .toList();
  }

  private static Report scheduled(int id) {
    var backup = BackupStatus.newBuilder().setIntervalMs(60_000).setLastFile("a.snap");
    return new Responded(member(id), StatusResponse.newBuilder().setBackup(backup).build());
  }

  private static Report unscheduled(int id) {
    return new Responded(member(id), StatusResponse.getDefaultInstance());
  }

  private static Report silent(int id) {
    return new Silent(member(id), "cannot be reached");
  }

  private static ClusterMember member(int id) {
    OptionalLong unknown = OptionalLong.empty();
    return new ClusterMember(
        id, "h:" + id, ClusterMember.Standing.VOTER, false, 0, 0, unknown, unknown);
  }
}
