package dengine.operations.backup;

import dengine.operations.archive.LogArchiver;
import dengine.storage.Disk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.ToLongFunction;

/// The disk and the time limits of backups, which no setting changes.
///
/// @param freeBytes returns the free space of a directory
/// @param gapInterval the shortest time between two backups after gaps, and the time between two
///     searches for deleted files of the archive
/// @param maxWait how long a stop, an erasure or a backup waits for a thread whose disk may hang
record BackupOptions(
    Disk archiveDisk,
    ToLongFunction<Path> freeBytes,
    LogArchiver.Intervals archiving,
    Duration gapInterval,
    Duration maxWait) {

  static final BackupOptions DEFAULT =
      new BackupOptions(
          Disk.system(),
          BackupDirectory::usableBytes,
          LogArchiver.Intervals.DEFAULT,
          Duration.ofMinutes(1),
          Duration.ofSeconds(5));
}
