package dengine.grpc.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.proto.v1.ArchiveStatus;
import dengine.proto.v1.BackupStatus;
import dengine.proto.v1.StatusResponse;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class BackupSummaryTest {

  @Test
  void aBackupThatHangsIsReportedAsOverdue() {
    assertThat(problem(24, Optional.of("a.snap"), 24)).isEmpty();
    assertThat(problem(24, Optional.of("a.snap"), 27)).contains("3 h overdue");
    assertThat(problem(24, Optional.empty(), 1)).contains("60 min overdue");
    assertThat(problem(0, Optional.empty(), 1)).isEmpty();
  }

  @Test
  void anArchiveIsAProblemIfItFailsOrIsOld() {
    var archive = ArchiveStatus.newBuilder().setDirectory("log").setContinuesBackup(true);

    assertThat(with(archive.setAgeMs(9000)).problem()).isEmpty();
    assertThat(with(archive.setAgeMs(180_000)).problem().orElseThrow())
        .contains("the last 3 min cannot be restored", "responds");
    assertThat(with(archive.setContinuesBackup(false)).problem().orElseThrow())
        .contains("does not continue a backup");
    assertThat(with(archive.setAgeMs(0).setFailure("full")).problem())
        .contains("archiving failed: full");
    assertThat(with(archive.setGaps(2)).last()).endsWith("(gaps since the node started: 2)");
  }

  @Test
  void aLossIsAProblemButHidesNoFailure() {
    var backup = BackupStatus.newBuilder().setIntervalMs(1000).setLastFile("a").setLoss("lost");

    assertThat(of(backup).problem()).contains("lost");
    assertThat(of(backup).isFailing()).isFalse();
    assertThat(of(backup.setAgeMs(7_200_000)).problem().orElseThrow()).contains("overdue", "lost");
    assertThat(of(backup.clearLastFile()).problem())
        .contains("no backup is left, so nothing can be restored; lost");
    backup.clearLoss().setArchive(ArchiveStatus.newBuilder().setBackupMissing(true));
    assertThat(of(backup).problem()).contains("no backup is left, so nothing can be restored");
  }

  @Test
  void theLastGapIsNamedOnlyIfAnOlderMomentCanBeRestored() {
    var backup = BackupStatus.newBuilder().setLastFile("a").setOldestMomentMs(60_000);

    backup.getArchiveBuilder().setUnbrokenSinceMs(60_000);
    assertThat(of(backup).last()).endsWith("can be restored: 1970-01-01T00:01:00Z");
    backup.getArchiveBuilder().setUnbrokenSinceMs(120_000);
    assertThat(of(backup).last()).endsWith("the archive has no gap since 1970-01-01T00:02:00Z");
  }

  @Test
  void theLastBackupOfAnOlderReleaseIsNotCalledTheOneThatTheArchiveContinues() {
    var backup = BackupStatus.newBuilder().setLastFile("a");
    backup.getArchiveBuilder().setDirectory("log").setContinuesBackup(true).setAgeMs(9000);

    assertThat(of(backup).lines()).contains("archived up to 9 s ago: log");
    assertThat(of(backup.setOldestMomentMs(1)).lines())
        .contains("archived up to 9 s ago, continuing that backup: log");
  }

  private static BackupSummary of(BackupStatus.Builder backup) {
    return BackupSummary.of(StatusResponse.newBuilder().setBackup(backup).build()).orElseThrow();
  }

  private static BackupSummary with(ArchiveStatus.Builder archive) {
    return new BackupSummary(
        Duration.ofHours(1),
        Optional.of("a.snap"),
        Duration.ZERO,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.of(archive.build()));
  }

  private static String problem(int intervalHours, Optional<String> file, int ageHours) {
    return new BackupSummary(
            Duration.ofHours(intervalHours),
            file,
            Duration.ofHours(ageHours),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty())
        .problem()
        .orElse("");
  }
}
