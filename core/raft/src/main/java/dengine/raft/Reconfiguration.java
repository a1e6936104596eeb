package dengine.raft;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/// Cluster membership changes by a leader (§6; thesis chapter 4). There is one change at a time,
/// and none before an entry of the leader's own term is committed (rule M1). If the set of voters
/// changes, the change goes through joint consensus. The leader also promotes learners that have
/// caught up, and raises the cluster's version.
final class Reconfiguration {

  private final RaftState state;
  private final Replication replication;

  /// Number of the latest replication session, see [Message].
  private long sessions;

  /// See [Raft#permitVersion].
  private ClusterVersion permitted = ClusterVersion.OLDEST;

  private boolean upgradeHeld;

  /// See [Raft#requireVersion].
  private ClusterVersion floor = ClusterVersion.OLDEST;

  /// See [Raft#setUnhealthy].
  private List<Integer> unhealthy = List.of();

  private List<Integer> quarantined = List.of();

  /// See [Raft#awaitMembers]. It is [Membership#NONE] once another node has become a voter.
  private Membership awaited = Membership.NONE;

  /// From worst to best. An unhealthy node may still serve requests, or hold a correct snapshot.
  private enum Health {
    QUARANTINED,
    UNHEALTHY,
    HEALTHY
  }

  Reconfiguration(RaftState state, Replication replication) {
    this.state = state;
    this.replication = replication;
  }

  void onMembershipAsked(Ticket ticket, MembershipChange change) {
    if (!(state.role() instanceof Role.Leader leader)) {
      state.emit(new Effect.Refuse(ticket, new Refusal.NotLeader(state.role().leader())));
      return;
    }
    Optional<Refusal> rejection = checkChangeCanBegin(leader);
    if (rejection.isPresent()) {
      state.emit(new Effect.Refuse(ticket, rejection.get()));
      return;
    }
    Membership current = state.membership();
    JointConsensus.Next next = JointConsensus.after(current, change);
    rejection =
        next.rejection()
            .or(
                () ->
                    checkIdNotTaken(leader, change)
                        .or(() -> checkChange(leader, current, next.membership(), change))
                        .map(found -> unlessTooEarly(leader, found)));
    if (rejection.isPresent()) {
      state.emit(new Effect.Refuse(ticket, rejection.get()));
    } else if (next.membership().equals(current)) {
      long index = state.membershipState().effectiveIndex();
      long term = Math.max(0, state.log().termAt(index));
      state.emit(new Effect.Accept(ticket, new Position(index, term)));
    } else {
      Entry entry = append(leader, next.membership());
      state.emit(new Effect.Accept(ticket, entry.position()));
    }
  }

  /// A node has introduced itself with a disk that the configuration does not contain. If the node
  /// is a member whose disk no longer responds, the configuration gets the new disk, and a vote
  /// that the node had is lost with the old one.
  void onUnknownDisk(Role.Leader leader, int id, Message.Introduce message) {
    Membership current = state.membership();
    Membership.Member known = current.member(id);
    // A sender that names the recorded disk has read it in the log, so it is the one that responds.
    boolean mayBeAnother =
        isAtAnotherAddress(known, message.address())
            || (known.incarnation() != 0
                && message.heard().getOrDefault(id, 0L) != known.incarnation());
    if (!current.isMember(id)
        || known.incarnation() == message.incarnation()
        || (mayBeAnother && isResponsive(leader, id))
        || checkChangeCanBegin(leader).isPresent()) {
      return;
    }
    String address = known.address().isEmpty() ? message.address() : known.address();
    Membership.Member fresh =
        new Membership.Member(address, message.incarnation(), known.readOnly(), known.replaces());
    MembershipChange change = new MembershipChange.Add(id, fresh);
    JointConsensus.Next next = JointConsensus.after(current, change);
    if (next.rejection()
        .or(() -> checkChange(leader, current, next.membership(), change))
        .isEmpty()) {
      append(leader, next.membership());
    }
  }

  /// Why no change at all can begin right now; empty if one can.
  private Optional<Refusal> checkChangeCanBegin(Role.Leader leader) {
    if (leader.transfer.isPresent()) {
      return Optional.of(new Refusal.Transferring(leader.transfer.get().to()));
    }
    if (state.commit() < leader.firstOfTerm) {
      return Optional.of(new Refusal.ChangeInProgress("the leader has only just been elected"));
    }
    if (state.membership().isJoint() || state.membershipState().effectiveIndex() > state.commit()) {
      return Optional.of(
          new Refusal.ChangeInProgress(
              "the configuration at index " + state.membershipState().effectiveIndex()));
    }
    // While this leader's own disk hangs, the other nodes may still commit changes, so something
    // must limit them. The limit is above that for commands, so that commands do not keep changes
    // out.
    if (state.unappliedBytes() >= 2 * state.options().maxUnappliedBytes()) {
      return Optional.of(new Refusal.Overloaded("maxUnappliedBytes"));
    }
    return Optional.empty();
  }

