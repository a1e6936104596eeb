package dengine.engine.file;

import dengine.raft.Position;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// A log that can remove every byte of its earlier entries from the disk. Called by the log thread.
/// Failures are `StorageException`s, and stop the node.
public interface ErasableLog {
  /// Continues the log in a file that has never been used. No earlier file is recycled afterwards.
  ///
  /// @return the last entry of the earlier files; empty if the disk is too full for a new one
  Optional<Position> startCleanFile();

  /// The files from before [#startCleanFile] that are still on disk.
  List<Path> earlierFiles();
}
