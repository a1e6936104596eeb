package dengine.grpc.admin;

import dengine.proto.v1.ArchiveStatus;
import dengine.proto.v1.BackupStatus;
import dengine.proto.v1.StatusResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Describes a server's scheduled backups, in the same words for `status`, `doctor` and the
/// console.
///
/// @param interval zero if no backups are scheduled
/// @param lastFile the last good backup
/// @param age of that backup, or the uptime if there is none
/// @param failure why the latest attempt failed
/// @param oldest the oldest moment that can be restored
/// @param loss the notice of files that were deleted or moved
/// @param archive empty without `backup.continuous`
public record BackupSummary(
    Duration interval,
    Optional<String> lastFile,
    Duration age,
    Optional<String> failure,
    Optional<Instant> oldest,
    Optional<String> loss,
    Optional<ArchiveStatus> archive) {

  /// A backup whose writes hang never fails, so one that takes longer than this is reported too.
  private static final Duration MAX_DELAY = Duration.ofMinutes(30);

  /// Longer than a node waits between two backups after gaps.
  private static final Duration MAX_ARCHIVE_AGE = Duration.ofMinutes(2);

  /// Empty if the node does not report its backups.
  public static Optional<BackupSummary> of(StatusResponse status) {
    if (!status.hasBackup()) {
      return Optional.empty();
    }
    BackupStatus backup = status.getBackup();
    return Optional.of(
        new BackupSummary(
            Duration.ofMillis(backup.getIntervalMs()),
            Optional.of(backup.getLastFile()).filter(file -> !file.isEmpty()),
            Duration.ofMillis(backup.getAgeMs()),
            Optional.of(backup.getFailure()).filter(cause -> !cause.isEmpty()),
            moment(backup.getOldestMomentMs()),
            Optional.of(backup.getLoss()).filter(notice -> !notice.isEmpty()),
            Optional.of(backup.getArchive()).filter(unused -> backup.hasArchive())));
  }

  private static Optional<Instant> moment(long millis) {
    return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
  }

  /// The moment since which the archive has no gap.
  public Optional<Instant> unbrokenSince() {
    return archive.flatMap(it -> moment(it.getUnbrokenSinceMs()));
  }

  /// The warning for a cluster in which no responding member takes backups.
  ///
  /// @param silent the members that do not respond, and may be the ones that take them
  public static Optional<String> unconfirmed(List<Integer> silent) {
    if (silent.isEmpty()) {
      return Optional.empty();
    }
    String ids = silent.stream().sorted().map(String::valueOf).collect(Collectors.joining(", "));
    return Optional.of(
        (silent.size() == 1 ? "node " + ids + " does" : "nodes " + ids + " do")
            + " not respond, and no other member takes scheduled backups");
  }

  /// Whether the server has a backup directory.
  public boolean isScheduled() {
    return !interval.isZero();
  }

  /// The last good backup, the archive if there is one, and how far back they reach.
  public List<String> lines() {
    List<String> lines = new ArrayList<>(List.of(lastBackup()));
    archive.ifPresent(it -> lines.add(line(it)));
    oldest.ifPresent(it -> lines.add("oldest moment that can be restored: " + it));
    if (!unbrokenSince().equals(oldest)) {
      unbrokenSince().ifPresent(it -> lines.add("the archive has no gap since " + it));
    }
    return lines;
  }

  /// The [#lines] in one.
  public String last() {
    return String.join("; ", lines());
  }

  private String line(ArchiveStatus archive) {
    String gaps =
        archive.getGaps() == 0 ? "" : " (gaps since the node started: " + archive.getGaps() + ")";
    // Release 0.8.0 reports no oldest moment, and its archive may continue a later backup.
    String base = oldest.isPresent() ? ", continuing that backup" : "";
    return archive.getContinuesBackup()
        ? "archived up to %s ago%s: %s%s"
            .formatted(text(ageOf(archive)), base, archive.getDirectory(), gaps)
        : "the archive does not continue a backup yet: " + archive.getDirectory() + gaps;
  }

  private static Duration ageOf(ArchiveStatus archive) {
    return Duration.ofMillis(archive.getAgeMs());
  }

  private String lastBackup() {
    String none = isNoneLeft() ? "no backup" : "no backup yet";
    return lastFile
        .map(file -> "last backup " + text(age) + " ago: " + file)
        .orElse(isScheduled() ? none : "not scheduled: backup.directory is not set");
  }

  private boolean isNoneLeft() {
    return lastFile.isEmpty()
        && (loss.isPresent() || archive.filter(ArchiveStatus::getBackupMissing).isPresent());
  }

  /// What needs an operator's attention.
  public Optional<String> problem() {
    return Stream.concat(faults(), loss.stream()).reduce((first, second) -> first + "; " + second);
  }

  /// Whether the newest writes are not being backed up. An earlier loss alone does not mean that.
  public boolean isFailing() {
    return faults().findAny().isPresent();
  }

  private Stream<String> faults() {
    return Stream.of(
            Optional.of("no backup is left, so nothing can be restored").filter(it -> isNoneLeft()),
            backupProblem(),
            archive.flatMap(BackupSummary::archiveProblem))
        .flatMap(Optional::stream);
  }

  private static Optional<String> archiveProblem(ArchiveStatus archive) {
    if (!archive.getFailure().isEmpty()) {
      return Optional.of("archiving failed: " + archive.getFailure());
    }
    if (ageOf(archive).compareTo(MAX_ARCHIVE_AGE) <= 0) {
      return Optional.empty();
    }
    return Optional.of(
        "the last "
            + text(ageOf(archive))
            + " cannot be restored"
            + (archive.getContinuesBackup()
                ? "; check that backup.directory responds, and that the node reaches a quorum"
                : ", because the archive does not continue a backup yet"));
  }

  private Optional<String> backupProblem() {
    Duration delay = lastFile.isPresent() ? age.minus(interval) : age;
    if (failure.isPresent() || !isScheduled() || isNoneLeft() || delay.compareTo(MAX_DELAY) <= 0) {
      return failure;
    }
    return Optional.of(
        "the backup is " + text(delay) + " overdue; check that backup.directory responds");
  }

  private static String text(Duration time) {
    if (time.toHours() >= 2) {
      return time.toHours() + " h";
    }
    return time.toMinutes() >= 2 ? time.toMinutes() + " min" : time.toSeconds() + " s";
  }
}
