package dengine.raft;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/// Computes configurations for joint consensus (§6; thesis §4.3): the one that a change leads to,
/// and the one that follows a joint configuration. [Reconfiguration] checks whether enough members
/// are alive for the change.
final class JointConsensus {

  /// The configuration to append for a change, or why the change is rejected.
  ///
  /// @param membership joint if the set of voters changes; meaningless if the change is rejected
  record Next(Membership membership, Optional<Refusal> rejection) {}

  private final Membership current;
  private final TreeSet<Integer> voters;
  private final TreeSet<Integer> learners;
  private final TreeMap<Integer, Membership.Member> details;

  private JointConsensus(Membership current) {
    this.current = current;
    this.voters = new TreeSet<>(current.voters());
    this.learners = new TreeSet<>(current.learners());
    this.details = new TreeMap<>(current.details());
  }

  /// Applies a change to a configuration that is not joint.
  static Next after(Membership current, MembershipChange change) {
    return new JointConsensus(current).apply(change);
  }

  /// The configuration that follows a joint one: its incoming voters, with the demoted ones as
  /// learners.
  static Membership leave(Membership joint) {
    TreeSet<Integer> learners = new TreeSet<>(joint.learners());
    learners.addAll(joint.demoted());
    TreeMap<Integer, Membership.Member> details = new TreeMap<>(joint.details());
    details.keySet().removeIf(id -> !joint.voters().contains(id) && !learners.contains(id));
    return new Membership(joint.voters(), List.of(), List.copyOf(learners), List.of(), details)
        .inCluster(joint.version(), joint.identity());
  }

  private Next apply(MembershipChange change) {
    return switch (change) {
      case MembershipChange.Add(int id, Membership.Member member) -> add(id, member);
      case MembershipChange.Promote(List<Integer> ids) -> promote(ids);
      case MembershipChange.Demote(int id) -> demote(id);
      case MembershipChange.Remove(List<Integer> ids) -> remove(ids);
      case MembershipChange.Readdress(int id, String address) -> readdress(id, address);
    };
  }

  private Next add(int id, Membership.Member member) {
    if (id < 1) {
      return invalid("node id " + id + ", permitted: 1 or more");
    }
    Optional<Refusal> tooLong = checkAddressLength(id, member.address());
    if (tooLong.isPresent()) {
      return rejected(tooLong.get());
    }
    if (member.replaces() != 0
        && (member.replaces() == id || !current.isMember(member.replaces()))) {
      return invalid(
          "node "
              + id
              + " cannot replace node "
              + member.replaces()
              + ", which is not another member of the cluster");
    }
    Optional<Integer> other = holderOf(member.address(), id);
    if (other.isPresent()) {
      return invalid(member.address() + " is the address of node " + other.get());
    }
    Membership.Member known = current.member(id);
    boolean sameDisk = member.incarnation() == 0 || member.incarnation() == known.incarnation();
    if (!current.isMember(id)) {
      learners.add(id);
      details.put(id, member);
    } else if (sameDisk && voters.contains(id)) {
      if (member.readOnly() || member.replaces() != 0) {
        return invalid("node " + id + " is a voter");
      }
      details.put(id, merged(known, member));
    } else if (sameDisk) {
      details.put(id, merged(known, member));
    } else {
      voters.remove(id);
      learners.add(id);
      details.put(id, merged(known, member));
    }
    return result();
  }

  private static Membership.Member merged(Membership.Member known, Membership.Member member) {
    return new Membership.Member(
        member.address().isEmpty() ? known.address() : member.address(),
        member.incarnation() == 0 ? known.incarnation() : member.incarnation(),
        member.readOnly(),
        member.replaces());
  }

