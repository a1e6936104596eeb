package dengine.api;

import java.util.List;
import java.util.Optional;

/// The cluster's configuration: its members and their votes.
///
/// @param index its log index; 0 for the initial configuration. A committed configuration with a
///     higher index is more recent
/// @param committed whether it is final. An uncommitted configuration is in force already, but may
///     still be undone
/// @param leader id of the leader that the responding node knows; 0 for none
/// @param members ascending by id
public record ClusterMembership(
    long index, boolean committed, int leader, List<ClusterMember> members) {

  /// Makes an unmodifiable copy of `members`.
  public ClusterMembership {
    members = List.copyOf(members);
  }

  /// Whether this is a joint configuration: until the change is over, decisions need a majority of
  /// the old and of the new voters.
  public boolean isJoint() {
    return members.stream()
        .anyMatch(
            member ->
                switch (member.standing()) {
                  case VOTER, LEARNER -> false;
                  case ENTERING, LEAVING, DEMOTED -> true;
                });
  }

  /// The member with this id; empty if there is none.
  public Optional<ClusterMember> member(int id) {
    return members.stream().filter(member -> member.id() == id).findFirst();
  }
}
