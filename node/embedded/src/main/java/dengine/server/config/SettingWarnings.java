package dengine.server.config;

import dengine.server.config.check.PathMistakes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Finds settings that are valid, but probably do not do what the user intended. Earlier releases
/// accepted them, so they must not keep a node from starting.
final class SettingWarnings {

  private final ResolvedSettings values;
  private final List<String> warnings = new ArrayList<>();

  private SettingWarnings(ResolvedSettings values) {
    this.values = values;
  }

  static List<String> of(ResolvedSettings values) {
    SettingWarnings found = new SettingWarnings(values);
    found.checkElectionTimeout();
    List.of(Settings.DB_ROOT_DIR, Settings.AUDIT_FILE).forEach(found::checkPath);
    List.of(Settings.SNAPSHOT_AGE, Settings.HISTORY_AGE, Settings.BACKUP_INTERVAL)
        .forEach(found::checkUnit);
    if (values.get(Settings.JOIN_TIMEOUT).toSeconds() == 0) {
      found.checkUnit(Settings.JOIN_TIMEOUT);
    }
    found.checkHistory();
    found.checkUnusedOrdinals();
    values
        .optional(Settings.BACKUP_DIRECTORY)
        .ifPresentOrElse(found::checkBackupDirectory, found::checkUnusedSchedule);
    return found.warnings;
  }

  private void checkElectionTimeout() {
    Duration twice = values.get(Settings.ELECTION_TIMEOUT_MIN).multipliedBy(2);
    if (!values.optional(Settings.ELECTION_TIMEOUT_MAX).orElse(twice).equals(twice)) {
      warnings.add(
          values.describe(Settings.ELECTION_TIMEOUT_MAX)
              + " has no effect: election timing depends only on election_timeout_min; remove the"
              + " setting, or set it to "
              + Settings.ELECTION_TIMEOUT_MAX.type().toml(twice));
    }
  }

  private void checkPath(Setting<Path> setting) {
    values
        .optional(setting)
        .flatMap(PathMistakes::inSpelling)
        .ifPresent(
            mistake ->
                warn(
                    setting,
                    "means the local path "
                        + ValueType.quoted(values.get(setting).toAbsolutePath())
                        + ": "
                        + mistake
                        + ", and move any existing files"));
  }

  private void checkUnit(Setting<Duration> setting) {
    String given = values.givenText(setting).orElse("");
    if (UnitValues.isPlainNumber(given)) {
      warn(
          setting,
          "has no unit, so it means %s milliseconds; add s, m, h or d, as in \"%ss\""
              .formatted(given, given));
    } else if (given.matches("[0-9]+ *M")) {
      warn(setting, "means minutes, not months; write m for minutes, or d for days");
    }
  }

  private void checkUnusedOrdinals() {
    if (!values.isGiven(Settings.MEMBER_PATTERN)) {
      Stream.of(Settings.INITIAL_SIZE, Settings.FIRST_ORDINAL)
          .filter(setting -> !values.optional(setting).equals(setting.defaultValue()))
          .forEach(setting -> warn(setting, "has no effect without cluster.member_pattern"));
    }
  }

  private void checkHistory() {
    if (values.get(Settings.HISTORY_RETENTION) != Settings.Retention.MANUAL) {
      return;
    }
    for (Setting<?> bound :
        List.of(Settings.HISTORY_VERSIONS, Settings.HISTORY_BYTES, Settings.HISTORY_AGE)) {
      if (!values.optional(bound).equals(bound.defaultValue())) {
        warn(bound, "has no effect: storage.history.retention is manual, so only clients compact");
      }
    }
  }

  private void checkBackupDirectory(Path directory) {
    Setting<Path> setting = Settings.BACKUP_DIRECTORY;
    PathMistakes.remote(directory)
        .ifPresentOrElse(
            mistake -> warn(setting, "cannot be used, so no backups are taken: " + mistake),
            () -> checkPath(setting));
    Path data = values.get(Settings.DB_ROOT_DIR).toAbsolutePath().normalize();
    if (directory.toAbsolutePath().normalize().startsWith(data)) {
      warn(
          setting,
          "is inside the data directory, so the backups would be lost with the data; choose a"
              + " directory on another disk");
    } else if (values.get(Settings.DB_ROOT_DIR).isAbsolute()) {
      // With a relative data directory, this is probably an experiment.
      checkBackupLocation(directory, data);
    }
  }

  private void checkBackupLocation(Path directory, Path data) {
    if (isTemporary(directory.normalize()) && !isTemporary(data)) {
      warn(
          Settings.BACKUP_DIRECTORY,
          "is a temporary directory, which the system may clear; choose a permanent one");
    } else if (!directory.isAbsolute() && PathMistakes.inSpelling(directory).isEmpty()) {
      warn(
          Settings.BACKUP_DIRECTORY,
          "depends on the node's working directory; write the full path");
    }
  }

  private static boolean isTemporary(Path path) {
    return Stream.of("/tmp", "/var/tmp", "/dev/shm", "/run").anyMatch(path::startsWith)
        && !path.startsWith("/run/media");
  }

  private void checkUnusedSchedule() {
    Stream.of(Settings.BACKUP_INTERVAL, Settings.BACKUP_RETAIN)
        .filter(setting -> values.givenText(setting).isPresent())
        .findFirst()
        .ifPresent(
            setting ->
                warn(
                    setting,
                    "has no effect: no backups are taken without backup.directory; set it, or"
                        + " remove backup.interval and backup.retain"));
  }

  private void warn(Setting<?> setting, String text) {
    warnings.add(values.describeAsGiven(setting) + " " + text);
  }
}
