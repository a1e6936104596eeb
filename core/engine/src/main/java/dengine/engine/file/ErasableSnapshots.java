package dengine.engine.file;

import java.nio.file.Path;
import java.util.List;

/// A snapshot store that can account for all of its files. Called by the snapshot thread, between
/// snapshots. Failures are `StorageException`s.
public interface ErasableSnapshots {
  /// Deletes interrupted transfers and the files that await disposal, and makes all earlier
  /// deletions in the directory durable.
  ///
  /// @return the files that belong to no retained snapshot, but are in use or cannot be deleted
  List<Path> deleteUnlisted();

  /// The copies of a state that a repair or an operator has left in the directory, and the
  /// directory of the state machine if it is there. They may hold data that exists nowhere else.
  List<Path> otherStates();
}