  /// Protects the id of a member: otherwise a mistyped id would expel a healthy node. A new disk
  /// gets the id only if the current member does not respond, whatever address it claims (rule I3).
  /// Only [MembershipChange.Readdress] moves a member to another address.
  private Optional<Refusal> checkIdNotTaken(Role.Leader leader, MembershipChange change) {
    if (!(change instanceof MembershipChange.Add(int id, Membership.Member wanted))
        || !state.membership().isMember(id)) {
      return Optional.empty();
    }
    Membership.Member known = state.membership().member(id);
    String member = "node " + id + " at " + known.address();
    if (wanted.incarnation() == 0) {
      return wanted.address().isEmpty() || wanted.address().equals(known.address())
          ? Optional.empty()
          : Optional.of(
              new Refusal.Invalid(member + " is already a member; if it has moved, readdress it"));
    }
    boolean sameDisk = known.incarnation() == 0 || known.incarnation() == wanted.incarnation();
    return sameDisk || !isResponsive(leader, id)
        ? Optional.empty()
        : Optional.of(
            new Refusal.ChangeInProgress(
                member
                    + " has this id and is responding; only an unresponsive member's id can be"
                    + " taken over"));
  }

  private static boolean isAtAnotherAddress(Membership.Member known, String address) {
    return !known.address().isEmpty() && !address.isEmpty() && !known.address().equals(address);
  }

  /// Whether a member responded recently, whatever the state of its log.
  private boolean isResponsive(Role.Leader leader, int id) {
    Progress peer = leader.peers.get(id);
    return id == state.id()
        || (peer != null
            && state.now() - peer.lastContact() < 2 * state.options().electionTimeout().toNanos());
  }

  /// Why this change is rejected; empty if it is not (rules M7, M8, M14).
  private Optional<Refusal> checkChange(
      Role.Leader leader, Membership current, Membership next, MembershipChange change) {
    if (change instanceof MembershipChange.Promote(List<Integer> ids)) {
      for (int id : ids) {
        if (!current.voters().contains(id) && !mayBePromoted(leader, id)) {
          return Optional.of(new Refusal.WouldLoseQuorum(explainLag(leader, id)));
        }
      }
    }
    if (next.voters().equals(current.voters())) {
      return Optional.empty();
    }
    return checkQuorum(leader, current, next).or(() -> checkHealth(leader, current, next));
  }

  /// After the change a majority of the voters must respond and hold the log.
  private Optional<Refusal> checkQuorum(Role.Leader leader, Membership current, Membership next) {
    List<Integer> missing = new ArrayList<>();
    for (int voter : next.voters()) {
      if (voter != state.id() && !isCaughtUp(leader, voter)) {
        missing.add(voter);
      }
    }
    int there = next.voters().size() - missing.size();
    List<Integer> silent =
        current.voters().stream()
            .filter(id -> id != state.id() && !isHeardFrom(leader, id))
            .toList();
    if (current.voters().size() - silent.size() < current.voters().size() / 2 + 1) {
      // The joint configuration could not be committed, and so not be left, before they come back.
      return Optional.of(
          new Refusal.WouldLoseQuorum(
              "of the current voters %s, %s are not responding"
                  .formatted(current.voters(), silent)));
    }
    return there >= next.voters().size() / 2 + 1
        ? Optional.empty()
        : Optional.of(
            new Refusal.WouldLoseQuorum(
                "of the new voters %s, %s are not responding or are far behind"
                    .formatted(next.voters(), missing)));
  }

  void setUnhealthy(List<Integer> unhealthy, List<Integer> quarantined) {
    this.unhealthy = List.copyOf(unhealthy);
    this.quarantined = List.copyOf(quarantined);
  }

  /// Only a leader repairs other nodes, so one of the healthiest voters must keep its vote. A voter
  /// that is down does not count, so that it can be removed or replaced.
  private Optional<Refusal> checkHealth(Role.Leader leader, Membership current, Membership next) {
    Health before = bestHealth(current, id -> isResponsive(leader, id));
    Health after = bestHealth(next, id -> isResponsive(leader, id) && hasResponded(leader, id));
    return after.compareTo(before) >= 0
        ? Optional.empty()
        : Optional.of(
            new Refusal.WouldLoseQuorum(
                "the new voters %s have diverged, are being repaired or are not responding"
                    .formatted(next.voters())));
  }

  private Health bestHealth(Membership membership, Predicate<Integer> counts) {
    return membership.voters().stream()
        .filter(counts)
        .map(this::healthOf)
        .max(Comparator.naturalOrder())
        .orElse(Health.QUARANTINED);
  }

