package dengine.raft;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// The state that the parts of the core share: term and vote, role, log, configuration, commit
/// index, and the time and effects of the current event. Owned by the thread that calls [Raft#on].
final class RaftState {

  private final int id;
  private final RaftOptions options;
  private final RandomGenerator random;
  private final RaftLog log;
  private final Durability durability;
  private final MembershipState membershipState;
  private final ArrayDeque<Message> messagesToSelf = new ArrayDeque<>();
  private long incarnation;
  private HardState hardState;
  private Role role;
  private long commit;
  private long now;
  private long electionDeadline;
  private long leaderHeardAt;

  /// When this node received the last entry of its log, and with it the latest cluster time.
  private long lastTimeAt;

  /// The latest report of the state machine about its deadlines.
  private Event.Due due = new Event.Due(Long.MAX_VALUE, false);

  private long applied;
  private long unappliedBytes;

  /// First indexes of the in-flight disk reads for peers.
  private final List<Long> peerReads = new ArrayList<>();

  /// Members that confirmed that their committed configuration contains this disk. Needed only
  /// until this node's own log shows it.
  private final Set<Integer> vouchers = new TreeSet<>();

  private boolean recognised;
  private boolean removed;
  private boolean quarantined;
  private boolean membershipChanged;
  private RoleChange announced;
  private Consumer<Effect> sink = effect -> {};

  RaftState(Raft.Start start, RaftOptions options, RandomGenerator random, long now) {
    this.id = start.id();
    this.incarnation = start.incarnation();
    this.membershipState =
        new MembershipState(start.membershipIndex(), start.membership(), start.memberships());
    this.recognised = start.bootstrap() == Raft.Bootstrap.DONE;
    this.options = options;
    this.random = random;
    this.now = now;
    RecoveredLog log = start.log();
    HardState recovered = start.hardState();
    // Rule D8: a torn write may leave a log that is newer than the recorded term.
    long lastTerm = log.runs().isEmpty() ? log.base().term() : log.runs().getLast().term();
    this.hardState = lastTerm > recovered.term() ? new HardState(lastTerm, 0) : recovered;
    this.log = new RaftLog(log, options.maxTailBytes(), options.maxUnappliedBytes());
    this.durability = new Durability(this, log.lastIndex());
    this.commit = log.base().index();
    this.role = isVoter() ? new Role.Follower(0) : new Role.Learner(0);
    this.announced = roleChange();
    // Just before the restart this node may have promised to protect a leader.
    this.leaderHeardAt = now;
    this.lastTimeAt = now;
    resetElectionDeadline();
    if (membership().members().equals(List.of(id))) {
      electionDeadline = now; // the only member has no other leader to wait for
    }
  }

  int id() {
    return id;
  }

  RaftOptions options() {
    return options;
  }

  RaftLog log() {
    return log;
  }

  Durability durability() {
    return durability;
  }

  /// The effective configuration.
  Membership membership() {
    return membershipState.effective();
  }

  MembershipState membershipState() {
    return membershipState;
  }

  long incarnation() {
    return incarnation;
  }

  /// See [Effect.Found].
  void setIncarnation(long listed) {
    incarnation = listed;
  }

  /// The cluster time of the state machine's next deadline, [Long#MAX_VALUE] for none.
  long due() {
    return due.clusterTime();
  }

  /// Whether a deadline has passed, and the state machine has more to expire than it did with the
  /// last entry.
  boolean isOverdue() {
    return due.isOverdue();
  }

  void onDue(Event.Due latest) {
    due = latest;
  }

  /// The cluster time with which this node would start to lead now: that of the last entry of its
  /// log plus the time since it received that entry, by its own monotonic clock. So it is never
  /// ahead of the leader that created the entry, and it stands still while no node is up. An entry
  /// with the same time as the one before restarts the count too: its leader may have been down in
  /// between.
  long clusterTime() {
    return log.lastTime() + (now - lastTimeAt) / 1_000_000;
  }

  /// Whether the cluster knows this node's disk, so that the node may take part.
  boolean isRecognised() {
    return recognised;
  }

  void recognise() {
    recognised = true;
    become(isVoter() ? new Role.Follower(0) : new Role.Learner(0));
    resetElectionDeadline();
  }

  /// Whether this node has a vote. A configuration that takes the vote away does so only once it is
  /// committed: until then this may be the only node whose log is complete enough to lead (thesis
  /// §4.2.2). The vote of a wiped disk is lost with the disk.
  boolean isVoter() {
    return recognised && membershipState.mayVote(id, incarnation);
  }

