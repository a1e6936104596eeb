package dengine.embedded.backup;

import dengine.engine.spi.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// A node's backups of both kinds, as of the last [#update]. It verifies a backup only when that is
/// asked for, and only once. Not thread-safe.
final class BackupList {

  private record Listed(BackupDirectory kind, Instant begun, boolean isAfterGap) {
    Path file() {
      return kind.file(begun);
    }
  }

  private record Version(Path file, long bytes) {}

  private final Map<Version, Boolean> verdicts = new HashMap<>();
  private List<Listed> oldestFirst = List.of();

  /// Records a backup that was verified when it was written.
  void add(SavedBackup saved) {
    verdicts.put(new Version(saved.file(), saved.bytes()), true);
  }

  /// Returns the files, with the times in their names.
  Map<Path, Instant> update(BackupDirectory directory) throws IOException {
    List<Listed> all = new ArrayList<>();
    BackupDirectory extra = directory.afterGaps();
    directory.newestFirst().forEach(time -> all.add(new Listed(directory, time, false)));
    extra.newestFirst().forEach(time -> all.add(new Listed(extra, time, true)));
    all.sort(Comparator.comparing(Listed::begun).thenComparing(Listed::isAfterGap));
    oldestFirst = all;
    Map<Path, Instant> files = all.stream().collect(Collectors.toMap(Listed::file, Listed::begun));
    verdicts.keySet().removeIf(it -> !files.containsKey(it.file));
    return files;
  }

  /// The oldest intact backup.
  Optional<SavedBackup> oldest() {
    return first(oldestFirst, unused -> true);
  }

  /// The oldest intact backup that meets a condition, and that no backup after a gap follows.
  Optional<SavedBackup> oldestSinceGap(Predicate<SavedBackup> condition) {
    int lastGap = oldestFirst.stream().map(Listed::isAfterGap).toList().lastIndexOf(true);
    return first(oldestFirst.subList(Math.max(lastGap, 0), oldestFirst.size()), condition);
  }

  private Optional<SavedBackup> first(List<Listed> backups, Predicate<SavedBackup> condition) {
    for (Listed listed : backups) {
      try {
        SavedBackup backup = listed.kind.read(listed.begun);
        if (condition.test(backup) && isIntact(listed)) {
          return Optional.of(backup);
        }
      } catch (StorageException unreadable) {
        // It cannot be restored, so the next one counts.
      }
    }
    return Optional.empty();
  }

  private boolean isIntact(Listed backup) {
    var version = new Version(backup.file(), backup.file().toFile().length());
    return verdicts.computeIfAbsent(version, unused -> backup.kind.isIntact(backup.begun));
  }
}
