package dengine.embedded.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.embedded.backup.archive.ArchiveFile;
import dengine.embedded.backup.archive.Target;
import dengine.engine.file.PortableFiles;
import dengine.engine.spi.StorageException;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What a node reports when its backup volume loses files, hangs or fills up.
@Tag("medium")
final class BackupVolumeTest extends BackedUpNode {

  @Test
  void theLossOfEverythingIsStillReportedAfterTheNextBackup() throws IOException {
    start(continuous());
    Instant before = replayableSince(backups().getFirst());

    Files.move(directory(), root.resolve("gone"));

    until(() -> !backups().isEmpty() && lastFile().equals(backups().getLast().toString()));
    Instant since = replayableSince(Path.of(lastFile()));
    assertThat(summary().oldest()).contains(since);
    assertThat(since).isAfter(before);
    assertThat(summary().isFailing()).isFalse();
    assertThat(problem()).startsWith("backups and files of the archive were found deleted");
  }

  @Test
  void afterTheLossOfTheArchiveTheStatusNamesTheBackupThatItContinues() throws IOException {
    start(continuous());
    Path scheduled = backups().getFirst();
    var _ = replayableSince(scheduled);

    Files.move(archive().path(), root.resolve("gone"));

    until(() -> backups().size() == 2 && status().getContinuesBackup());
    Instant since = replayableSince(Path.of(lastFile()));
    assertThat(lastFile()).isEqualTo(afterGap().toString());
    assertThat(plan(scheduled, new Target.Latest()).obstacle()).isPresent();
    assertThat(summary().oldest().orElseThrow()).isBefore(since);
    assertThat(problem()).startsWith("files of the archive were found deleted");

    stopSchedule.run();
    startSchedule(continuous());
    assertThat(replayableSince(afterGap())).isEqualTo(since);
    assertThat(lastFile()).isEqualTo(afterGap().toString());
  }

  @Test
  void aMovedBackupKeepsItsArchiveWhenItIsReplaced() throws IOException {
    start(continuous());
    Path first = backups().getFirst();
    Instant before = replayableSince(first);
    var _ = putAndArchive();
    var _ = putAndArchive();
    var files = archive().files();

    Files.move(first, root.resolve("moved"));
    until(() -> backups().size() == 1 && summary().oldest().filter(before::isBefore).isPresent());
    Files.move(root.resolve("moved"), first);

    until(() -> problem().isEmpty());
    assertThat(archive().files()).containsAll(files);
    assertThat(plan(first, new Target.Latest()).obstacle()).isEmpty();
  }

  @Test
  void retentionMovesTheOldestMomentAndIsNoLoss() throws IOException {
    gapInterval = SHORT;
    start(continuous().set("backup.interval", "1s").set("backup.retain", "2"));
    Path first = backups().getFirst();
    Instant before = replayableSince(first);

    until(() -> putAndArchive() > 0 && Files.notExists(first));

    until(() -> summary().oldest().orElseThrow().isAfter(before));
    assertThat(problem()).isEmpty();
    assertThat(status().getGaps()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"backup", "archive"})
  void damageFromBeforeAStartDoesNotCountAsRestorable(String damaged) throws IOException {
    start(continuous());
    Path first = backups().getFirst();
    Instant before = replayableSince(first);
    long lost = putAndArchive();
    long later = putAndArchive();
    stopSchedule.run();
    startSchedule(continuous().set("backup.interval", "1s"));
    until(() -> !lastFile().isEmpty());
    until(() -> SavedBackup.read(Path.of(lastFile()), Instant.now()).index() >= later);
    stopSchedule.run();
    if (damaged.equals("backup")) {
      byte[] bytes = Files.readAllBytes(first);
      bytes[bytes.length / 2] ^= 1;
      Files.write(first, bytes);
    } else {
      ArchiveFile file =
          archive().files().stream().filter(it -> it.lastIndex() >= lost).findFirst().orElseThrow();
      Files.delete(archive().pathOf(file));
    }

    startSchedule(continuous());

    until(() -> !lastFile().isEmpty());
    Instant since = replayableSince(Path.of(lastFile()));
    assertThat(since).isAfter(before);
    // A gap in the archive leaves the first backup itself restorable.
    assertThat(summary().oldest().orElseThrow().isBefore(since))
        .isEqualTo(damaged.equals("archive"));
  }

