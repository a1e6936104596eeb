package dengine.api;

/// A node of the cluster.
///
/// @param id its node id, at least 1
/// @param address its `host:port` in the cluster's configuration
/// @param role its role, as far as the responding node knows
public record Member(int id, String address, Role role) {

  /// The Raft role of a node.
  public enum Role {
    /// Accepts writes and replicates them to the other nodes.
    LEADER,
    /// A voter that replicates the leader's log.
    FOLLOWER,
    /// A voter that is running for election.
    CANDIDATE,
    /// Replicates the log, but does not vote.
    LEARNER
  }
}