  private Next promote(List<Integer> ids) {
    for (int id : ids) {
      if (voters.contains(id)) {
        continue; // nothing to do
      }
      if (!learners.contains(id)) {
        return invalid("node " + id + " is not a member");
      }
      Membership.Member member = current.member(id);
      learners.remove(id);
      voters.add(id);
      if (member.replaces() != 0) {
        voters.remove(member.replaces());
        learners.remove(member.replaces());
      }
      // An operator may also promote a read-only learner; it is no longer read-only then.
      details.put(id, new Membership.Member(member.address(), member.incarnation(), false, 0));
    }
    return result();
  }

  private Next demote(int id) {
    if (learners.contains(id)) {
      return result();
    }
    if (!voters.remove(id)) {
      return invalid("node " + id + " is not a member");
    }
    learners.add(id);
    // Read-only, or the leader would promote it again at once.
    Membership.Member known = current.member(id);
    details.put(id, new Membership.Member(known.address(), known.incarnation(), true, 0));
    return result();
  }

  private Next remove(List<Integer> ids) {
    for (int id : ids) {
      if (!voters.remove(id) && !learners.remove(id)) {
        return invalid("node " + id + " is not a member");
      }
    }
    return result();
  }

  private Next readdress(int id, String address) {
    if (!current.isMember(id)) {
      return invalid("node " + id + " is not a member");
    }
    Optional<Refusal> tooLong = checkAddressLength(id, address);
    if (tooLong.isPresent()) {
      return rejected(tooLong.get());
    }
    Optional<Integer> other = holderOf(address, id);
    if (other.isPresent()) {
      return invalid(address + " is the address of node " + other.get());
    }
    Membership.Member known = current.member(id);
    details.put(
        id,
        new Membership.Member(address, known.incarnation(), known.readOnly(), known.replaces()));
    return result();
  }

  private static Optional<Refusal> checkAddressLength(int id, String address) {
    int bytes = address.getBytes(StandardCharsets.UTF_8).length;
    return bytes <= Membership.MAX_ADDRESS_BYTES
        ? Optional.empty()
        : Optional.of(
            new Refusal.Invalid(
                "the address of node %d has %d bytes, permitted: %d"
                    .formatted(id, bytes, Membership.MAX_ADDRESS_BYTES)));
  }

  private Optional<Integer> holderOf(String address, int except) {
    return address.isEmpty()
        ? Optional.empty()
        : current.members().stream()
            .filter(id -> id != except && current.member(id).address().equals(address))
            .findFirst();
  }

  private Next result() {
    if (voters.isEmpty()) {
      return rejected(Refusal.WouldLoseQuorum.NO_VOTER_LEFT);
    }
    int members = voters.size() + learners.size();
    if (members > Membership.MAX_MEMBERS) {
      return invalid(members + " members, permitted: " + Membership.MAX_MEMBERS);
    }
    // A learner that was to replace a member which is gone becomes an ordinary learner.
    details.replaceAll(
        (id, member) ->
            member.replaces() == 0 || stays(member.replaces())
                ? member
                : new Membership.Member(
                    member.address(), member.incarnation(), member.readOnly(), 0));
    List<Integer> before = current.voters();
    if (List.copyOf(voters).equals(before)) {
      details.keySet().removeIf(id -> !stays(id));
      return done(new Membership(before, List.of(), List.copyOf(learners), List.of(), details));
    }
    List<Integer> demoted = new ArrayList<>(learners);
    demoted.retainAll(before);
    List<Integer> others = new ArrayList<>(learners);
    others.removeAll(before);
    details.keySet().removeIf(id -> !stays(id) && !before.contains(id));
    return done(new Membership(List.copyOf(voters), before, others, demoted, details));
  }

  private boolean stays(int id) {
    return voters.contains(id) || learners.contains(id);
  }

  private Next done(Membership membership) {
    return new Next(membership.inCluster(current.version(), current.identity()), Optional.empty());
  }

  private static Next rejected(Refusal why) {
    return new Next(Membership.NONE, Optional.of(why));
  }

  private static Next invalid(String why) {
    return rejected(new Refusal.Invalid(why));
  }
}