  @Test
  void withoutAnArchiveTheOldestMomentIsThatOfTheOldestBackup() throws IOException {
    start(continuous());
    stopSchedule.run();
    PortableFiles.deleteTree(archive().path());
    Path copy = Files.copy(backups().getFirst(), root.resolve("copy"));
    Path older = backdate(copy, Duration.ofMinutes(10));
    Instant between = Instant.now().minusSeconds(300);
    startSchedule(scheduled());
    until(() -> summary().oldest().filter(between::isAfter).isPresent());

    Files.delete(older);

    until(() -> summary().oldest().filter(between::isBefore).isPresent());
    assertThat(problem()).startsWith("backups were found deleted");
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void aVolumeThatHangsDuringABackupIsReportedWhileTheNodeServes(String store) throws IOException {
    startNode(node().set("storage.state_machine", store));
    startSchedule(scheduled().set("backup.interval", "1s"));
    until(() -> !lastFile().isEmpty());

    disk.hang();
    until(() -> disk.hungCalls() == 1);
    space.hang();

    until(() -> problem().contains(directory() + " has not responded for "));
    long missed = put();
    engine.node().snapshot().join();
    assertThat(put()).isGreaterThan(missed);
    assertThat(summary().isFailing()).isTrue();

    space.respond();
    disk.respond();
    until(() -> problem().isEmpty() && reach(Path.of(lastFile())) >= missed);
  }

  @Test
  void anArchiveContinuesABackupAgainAfterItsVolumeHasHung() throws IOException {
    start(continuous());

    space.hang();
    until(() -> problem().contains(" has not responded for "));
    until(() -> space.hungCalls() == 2); // the probe and the archiver
    compactPastAWrite();
    space.respond();

    until(() -> backups().size() == 2 && status().getContinuesBackup() && problem().isEmpty());
    var _ = replayableSince(Path.of(lastFile()));
  }

  @Test
  void aVolumeThatFillsUpDuringWritesIsReportedAndKeepsItsBackups() throws IOException {
    start(continuous().set("backup.interval", "1s"));

    rejectsWrites = true;

    until(() -> problem().matches("the backup failed: .*No space.*archiving failed: No space.*"));
    List<Path> kept = backups();
    long missed = put();
    long failures = schedule.failures();
    until(() -> schedule.failures() > failures);
    assertThat(backups()).isEqualTo(kept).contains(Path.of(lastFile()));

    rejectsWrites = false;
    until(() -> problem().isEmpty() && reach(Path.of(lastFile())) >= missed);
    assertThat(backups()).containsAll(kept);
  }

  @Test
  void anUncheckedFailureOfASurveyDoesNotEndTheBackups() throws IOException {
    surveyWith(
        () -> {
          throw new DirectoryIteratorException(new IOException("Stale file handle"));
        });

    Files.delete(backups().getFirst());

    until(() -> backups().size() == 1);
  }

  @Test
  void aListingThatMissesAFileWhileItIsPublishedIsNoGap() throws IOException {
    surveyWith(
        () -> {
          long missed = putAndArchive();
          var _ = putAndArchive();
          List<ArchiveFile> files = archive().files();
          var hidden = files.stream().filter(it -> it.lastIndex() >= missed).toList().getFirst();
          return files.stream().filter(it -> !it.equals(hidden)).map(archive()::pathOf).toList();
        });

    assertThat(status().getGaps()).isZero();
    assertThat(backups()).hasSize(1);
    assertThat(problem()).isEmpty();
  }

  /// Starts a node, lets one of its surveys see this listing, and waits for later surveys.
  private void surveyWith(Callable<List<Path>> listing) {
    gapInterval = SHORT;
    start(continuous());
    awaitListings(); // those of the first backup's retention
    nextListing.set(listing);
    until(() -> nextListing.get() == null);
    awaitListings();
  }

  private void awaitListings() {
    int before = disk.listings();
    until(() -> disk.listings() > before + 5);
  }

  @Test
  void aBackupThatIsDueAfterAStartDoesNotWaitForTheSurvey() throws IOException {
    start(continuous());
    stopSchedule.run();
    var _ = backdate(backups().getFirst(), Duration.ofHours(2));

    disk.hang();
    startSchedule(scheduled());

    until(() -> disk.hungCalls() == 1);
    assertThat(summary().oldest()).isEmpty();
    disk.respond();
    until(() -> summary().oldest().isPresent());
  }

  /// Returns the moment since which the status says that the archive has no gap. Checks that some
  /// backup can be replayed to that moment and to the end, and the given one up to a new write.
  private Instant replayableSince(Path backup) throws IOException {
    until(() -> summary().unbrokenSince().isPresent());
    Instant since = summary().unbrokenSince().orElseThrow();
    assertThat(backups()).anyMatch(it -> reaches(it, since));
    long last = putAndArchive();
    assertThat(reach(backup)).isGreaterThanOrEqualTo(last);
    return since;
  }

  private boolean reaches(Path backup, Instant moment) {
    try {
      return plan(backup, new Target.Time(moment)).obstacle().isEmpty()
          && plan(backup, new Target.Latest()).obstacle().isEmpty();
    } catch (IOException | StorageException unreadable) {
      return false;
    }
  }
}