  private Health healthOf(int id) {
    if (quarantined.contains(id)) {
      return Health.QUARANTINED;
    }
    return unhealthy.contains(id) ? Health.UNHEALTHY : Health.HEALTHY;
  }

  /// A new leader assumes at first that every peer is responsive (rule M9).
  private boolean hasResponded(Role.Leader leader, int id) {
    return id == state.id()
        || isHeardFrom(leader, id)
        || leader.peer(id).lastContact() > leader.since;
  }

  /// A new leader has not heard yet from the nodes that did not elect it. Their silence means
  /// nothing until it has sent them heartbeats for an election timeout.
  private Refusal unlessTooEarly(Role.Leader leader, Refusal rejection) {
    return rejection instanceof Refusal.WouldLoseQuorum(String why)
            && state.now() - leader.since < state.options().electionTimeout().toNanos()
        ? new Refusal.ChangeInProgress("the leader has only just been elected: " + why)
        : rejection;
  }

  private boolean isCaughtUp(Role.Leader leader, int id) {
    Progress peer = leader.peers.get(id);
    return peer != null && isHeardFrom(peer) && lag(peer) <= state.options().promotionLag();
  }

  /// A learner gets a vote only when it holds the configuration by which it is a member: before
  /// that it could not use the vote, see [RaftState#mayVoteFor].
  private boolean mayBePromoted(Role.Leader leader, int id) {
    return isCaughtUp(leader, id)
        && leader.peer(id).match() >= state.membershipState().effectiveIndex();
  }

  private boolean isHeardFrom(Role.Leader leader, int id) {
    Progress peer = leader.peers.get(id);
    return peer != null && isHeardFrom(peer);
  }

  private boolean isHeardFrom(Progress peer) {
    return peer.isReplicating()
        && state.now() - peer.lastContact() < state.options().electionTimeout().toNanos();
  }

  private long lag(Progress peer) {
    return state.log().lastIndex() - peer.match();
  }

  private String explainLag(Role.Leader leader, int id) {
    Progress peer = leader.peers.get(id);
    if (peer == null || !isHeardFrom(peer)) {
      return "node " + id + " is not responding";
    }
    if (lag(peer) <= state.options().promotionLag()) {
      return "node %d does not have the configuration at index %d yet"
          .formatted(id, state.membershipState().effectiveIndex());
    }
    return "node %d is %d entries behind, at most %d are permitted"
        .formatted(id, lag(peer), state.options().promotionLag());
  }

  /// Measures how quickly learners follow, and promotes those that have caught up. Called once per
  /// heartbeat.
  void promoteCaughtUpLearners(Role.Leader leader) {
    long timeout = state.options().electionTimeout().toNanos();
    Membership current = state.membership();
    List<Integer> ready = new ArrayList<>();
    for (int id : current.learners()) {
      if (id == state.id()) {
        continue; // this leader gave up its own vote, and steps down soon
      }
      Progress peer = leader.peer(id);
      peer.measureCatchUp(state.log().lastIndex(), state.now(), timeout);
      if (!current.member(id).readOnly()
          && peer.isKeepingUp(state.now(), timeout)
          && mayBePromoted(leader, id)) {
        ready.add(id);
      }
    }
    if (addAwaitedMember(leader) || ready.isEmpty() || checkChangeCanBegin(leader).isPresent()) {
      return;
    }
    List<Integer> chosen = chooseForPromotion(current, ready);
    if (chosen.isEmpty()) {
      return;
    }
    JointConsensus.Next next = JointConsensus.after(current, new MembershipChange.Promote(chosen));
    if (next.rejection().isEmpty()
        && checkChange(leader, current, next.membership(), new MembershipChange.Promote(chosen))
            .isEmpty()) {
      append(leader, next.membership());
    }
  }

  void awaitMembers(Membership initial) {
    awaited = initial;
  }

  /// Whether this node must not serve, because no other node is a voter yet. A joint configuration
  /// counts, because from then on nothing is committed without the new voters.
  boolean awaitsMembers() {
    if (!awaited.voters().isEmpty() && !state.membership().voters().equals(List.of(state.id()))) {
      awaited = Membership.NONE;
    }
    return !awaited.voters().isEmpty();
  }

  /// Adds one awaited member as a learner without a disk, which then only has to introduce itself.
  private boolean addAwaitedMember(Role.Leader leader) {
    if (!awaitsMembers() || checkChangeCanBegin(leader).isPresent()) {
      return false;
    }
    Membership current = state.membership();
    for (int id : awaited.members()) {
      JointConsensus.Next next =
          JointConsensus.after(current, new MembershipChange.Add(id, awaited.member(id)));
      if (!current.isMember(id) && next.rejection().isEmpty()) {
        append(leader, next.membership());
        return true;
      }
    }
    return false;
  }

