package dengine.raft;

import java.util.List;

/// A membership change that an operator may request from the leader. If the set of voters stays the
/// same, the change is one log entry. Otherwise it is a joint configuration (§6), followed by an
/// entry that leaves it.
public sealed interface MembershipChange {

  /// Adds a node as a learner. A member that is added with another incarnation has lost its disk:
  /// it loses its vote, if it has one, and becomes a learner like any other.
  ///
  /// @param id id of the node
  /// @param member details of the node. If `replaces` is not 0, that member leaves in the step in
  ///     which this one is promoted
  record Add(int id, Membership.Member member) implements MembershipChange {}

  /// Promotes learners to voters in a single step.
  record Promote(List<Integer> ids) implements MembershipChange {
    /// Makes an unmodifiable copy of `ids`.
    public Promote {
      ids = List.copyOf(ids);
    }
  }

  /// Demotes a voter to a learner.
  record Demote(int id) implements MembershipChange {}

  /// Removes members, all in one step.
  record Remove(List<Integer> ids) implements MembershipChange {
    /// Makes an unmodifiable copy of `ids`.
    public Remove {
      ids = List.copyOf(ids);
    }
  }

  /// Changes the address of a member.
  record Readdress(int id, String address) implements MembershipChange {}
}