  /// Whether this node may vote for another. It may not before one of the two holds a configuration
  /// that contains this node's disk. A wiped disk may have held a newer configuration, and so have
  /// prevented the election of a candidate with an older one. A candidate that gets this node's
  /// vote must therefore hold that newer configuration as well. It does if it holds the one by
  /// which this disk was recognised; and if this node holds it, the comparison of the logs ensures
  /// it.
  boolean mayVoteFor(int candidate) {
    return membershipState.hasDisk(id, incarnation) || vouchers.contains(candidate);
  }

  /// A member's committed configuration contains this disk.
  void addVoucher(int member) {
    vouchers.add(member);
  }

  /// Whether the cluster has committed a configuration without this node that this node's own log
  /// does not show.
  boolean isRemoved() {
    return removed;
  }

  /// See [Raft#setQuarantined].
  boolean isQuarantined() {
    return quarantined;
  }

  void setQuarantined(boolean now) {
    quarantined = now;
  }

  void markRemoved() {
    removed = true;
  }

  /// Whether another configuration took effect, or was committed, since the last call.
  boolean takeMembershipChanged() {
    boolean was = membershipChanged;
    membershipChanged = false;
    return was;
  }

  private void membershipTookEffect() {
    membershipChanged = true;
    emit(
        new Effect.Configured(
            membershipState.effectiveIndex(), membershipState.effective(), false));
  }

  private void membershipCommitted() {
    emit(
        new Effect.Configured(membershipState.committedIndex(), membershipState.committed(), true));
  }

  HardState hardState() {
    return hardState;
  }

  long term() {
    return hardState.term();
  }

  Role role() {
    return role;
  }

  long commit() {
    return commit;
  }

  long now() {
    return now;
  }

  long electionDeadline() {
    return electionDeadline;
  }

  void beginEvent(long time, Consumer<Effect> effects) {
    now = Math.max(now, time);
    sink = effects;
  }

  void emit(Effect effect) {
    sink.accept(effect);
  }

  /// Sends at once. Only for messages that promise nothing about what is on disk.
  void send(int to, Message message) {
    emit(new Effect.Send(to, message));
  }

  /// Sends a message that need not wait any longer. One to this node itself is handled within the
  /// same event.
  void deliver(int to, Message message) {
    if (to == id) {
      messagesToSelf.add(message);
    } else {
      send(to, message);
    }
  }

  Optional<Message> nextMessageToSelf() {
    return Optional.ofNullable(messagesToSelf.poll());
  }

  /// Asks the host for entries that are no longer in memory.
  void readEntries(int reader, long from, long upTo, long maxBytes) {
    if (reader != Raft.APPLIER) {
      peerReads.add(from);
    }
    emit(new Effect.ReadEntries(reader, from, upTo, maxBytes));
  }

  void peerReadDone(long from) {
    peerReads.remove(from);
  }

  /// Whether the disk may be reading uncommitted entries.
  boolean isReadingForPeers() {
    return !peerReads.isEmpty();
  }

  /// The lowest index that the disk is reading for a peer; [Long#MAX_VALUE] if there is none.
  long firstReadForPeers() {
    return peerReads.isEmpty() ? Long.MAX_VALUE : Collections.min(peerReads);
  }

  /// Takes on a new term or vote and persists it.
  void adopt(HardState next) {
    if (next.term() < hardState.term()) {
      throw new IllegalStateException("term would go back from " + hardState + " to " + next);
    }
    int vote = next.term() == term() ? hardState.vote() : 0;
    Invariant.check(
        vote == 0 || vote == next.vote(),
        "the vote for node %d in term %d would change",
        vote,
        term());
    hardState = next;
    durability.persistHardState();
  }

  void become(Role next) {
    role = next;
    RoleChange current = roleChange();
    if (!current.equals(announced)) {
      announced = current;
      emit(new Effect.Announce(current));
    }
  }

  RoleChange roleChange() {
    return new RoleChange(term(), role.kind(), role.leader());
  }