  /// A learner that replaces a voter comes first, since the number of voters stays the same.
  /// Otherwise as many learners as keep the number of voters odd: an even number tolerates no more
  /// failures than one voter less. Awaited members are promoted together, once they make a
  /// majority.
  private List<Integer> chooseForPromotion(Membership current, List<Integer> ready) {
    if (awaitsMembers()) {
      return ready.size() >= awaited.voters().size() / 2 ? ready : List.of();
    }
    for (int id : ready) {
      if (current.voters().contains(current.member(id).replaces())) {
        return List.of(id);
      }
    }
    int count = ready.size();
    if (state.options().oddVoters() && (current.voters().size() + count) % 2 == 0) {
      count--;
    }
    return ready.subList(0, count);
  }

  /// Leaves a joint configuration once it is committed, whichever leader appended it (rules M2,
  /// M3).
  void leaveJointIfCommitted(Role.Leader leader) {
    Membership current = state.membership();
    if (!current.isJoint()
        || state.membershipState().effectiveIndex() > state.commit()
        || state.commit() < leader.firstOfTerm) {
      return;
    }
    append(leader, JointConsensus.leave(current));
  }

  void permitVersion(ClusterVersion supported, boolean held) {
    permitted = supported;
    upgradeHeld = held;
  }

  void requireVersion(ClusterVersion floor) {
    this.floor = floor;
  }

  /// Makes the version and the identity the first entry of a new or restored cluster, so that every
  /// command runs under them. Rule M1 does not apply, because the voters stay the same. A hold does
  /// not apply to a new cluster either: there is no earlier release to roll back to.
  ///
  /// @return whether it appended that entry
  boolean openWithVersion(Role.Leader leader) {
    if (state.log().lastIndex() == 0 && isUpgradePermitted()) {
      appendVersion(leader, permitted);
      return true;
    }
    boolean isRestored = state.membershipState().effectiveIndex() == 0 && lacksIdentity();
    if (isRestored) {
      appendVersion(leader, floor);
    }
    return isRestored;
  }

  /// Raises the version of a running cluster as soon as that is permitted or required.
  void raiseVersion(Role.Leader leader) {
    boolean raises = isUpgradePermitted() && !upgradeHeld;
    boolean isDue = raises || !state.membership().version().isAtLeast(floor) || lacksIdentity();
    if (isDue && checkChangeCanBegin(leader).isEmpty() && !mustStepDown()) {
      appendVersion(leader, raises ? permitted : floor);
    }
  }

  private boolean isUpgradePermitted() {
    return !state.membership().version().isAtLeast(permitted);
  }

  /// A restore or a recovery keeps the version of the old cluster, but not its identity.
  private boolean lacksIdentity() {
    return state.membership().version().hasIdentity() && state.membership().identity() == 0;
  }

  /// The identity is derived from the members' disks, which are random (rule I1). The time tells
  /// apart clusters that were cloned before they had an identity.
  private void appendVersion(Role.Leader leader, ClusterVersion atLeast) {
    Membership current = state.membership();
    ClusterVersion version = current.version().max(atLeast).max(floor);
    long identity = current.identity();
    if (identity == 0 && version.hasIdentity()) {
      LongStream disks =
          current.details().values().stream().mapToLong(Membership.Member::incarnation);
      identity = DiskBootstrap.fingerprint(LongStream.concat(disks, LongStream.of(state.now())));
    }
    append(leader, current.inCluster(version, identity));
  }

  /// Whether a committed configuration has taken away this leader's vote (rule M7).
  boolean mustStepDown() {
    return !state.membership().isJoint()
        && state.membershipState().effectiveIndex() <= state.commit()
        && !state.membership().voters().contains(state.id());
  }

  private Entry append(Role.Leader leader, Membership next) {
    Entry entry =
        new Entry(
            state.log().lastIndex() + 1,
            state.term(),
            leader.clusterTime(state.now()),
            Entry.Kind.MEMBERSHIP,
            next.encode());
    state.append(0, List.of(entry));
    updatePeers(leader);
    replication.toAll(leader);
    return entry;
  }

  /// Gives each member a [Progress], and keeps that of members whose disk stays the same (rule
  /// M10).
  void updatePeers(Role.Leader leader) {
    Membership membership = state.membership();
    TreeMap<Integer, Progress> before = new TreeMap<>(leader.peers);
    leader.peers.clear();
    for (int id : state.others()) {
      long incarnation = membership.member(id).incarnation();
      Progress known = before.get(id);
      boolean same = known != null && known.incarnation() == incarnation;
      leader.peers.put(
          id,
          same
              ? known
              : new Progress(
                  id, incarnation, ++sessions, state.log().lastIndex() + 1, state.now()));
    }
  }
}
