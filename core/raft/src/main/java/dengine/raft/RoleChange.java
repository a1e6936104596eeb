package dengine.raft;

/// The role of a node in a term, and the leader it knows.
///
/// @param term the current term
/// @param role the current role of this node
/// @param leader id of the leader of `term` as far as known, or 0
public record RoleChange(long term, Kind role, int leader) {

  /// The roles of a node (§5.1; thesis §4.2.1, §9.6).
  public enum Kind {
    /// A voter that replicates the leader's log.
    FOLLOWER,
    /// A voter that asks whether it could win an election, before it increases its term.
    PRE_CANDIDATE,
    /// A voter that is running for election.
    CANDIDATE,
    /// Accepts writes and replicates them to the other nodes.
    LEADER,
    /// Replicates the log, but does not vote.
    LEARNER
  }
}
