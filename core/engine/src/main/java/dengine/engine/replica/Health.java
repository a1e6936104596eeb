package dengine.engine.replica;

/// The health of a node's own replicated state.
public enum Health {
  /// It has not been compared with a majority recently.
  NOT_COMPARED,
  /// It equals that of a majority of the voters.
  AGREES,
  /// It differs from a peer's, and no majority decides who is right.
  DISPUTED,
  /// It is wrong, and the node waits until a majority confirms that it can do without it.
  SUSPECT,
  /// The node neither serves, applies nor leads until it has a healthy snapshot.
  QUARANTINED,
  /// The node has restored a healthy snapshot, and serves again once its digest matches.
  VERIFYING;

  /// Whether the node is in service, and has no reason to leave it.
  public boolean isSound() {
    return this == NOT_COMPARED || this == AGREES || this == DISPUTED;
  }
}
