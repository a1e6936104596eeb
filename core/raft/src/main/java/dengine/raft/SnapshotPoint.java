package dengine.raft;

/// The position in the log at which a snapshot of the state machine was taken, with the
/// configuration at that position.
///
/// @param position position of the last entry that the snapshot includes
/// @param time cluster time of that entry in milliseconds
/// @param membership the last configuration at or before `position`
/// @param membershipIndex index of its entry; 0 for the initial configuration
public record SnapshotPoint(
    Position position, long time, Membership membership, long membershipIndex) {
  /// Throws [IllegalArgumentException] unless the position's index is at least 1, and
  /// `membershipIndex` is between 0 and that index.
  public SnapshotPoint {
    if (position.index() < 1 || membershipIndex < 0 || membershipIndex > position.index()) {
      throw new IllegalArgumentException(
          "snapshot at " + position + " with the membership of " + membershipIndex);
    }
  }
}
