package dengine.engine.file;

import dengine.raft.SnapshotPoint;
import java.util.Optional;

/// A snapshot store that can give up all its snapshots, when the disk is too small for both them
/// and the one that the leader offers. Failures are `StorageException`s.
public interface DiscardableSnapshots {

  /// Whether a snapshot does not fit now, but would after [#discard].
  ///
  /// @param snapshotBytes the size of that snapshot
  /// @param stateBytes the space that the state machine would free in addition
  boolean fitsOnlyAfterDiscard(long snapshotBytes, long stateBytes);

  /// Durably records that the node has no state, and then deletes all snapshots.
  ///
  /// @param applied the position of the state that is given up; the log must be synced up to it
  /// @return false if there is a newer snapshot; nothing has changed then
  boolean discard(SnapshotPoint applied);

  /// The position of the discarded state, until there is a newer snapshot. It stands in for the
  /// newest snapshot at startup, because the log has neither the entries nor the configuration
  /// before its base.
  Optional<SnapshotPoint> discarded();
}
