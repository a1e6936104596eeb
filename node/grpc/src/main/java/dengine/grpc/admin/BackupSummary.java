package dengine.grpc.admin;

import dengine.proto.v1.BackupStatus;
import dengine.proto.v1.StatusResponse;
import java.time.Duration;
import java.util.Optional;

/// Describes a server's scheduled backups, in the same words for `status`, `doctor` and the
/// console.
///
/// @param interval zero if no backups are scheduled
/// @param lastFile the last good backup
/// @param age of that backup, or the uptime if there is none
/// @param failure why the latest attempt failed
public record BackupSummary(
    Duration interval, Optional<String> lastFile, Duration age, Optional<String> failure) {

  /// A backup on a hung mount never fails, so one that takes longer than this is reported too.
  private static final Duration MAX_DELAY = Duration.ofMinutes(30);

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
            Optional.of(backup.getFailure()).filter(cause -> !cause.isEmpty())));
  }

  /// Whether the server has a backup directory.
  public boolean isScheduled() {
    return !interval.isZero();
  }

  /// The age and file of the last good backup.
  public String last() {
    return lastFile
        .map(file -> "last backup " + text(age) + " ago: " + file)
        .orElse(isScheduled() ? "no backup yet" : "not scheduled: backup.directory is not set");
  }

  /// What needs an operator's attention.
  public Optional<String> problem() {
    Duration delay = lastFile.isPresent() ? age.minus(interval) : age;
    if (failure.isPresent() || !isScheduled() || delay.compareTo(MAX_DELAY) <= 0) {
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
