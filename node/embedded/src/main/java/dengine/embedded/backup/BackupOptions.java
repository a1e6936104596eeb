package dengine.embedded.backup;

import dengine.embedded.backup.archive.LogArchiver;
import dengine.storage.file.Disk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;

/// The disk and the time limits of backups, which no setting changes.
///
/// @param freeBytes returns the free space of a directory
/// @param isSameDisk whether two directories use the same free space
/// @param gapInterval the shortest time between two backups after gaps, and the time between two
///     surveys of the archive
/// @param maxWait how long a stop, an erasure or a backup waits for a thread whose disk may hang
record BackupOptions(
    Disk archiveDisk,
    ToLongFunction<Path> freeBytes,
    BiPredicate<Path, Path> isSameDisk,
    LogArchiver.Intervals archiving,
    Duration gapInterval,
    Duration maxWait) {

  static final BackupOptions DEFAULT =
      new BackupOptions(
          Disk.system(),
          BackupSpace::usableBytes,
          BackupSpace::isSameDisk,
          LogArchiver.Intervals.DEFAULT,
          Duration.ofMinutes(1),
          Duration.ofSeconds(5));

  /// The time between two looks at the directory, which equals that between two archived files.
  Duration pollInterval() {
    return archiving.mark().multipliedBy(20);
  }
}
