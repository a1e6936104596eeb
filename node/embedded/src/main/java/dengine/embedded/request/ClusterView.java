package dengine.embedded.request;

import dengine.api.ClusterMember;
import dengine.api.ClusterMember.Standing;
import dengine.api.ClusterMembership;
import dengine.api.Leader;
import dengine.api.Member;
import dengine.engine.Condition;
import dengine.engine.Configuration;
import dengine.engine.Node;
import dengine.engine.NodeStatus;
import dengine.raft.Membership;
import dengine.raft.RoleChange;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// This node's view of the members, their addresses and the leader. It uses the replicated
/// membership, and falls back to the node's own configuration.
public final class ClusterView {

  private final Node node;
  private final Map<Integer, String> configured;
  private final Duration electionTimeout;

  /// Addresses from the members that added this node, used until it has the configuration in its
  /// log.
  private volatile Map<Integer, String> joined = Map.of();

  /// @param configured the addresses of the initial members, by id
  public ClusterView(Node node, Map<Integer, String> configured, Duration electionTimeout) {
    this.node = node;
    this.configured = configured;
    this.electionTimeout = electionTimeout;
  }

  /// Takes over the addresses that the cluster gave to this node when it joined.
  public void joined(Map<Integer, String> others) {
    joined = Map.copyOf(others);
  }

  public String address(int id) {
    return address(node.membership().membership(), id);
  }

  private String address(Membership membership, int id) {
    String known = membership.member(id).address();
    // A single node's own configuration is newer than its log: it may have moved.
    boolean alone = id == node.id() && membership.members().size() == 1;
    return known.isEmpty() || alone
        ? configuredAddress(id).orElseGet(() -> joined.getOrDefault(id, known))
        : known;
  }

  private Optional<String> configuredAddress(int id) {
    return Optional.ofNullable(configured.get(id));
  }

  /// The configured address of a single node, if the cluster's configuration has another one or
  /// none.
  public Optional<String> movedAlone() {
    Membership membership = node.membership().membership();
    String written = membership.member(node.id()).address();
    return membership.members().equals(List.of(node.id()))
        ? configuredAddress(node.id()).filter(now -> now.isEmpty() || !now.equals(written))
        : Optional.empty();
  }

  /// See [Node#awaitedMembers].
  Optional<String> awaitedMembers() {
    return node.awaitedMembers();
  }

  List<Member> list() {
    RoleChange now = node.role();
    Membership membership = node.membership().membership();
    return membership.members().stream()
        .map(id -> new Member(id, address(membership, id), roleOf(membership, id, now)))
        .toList();
  }

  /// The leader, if it serves: it has applied everything that was committed before its term. This
  /// node knows that of another one when it has applied an entry of that term itself.
  public Optional<Leader> leader() {
    RoleChange now = node.role();
    Condition seen = node.condition();
    boolean follows = seen.term() == now.term() && seen.firstCommit() != 0;
    boolean serves = now.leader() == node.id() ? node.isLeading() : now.leader() != 0 && follows;
    return serves
        ? Optional.of(new Leader(now.leader(), address(now.leader()), now.term()))
        : Optional.empty();
  }

  private Member.Role roleOf(Membership membership, int id, RoleChange now) {
    if (id == now.leader()) {
      return Member.Role.LEADER;
    }
    if (!membership.isVoter(id)) {
      return Member.Role.LEARNER;
    }
    // As in the lifecycle: a node in the pre-vote phase is still a follower.
    boolean campaigns = now.role() == RoleChange.Kind.CANDIDATE;
    return id == node.id() && campaigns ? Member.Role.CANDIDATE : Member.Role.FOLLOWER;
  }

  /// The configuration for operators. On the leader it has the lag and the silence of each member.
  public ClusterMembership view() {
    return view(node.membership(), node.isLeading() ? contacts(node.status()) : Map.of());
  }

  /// A configuration for listeners, without lags.
  public ClusterMembership view(Configuration now) {
    return view(now, Map.of());
  }

  /// The leader's view of a member, itself included.
  private record Contact(long lag, long silentMillis) {}

  private Map<Integer, Contact> contacts(NodeStatus status) {
    Map<Integer, Contact> contacts = new HashMap<>();
    contacts.put(node.id(), new Contact(0, 0));
    for (NodeStatus.Peer peer : status.peers()) {
      long lag = Math.max(0, status.lastIndex() - peer.matchIndex());
      contacts.put(peer.id(), new Contact(lag, silence(peer)));
    }
    return contacts;
  }

  /// A live member responds more often than every two election timeouts, so a shorter gap does not
  /// count as silence.
  private long silence(NodeStatus.Peer peer) {
    long millis = peer.lastContactMillis();
    return millis > 2 * electionTimeout.toMillis() ? millis : 0;
  }

  private ClusterMembership view(Configuration now, Map<Integer, Contact> contacts) {
    Membership membership = now.membership();
    List<ClusterMember> members =
        membership.members().stream().map(id -> member(membership, id, contacts.get(id))).toList();
    int leader = leader().map(Leader::id).orElse(0);
    return new ClusterMembership(now.index(), now.committed(), leader, members);
  }

  private ClusterMember member(Membership membership, int id, @Nullable Contact contact) {
    Membership.Member known = membership.member(id);
    return new ClusterMember(
        id,
        address(membership, id),
        standing(membership, id),
        known.readOnly(),
        known.incarnation(),
        known.replaces(),
        contact == null ? OptionalLong.empty() : OptionalLong.of(contact.lag()),
        contact == null ? OptionalLong.empty() : OptionalLong.of(contact.silentMillis()));
  }

  private static Standing standing(Membership membership, int id) {
    if (membership.voters().contains(id)) {
      boolean both = !membership.isJoint() || membership.outgoing().contains(id);
      return both ? Standing.VOTER : Standing.ENTERING;
    }
    if (membership.outgoing().contains(id)) {
      return membership.demoted().contains(id) ? Standing.DEMOTED : Standing.LEAVING;
    }
    return Standing.LEARNER;
  }
}
