package dengine.api;

import java.util.OptionalLong;

/// A member of the cluster, for operators.
///
/// @param id its node id, at least 1
/// @param address where the other members reach it, `host:port`; empty if unknown
/// @param standing whether it has a vote
/// @param readOnly whether it stays a learner for ever
/// @param incarnation the random number that was written when its disk was set up; 0 if unknown
/// @param replaces the member that is removed when this learner is promoted; 0 for none
/// @param lag entries by which its log is behind the leader's; empty if the answering node does not
///     lead, and in [Admin#watchMembership]
/// @param silentMillis milliseconds since the leader last heard from it, or since it began to lead;
///     0 up to two election timeouts. Empty where `lag` is
public record ClusterMember(
    int id,
    String address,
    Standing standing,
    boolean readOnly,
    long incarnation,
    int replaces,
    OptionalLong lag,
    OptionalLong silentMillis) {

  /// Whether a member votes. The last three exist during joint consensus only, while the cluster
  /// changes from an old to a new configuration.
  public enum Standing {
    /// Has a vote.
    VOTER,
    /// Receives the log, has no vote.
    LEARNER,
    /// A voter of the new configuration only.
    ENTERING,
    /// A voter of the old configuration that is being removed.
    LEAVING,
    /// A voter of the old configuration that becomes a learner.
    DEMOTED
  }
}