  /// Appends to the log and persists it. If `truncateFrom` is not 0, first drops the entries from
  /// there on; truncation and new entries become durable together.
  void append(long truncateFrom, List<Entry> entries) {
    long indexBefore = membershipState.effectiveIndex();
    Membership before = membership();
    if (truncateFrom > 0) {
      Invariant.check(
          truncateFrom > commit,
          "entry %d would be truncated, but %d is committed",
          truncateFrom,
          commit);
      unappliedBytes -= log.truncateFrom(truncateFrom);
      membershipState.truncateFrom(truncateFrom);
    }
    log.append(entries);
    lastTimeAt = now;
    for (Entry entry : entries) {
      Invariant.check(
          entry.term() <= term(),
          "an entry of term %d would be appended in term %d",
          entry.term(),
          term());
      unappliedBytes += entry.size();
      if (entry.kind() == Entry.Kind.MEMBERSHIP) {
        membershipState.append(entry);
      }
    }
    durability.persistEntries(truncateFrom, entries);
    // A configuration may also replace another one at the same index.
    if (membershipState.effectiveIndex() != indexBefore || !membership().equals(before)) {
      membershipTookEffect();
    }
  }

  /// Replaces the log by a snapshot: it continues after the snapshot's position, with the
  /// snapshot's configuration (rules C1, C2).
  ///
  /// @param handedOut index of the last entry that the state machine was given
  void reset(SnapshotPoint point, long handedOut) {
    long index = point.position().index();
    Invariant.check(
        index > commit, "snapshot %d would replace a log that is committed to %d", index, commit);
    unappliedBytes -= log.reset(point, handedOut);
    lastTimeAt = now;
    // The backup from which a cluster was restored names no disks, and the initial members'
    // agreement about them is not in any entry. A node that missed that agreement learns the disks
    // from the next configuration in the log, and keeps what it has until then.
    boolean namesNoDisk = point.membershipIndex() == 0 && point.membership().namesNoDisk();
    Membership known = membershipState.committed().withVersion(point.membership().version());
    membershipState.reset(point.membershipIndex(), namesNoDisk ? known : point.membership());
    durability.persistReset(point);
    commit = index;
    membershipTookEffect();
    membershipCommitted();
  }

  /// Bytes of entries that this process appended and has not applied, except those that were
  /// evicted from memory before they were handed to the state machine.
  long unappliedBytes() {
    return unappliedBytes;
  }

  /// Evicts entries that need not stay in memory.
  void evict(long handedOut) {
    unappliedBytes -= log.evict(durability.durableIndex(), handedOut);
  }

  /// The state machine has applied everything up to `index`.
  ///
  /// @param bytesFromMemory bytes of the newly applied entries that did not come from the disk
  void markApplied(long index, long bytesFromMemory) {
    Invariant.check(
        index <= commit, "entry %d was applied, but only %d is committed", index, commit);
    applied = Math.max(applied, index);
    unappliedBytes -= bytesFromMemory;
  }

  /// Index of the last applied entry.
  long applied() {
    return applied;
  }

  void commitTo(long index) {
    if (index > commit) {
      Invariant.check(
          index <= log.lastIndex(),
          "entry %d would be committed, but the log ends at %d",
          index,
          log.lastIndex());
      commit = index;
      if (membershipState.commitTo(index)) {
        membershipChanged = true;
        membershipCommitted();
      }
    }
  }

  void heardFromLeader() {
    removed = false;
    leaderHeardAt = now;
    electionDeadline =
        now + options.patience().toNanos() + random.nextLong(options.electionTimeout().toNanos());
  }

  /// Nanoseconds since this node heard from a leader, or since its start.
  long leaderSilence() {
    return now - leaderHeardAt;
  }

  /// Whether this node has promised a live leader not to vote for another node (thesis §4.2.3,
  /// §6.4).
  boolean protectsLeader() {
    return role instanceof Role.Leader || now - leaderHeardAt < options.electionTimeout().toNanos();
  }

  /// Draws the next election timeout from `[electionTimeout, 2 × electionTimeout)` (§5.2).
  void resetElectionDeadline() {
    long timeout = options.electionTimeout().toNanos();
    electionDeadline = now + timeout + random.nextLong(timeout);
  }

  /// The connection to the leader broke, so the leader is probably dead. This node campaigns soon
  /// after its promise to protect the leader has run out, instead of after the full random timeout.
  void shortenElectionDeadline() {
    long timeout = options.electionTimeout().toNanos();
    long soon = leaderHeardAt + timeout + random.nextLong(Math.max(1, timeout / 4));
    electionDeadline = Math.min(electionDeadline, Math.max(now, soon));
  }

  List<Integer> otherVoters() {
    return others().stream().filter(membership()::isVoter).toList();
  }

  List<Integer> others() {
    return membership().members().stream().filter(m -> m != id).toList();
  }
}
