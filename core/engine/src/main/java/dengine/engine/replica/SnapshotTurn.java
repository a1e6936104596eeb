package dengine.engine.replica;

/// Where a node stands in the queue for snapshots that pause its state machine.
public enum SnapshotTurn {
  /// The node needs no such snapshot now.
  NONE,
  /// A snapshot is due, and the node waits for its turn.
  WAITING,
  /// The node applies no entries until it has copied its state.
  SAVING
}
