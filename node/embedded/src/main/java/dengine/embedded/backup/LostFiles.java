package dengine.embedded.backup;

import dengine.api.log.SafeLogger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Notices backups, or files of an archive, that something other than the node has removed. A new
/// backup does not make up for them, so it remembers them for a day, unless they return.
///
/// The thread `dengine-backup` owns it; any thread may read the [#notice].
final class LostFiles {
  private static final System.Logger LOG = SafeLogger.of("dengine.backup.LostFiles");
  private static final Duration REMEMBERED = Duration.ofHours(24);

  private final int nodeId;

  /// The files that should exist, with the times in their names.
  private final Map<Path, Instant> known = new HashMap<>();

  /// When each lost file was first missed.
  private final Map<Path, Instant> lost = new HashMap<>();

  private volatile Optional<Instant> lastLoss = Optional.empty();

  LostFiles(int nodeId) {
    this.nodeId = nodeId;
  }

  /// Records a file that the node has just written.
  void add(Path file, Instant time) {
    known.put(file, time);
  }

  /// Called before the node deletes files itself.
  void excuseDeletions() {
    known.clear();
  }

  /// Takes the files that exist now, with the times in their names, and returns those that have
  /// been lost since the last call.
  List<Path> compareWith(Map<Path, Instant> present, Instant now) {
    List<Path> missed =
        isAnotherVolume(present)
            ? List.of()
            : known.keySet().stream().filter(it -> !present.containsKey(it)).sorted().toList();
    if (!missed.isEmpty()) {
      LOG.log(
          Level.WARNING,
          "event=backup-missing node=%s files=%s file=\"%s\""
              .formatted(nodeId, missed.size(), missed.getLast()));
    }
    missed.forEach(file -> lost.put(file, now));
    lost.entrySet().removeIf(it -> present.containsKey(it.getKey()) || isOld(it.getValue(), now));
    lastLoss = lost.values().stream().max(Comparator.naturalOrder());
    known.clear();
    known.putAll(present);
    return missed;
  }

  boolean hasLoss() {
    return lastLoss.isPresent();
  }

  /// A volume that is mounted brings older files, and hides those in its mount point.
  private boolean isAnotherVolume(Map<Path, Instant> present) {
    Instant newest = known.values().stream().max(Comparator.naturalOrder()).orElse(Instant.MIN);
    return present.entrySet().stream()
        .anyMatch(it -> !known.containsKey(it.getKey()) && !it.getValue().isAfter(newest));
  }

  private static boolean isOld(Instant loss, Instant now) {
    return loss.plus(REMEMBERED).isBefore(now);
  }

  /// Tells an operator what is missing; empty if nothing is.
  static String notice(LostFiles backups, LostFiles archive, Instant now) {
    Optional<Instant> ofBackups = backups.lastLoss.filter(it -> !isOld(it, now));
    Optional<Instant> ofArchive = archive.lastLoss.filter(it -> !isOld(it, now));
    String files = ofBackups.isPresent() ? "backups and files" : "files";
    String what = ofArchive.isPresent() ? files + " of the archive" : "backups";
    return Stream.concat(ofBackups.stream(), ofArchive.stream())
        .max(Comparator.naturalOrder())
        .map(
            time ->
                ("%s were found deleted or moved at %s; if that was a mistake, copy them back or"
                        + " mount the volume of backup.directory, before the next scheduled backup")
                    .formatted(what, time.truncatedTo(ChronoUnit.SECONDS)))
        .orElse("");
  }
}
