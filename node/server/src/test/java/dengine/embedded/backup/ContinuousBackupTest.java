package dengine.embedded.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.embedded.backup.archive.ArchiveFile;
import dengine.embedded.tools.direct.DirectTools;
import dengine.embedded.tools.erase.NodeEraser;
import dengine.engine.file.PortableFiles;
import dengine.storage.file.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ContinuousBackupTest extends BackedUpNode {
  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void aCleanStopArchivesTheLastWriteInPrivateFiles(String store) throws IOException {
    startNode(continuous().set("storage.state_machine", store));
    until(() -> !backups().isEmpty());

    long last = put();
    engine.close();

    assertThat(reach(backups().getFirst())).isGreaterThanOrEqualTo(last);
    assertThat(permissions(archive().path())).isEqualTo("rwx------");
    for (Path file : Disk.system().list(archive().path())) {
      assertThat(permissions(file)).isEqualTo("rw-------");
    }
  }

  @Test
  void aRestartContinuesTheSameBackup() throws IOException {
    start(continuous());
    stop();

    start(continuous());
    long last = putAndArchive();

    assertThat(backups()).hasSize(1);
    assertThat(reach(backups().getFirst())).isGreaterThanOrEqualTo(last);
  }

  @Test
  @Tag("medium")
  void aHungDiskHoldsBackNeitherWritesNorTheLogAndItsGapGetsABackup() throws IOException {
    start(continuous().set("backup.retain", "1"));
    Path scheduled = backups().getFirst();

    causeGap();

    until(() -> backups().size() == 2 && status().getContinuesBackup());
    long last = putAndArchive();
    assertThat(reach(afterGap())).isGreaterThanOrEqualTo(last);
    assertThat(reach(scheduled)).isLessThan(last);
    assertThat(lastFile()).isEqualTo(afterGap().toString());
    assertThat(summary().loss()).isEmpty();
  }

  @Test
  @Tag("medium")
  void aSecondGapWaitsForItsBackupEvenAcrossARestartAndShowsInTheAge() throws IOException {
    start(continuous());
    causeGap();
    until(() -> backups().size() == 2 && status().getContinuesBackup());

    causeGap();
    until(() -> !status().getContinuesBackup() && status().getAgeMs() > 1000);
    until(() -> status().getGaps() == 2);
    stop();
    startNode(node());
    startSchedule(continuous());
    var _ = putAndArchive();
    until(() -> status().getAgeMs() > 2000);
    assertThat(backups()).hasSize(2);
    stop();

    gapInterval = SHORT;
    start(continuous());
    assertThat(backups()).hasSize(3);
  }

  @Test
  @Tag("medium")
  void aHungDiskDoesNotPreventAStop() {
    maxWait = SHORT;
    disk.hang();
    startNode(node());
    startSchedule(continuous());
    until(() -> disk.hungCalls() == 2); // the archive and the backup

    stopSchedule.run();
    engine.close();

    assertThat(engine.node().terminated()).isCompleted();
    disk.respond();
    until(
        () ->
            Thread.getAllStackTraces().keySet().stream()
                .noneMatch(it -> it.getName().matches("dengine-(archive|backup).*")));
  }

  @Test
  @Tag("medium")
  void aFullDiskStopsTheArchiveWhileBackupsStillShortenIt() throws IOException {
    start(continuous().set("backup.interval", "1s").set("backup.retain", "1"));
    var _ = putAndArchive();

    freeBytes = BackupSpace.RESERVED_BYTES + (1 << 20);
    until(() -> status().getFailure().contains("257 MiB are free"));
    long missed = put();
    until(() -> archive().files().size() == 1);
    assertThat(archive().files().getLast().lastIndex()).isLessThan(missed);
    assertThat(schedule.failures()).isZero();

    freeBytes = Long.MAX_VALUE;
    var _ = putAndArchive();
    until(() -> status().getFailure().isEmpty() && status().getContinuesBackup());
  }

  @Test
  @Tag("medium")
  void aLostDirectoryGetsANewBackupEvenOnAnIdleNode() throws IOException {
    start(continuous());

    Files.move(directory(), root.resolve("gone"));

    until(() -> !backups().isEmpty() && status().getContinuesBackup());
    long last = putAndArchive();
    assertThat(reach(backups().getLast())).isGreaterThanOrEqualTo(last);
  }

  @Test
  @Tag("medium")
  void aFileThatIsDeletedFromTheMiddleCausesABackup() throws IOException {
    gapInterval = SHORT;
    start(continuous());
    long lost = putAndArchive();
    int listings = disk.listings();
    until(() -> disk.listings() > listings + 1);
    var _ = putAndArchive();

    ArchiveFile file =
        archive().files().stream().filter(it -> it.lastIndex() >= lost).findFirst().orElseThrow();
    Files.delete(archive().pathOf(file));

    until(() -> backups().size() == 2);
    long last = putAndArchive();
    assertThat(reach(afterGap())).isGreaterThanOrEqualTo(last);
  }

  @Test
  @Tag("medium")
  void anArchiveThatWasTurnedOffExpiresWithItsBackups() {
    start(continuous());
    var _ = putAndArchive();
    stop();

    startNode(
        continuous()
            .set("backup.continuous", "false")
            .set("backup.interval", "1s")
            .set("backup.retain", "1"));

    until(() -> Files.notExists(archive().path()));
  }

  @Test
  @Tag("medium")
  void erasingWaitsForAnArchiverThatIsBehind() throws IOException {
    markInterval = Duration.ofHours(1);
    start(continuous());
    var eraser = (NodeEraser) DirectTools.eraser(engine.node(), engine.store());
    eraser.beforeDroppingLog(schedule.archiver().orElseThrow()::prepareFor);
    long erased = put();

    eraser.eraseFiles(eraser.purge(LONG).join().getIndex(), LONG).join();
    long last = put();
    stopSchedule.run();

    assertThat(engine.node().status().history().firstIndex()).isGreaterThan(erased);
    assertThat(reach(backups().getFirst())).isGreaterThanOrEqualTo(last);
  }

  @Test
  @Tag("medium")
  void aLowerRetentionTakesEffectWithoutSpaceForABackup() throws IOException {
    start(continuous().set("backup.interval", "1s"));
    until(() -> putAndArchive() > 0 && backups().size() >= 3);
    stopSchedule.run();
    List<Path> before = backups().stream().sorted().toList();
    ArchiveFile oldest = archive().files().getFirst();
    byte[] intact = Files.readAllBytes(before.getLast());
    Files.writeString(before.getLast(), "corrupt");

    freeBytes = 0;
    startSchedule(continuous().set("backup.interval", "1s").set("backup.retain", "1"));
    until(() -> schedule.failures() > 1);
    assertThat(backups()).as("while the newest is unreadable").hasSameElementsAs(before);
    Files.write(before.getLast(), intact);

    until(() -> backups().size() == 1 && !archive().files().contains(oldest));
    assertThat(backups()).containsExactly(before.getLast());
  }

  @Test
  @Tag("medium")
  void turningItOnCausesABackupButIsNoGap() throws IOException {
    startNode(continuous().set("backup.continuous", "false"));
    until(() -> backups().size() == 1);
    stop();

    start(continuous());

    assertThat(backups()).hasSize(2);
    assertThat(status().getGaps()).isZero();
  }

  @Test
  @Tag("medium")
  void aDeletedBackupIsReportedAndReplacedOncePerInterval() throws IOException {
    gapInterval = SHORT;
    start(continuous());

    Files.delete(backups().getFirst());
    until(() -> backups().size() == 1 && status().getContinuesBackup());
    Files.delete(afterGap());
    until(() -> status().getBackupMissing());
    int files = archive().files().size();
    until(() -> archive().files().size() > files + 20);

    assertThat(backups()).isEmpty();
    assertThat(status().getContinuesBackup()).isFalse();
  }

  @Test
  @Tag("medium")
  void aFileThatIsCorruptedWhileTheNodeIsDownCausesABackup() throws IOException {
    start(continuous());
    long lost = putAndArchive();
    var _ = putAndArchive();
    stop();
    ArchiveFile file =
        archive().files().stream().filter(it -> it.lastIndex() >= lost).findFirst().orElseThrow();
    Files.write(archive().pathOf(file), new byte[file.bytes()]);

    start(continuous());

    assertThat(backups()).hasSize(2);
    assertThat(status().getGaps()).isOne();
  }

  @Test
  @Tag("medium")
  void whatWasArchivedStillCountsAfterARestartAndAGap() {
    start(continuous());
    until(() -> millisBeyondBackup() > 1500);
    stopSchedule.run();

    freeBytes = 0; // for neither a new file nor a backup
    startSchedule(continuous());
    until(() -> status().getContinuesBackup());
    assertThat(millisBeyondBackup()).isGreaterThan(1000);

    freeBytes = Long.MAX_VALUE;
    var _ = putAndArchive();
    causeGap();
    until(() -> backups().size() == 2 && status().getContinuesBackup());
    long atGapBackup = schedule.age().toMillis();
    until(() -> millisBeyondBackup() > atGapBackup + 1000);
    causeGap();
    until(() -> !status().getContinuesBackup());
    assertThat(millisBeyondBackup()).isGreaterThan(atGapBackup);
  }

  @Test
  @Tag("medium")
  void onTheDataDiskTheArchiveAndTheBackupsLeaveTheSpaceOfTheNode() {
    freeBytes = BackupSpace.RESERVED_BYTES + (100 << 20);
    start(continuous().set("backup.interval", "1s"));
    var _ = putAndArchive();

    isOnDataDisk = true;

    until(() -> problem().matches("the backup failed: .*same disk.*archiving failed.*same disk.*"));
    isOnDataDisk = false;
    var _ = putAndArchive();
    until(() -> problem().isEmpty());
  }

  @Test
  @Tag("medium")
  void aFullDiskIsReportedWhileTheNodeServesAndKeepsItsBackups() throws IOException {
    start(continuous().set("backup.interval", "1s"));

    freeBytes = 0;
    until(() -> problem().matches("the backup failed: 0 MiB are free.*archiving failed: 0 MiB.*"));
    List<Path> kept = backups();
    long missed = put();
    long failures = schedule.failures();
    until(() -> schedule.failures() > failures);
    assertThat(backups()).isNotEmpty().isEqualTo(kept);

    freeBytes = Long.MAX_VALUE;
    until(() -> problem().isEmpty() && reach(backups().getLast()) >= missed);
  }

  @Test
  @Tag("medium")
  void aBackupThatHangsIsReportedAsOverdueWhileTheNodeServes() throws IOException {
    start(continuous());
    stopSchedule.run();
    backdate(backups().getFirst(), Duration.ofHours(2));

    disk.hang();
    startSchedule(scheduled());

    until(() -> disk.hungCalls() == 1);
    assertThat(problem()).contains("overdue; check that backup.directory responds");
    var _ = put();
    disk.respond();
    until(() -> problem().isEmpty() && backups().size() == 2);
  }

  @Test
  @Tag("medium")
  void theStatusFollowsBackupsThatAreMovedAwayAndBack() throws IOException {
    start(continuous());
    stopSchedule.run();
    Path newest = backups().getFirst();
    Path older = backdate(Files.copy(newest, root.resolve("older")), Duration.ofMinutes(10));
    startSchedule(scheduled());
    until(() -> lastFile().equals(newest.toString()));

    Files.move(newest, root.resolve("moved"));
    until(() -> lastFile().equals(older.toString()) && schedule.age().toMinutes() >= 10);
    until(() -> problem().startsWith("backups were found deleted or moved"));

    Files.move(older, root.resolve("older"));
    until(() -> lastFile().isEmpty() && problem().startsWith("no backup is left"));

    Files.move(root.resolve("moved"), newest);
    until(() -> lastFile().equals(newest.toString()));
    assertThat(problem()).startsWith("backups were found deleted or moved");

    Files.move(root.resolve("older"), older);
    until(() -> problem().isEmpty());
    assertThat(backups()).containsExactlyInAnyOrder(older, newest);
  }

  @Test
  @Tag("medium")
  void aVolumeThatReturnsLeavesNoAlarmAndNoGapInACopy() throws IOException {
    Path volume = Files.createDirectory(root.resolve("volume"));
    Path mountPoint = Files.createDirectory(root.resolve("empty"));
    mount(volume);
    startNode(node().set("raft.snapshot.retained_log_entries", "1000"));
    startSchedule(continuous());
    until(() -> status().getContinuesBackup());
    Path first = backups().getFirst();

    mount(mountPoint);
    var _ = putAndArchive();
    until(() -> backups().size() == 1 && status().getContinuesBackup());
    var _ = putAndArchive();
    mount(volume);
    long last = putAndArchive();

    until(() -> lastFile().equals(first.toString()) && status().getContinuesBackup());
    until(() -> problem().isEmpty());
    stopSchedule.run();
    assertThat(backups()).containsExactly(first);
    copy(mountPoint, volume);
    assertThat(backups()).hasSize(2);
    for (Path backup : backups()) {
      assertThat(reach(backup)).isGreaterThanOrEqualTo(last);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("medium")
  void aCopyOfTheDataDirectoryLeavesTheOriginalsBackupsAlone(boolean hasId) throws IOException {
    start(continuous());
    stop();
    List<Path> before = backups();
    List<ArchiveFile> archived = archive().files();
    copy(root.resolve("data"), root.resolve("copy"));
    if (!hasId) {
      Files.deleteIfExists(root.resolve("copy/BACKUP_ID"));
    }

    data = "copy";
    start(continuous().set("backup.interval", "1s").set("backup.retain", "1"));
    until(() -> !before.contains(Path.of(lastFile())) && !lastFile().isEmpty());
    String copysArchive = status().getDirectory();
    stop();
    start(continuous());
    assertThat(status().getDirectory()).isEqualTo(copysArchive);
    stop();

    assertThat(backups()).containsAll(before);
    assertThat(archive().files()).isEqualTo(archived);
    data = "data";
    start(continuous());
    long last = putAndArchive();
    assertThat(reach(before.getFirst())).isGreaterThanOrEqualTo(last);
  }

  @Test
  @Tag("medium")
  void aDirectoryWithoutAnIdIsACopyIfItsBackupsAreAheadOfIt() throws IOException {
    start(continuous());
    stop();
    forgetWriter();
    copy(root.resolve("data"), root.resolve("copy"));
    start(continuous().set("backup.interval", "1s").set("backup.retain", "1"));
    long last = LongStream.range(0, 5).map(_ -> putAndArchive()).max().orElseThrow();
    until(() -> SavedBackup.read(Path.of(lastFile()), Instant.now()).index() >= last);
    stop();
    forgetWriter();
    List<Path> before = backups();

    data = "copy";
    start(continuous().set("backup.interval", "1s").set("backup.retain", "1"));
    until(() -> !before.contains(Path.of(lastFile())) && !lastFile().isEmpty());
    stop();

    assertThat(backups()).containsAll(before);
  }

  @Test
  @Tag("medium")
  void aDirectoryWithoutAnIdIsACopyIfItIsNewerThanItsBackups() throws IOException {
    start(continuous());
    stop();
    forgetWriter();
    var _ = backdate(backups().getFirst(), Duration.ofMinutes(10));

    start(continuous());

    assertThat(status().getDirectory()).isNotEqualTo(archive().path().toString());
  }

  @Test
  @Tag("medium")
  void anUpgradedAndThenRenamedDirectoryContinuesItsBackups() throws IOException {
    start(continuous());
    stop();
    forgetWriter();
    start(continuous());
    stop();

    Files.move(root.resolve("data"), root.resolve("renamed"));
    data = "renamed";
    start(continuous());

    long last = putAndArchive();
    assertThat(backups()).hasSize(1);
    assertThat(reach(backups().getFirst())).isGreaterThanOrEqualTo(last);
  }

  @Test
  @Tag("medium")
  void aCloneOfTheWholeDiskWritesNothingWhileItsOriginalRuns() throws IOException {
    start(continuous());
    ScheduledBackups original = schedule;
    Runnable stopOriginal = stopSchedule;
    List<Path> before = backups();

    startSchedule(continuous().set("backup.interval", "1s").set("backup.retain", "1"));

    try {
      until(() -> problem().matches(".*another process.*archiving failed: another process.*"));
      assertThat(backups()).isEqualTo(before);
      assertThat(original.archiveFailures()).isZero();
    } finally {
      stopOriginal.run();
    }
    until(() -> problem().isEmpty());
  }

  /// Leaves the files that release 0.7.0 writes.
  private void forgetWriter() throws IOException {
    Files.deleteIfExists(root.resolve(data).resolve("BACKUP_ID"));
    for (Path file : Disk.system().list(directory())) {
      if (file.getFileName().toString().startsWith(".writer-")) {
        PortableFiles.deleteTree(file);
      }
    }
  }
}
