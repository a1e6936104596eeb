package dengine.raft;

/// Term and vote: the persistent state of Figure 2 of the paper (currentTerm, votedFor). Both are
/// written as one atomic record, before any response that depends on them leaves the node.
///
/// @param term the latest term this node has seen
/// @param vote the candidate that this node voted for in `term`, or 0 for none
public record HardState(long term, int vote) {

  /// The state of a node that never ran.
  public static final HardState INITIAL = new HardState(0, 0);

  /// Throws [IllegalArgumentException] if the term or the vote is negative.
  public HardState {
    if (term < 0 || vote < 0) {
      throw new IllegalArgumentException("hard state term=" + term + " vote=" + vote);
    }
  }
}
