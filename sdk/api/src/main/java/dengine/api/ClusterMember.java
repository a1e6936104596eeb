package dengine.api;

import java.util.OptionalLong;

/// A cluster member, with the details that operators need.
///
/// @param id its node id, at least 1
/// @param address where the other members reach it, `host:port`; empty if unknown
/// @param standing whether it has a vote
/// @param readOnly whether it stays a learner permanently
/// @param incarnation the random number that was written when its disk was set up; 0 if unknown
/// @param replaces the member that is removed when this learner is promoted; 0 for none
/// @param lag the number of entries by which its log trails the leader's; empty if the responding
///     node is not the leader, and in [Admin#watchMembership]
/// @param silentMillis milliseconds since the leader last heard from it or was elected; 0 if that
///     was within two election timeouts. Empty whenever `lag` is empty
public record ClusterMember(
    int id,
    String address,
    Standing standing,
    boolean readOnly,
    long incarnation,
    int replaces,
    OptionalLong lag,
    OptionalLong silentMillis) {

  /// A member's voting status. The last three values exist during joint consensus only, while the
  /// cluster changes from an old to a new configuration.
  public enum Standing {
    /// Has a vote.
    VOTER,
    /// Receives the log but does not vote.
    LEARNER,
    /// A voter of the new configuration only.
    ENTERING,
    /// A voter of the old configuration that is being removed.
    LEAVING,
    /// A voter of the old configuration that becomes a learner.
    DEMOTED
  }
}
