package dengine.engine.file;

import java.time.Duration;

/// A log or a snapshot store that can tell whether its files are still in the data directory. The
/// node asks regularly, because nothing else would notice a deleted file that is not being used.
public interface WatchedFiles {

  /// The time between two checks.
  Duration INTERVAL = Duration.ofSeconds(1);

  /// Throws a `StorageException` if a file that the next start needs was deleted or replaced.
  /// Called by the thread that writes the log, or takes snapshots.
  void checkFiles();
}
