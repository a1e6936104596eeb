package dengine.raft;

import dengine.raft.pacing.RoundPacer;
import java.util.ArrayList;
import java.util.List;

/// Linearizable reads that write nothing to the log: ReadIndex rounds and the leader's lease
/// (thesis §6.4).
///
/// One round of heartbeats confirms the leadership for all reads that wait. A read only ever
/// joins a round that starts after it has arrived. That is when the open one is confirmed, or
/// earlier if the [RoundPacer] permits it. A round number is never used twice,
/// and a response confirms its own round and earlier ones, only in its own term (rule R2).
///
/// Rounds in quick succession ask only the majority that responded first. That halves the messages,
/// and changes nothing about what confirms a round.
///
/// A follower's read needs no round if the follower and the leader are a majority, because its
/// request shows its term just as a heartbeat response would (rule R7).
final class ReadIndex {

  /// The other voters are asked after this fraction of the heartbeat interval.
  private static final int PATIENCE_FRACTION = 20;

  /// @param index the commit index at its start
  record Round(long number, long index, long startedAt, List<Ticket> reads) {}

  private final RaftState state;
  private final Replication replication;

  /// Outlasts a term, as the distance between the nodes does.
  private final RoundPacer pacer = new RoundPacer();

  private long confirmingRequests;

  ReadIndex(RaftState state, Replication replication) {
    this.state = state;
    this.replication = replication;
  }

  void onReadAsked(List<Ticket> tickets) {
    if (!(state.role() instanceof Role.Leader leader)) {
      reject(tickets, new Refusal.NotLeader(state.role().leader()));
    } else if (leader.transfer.isPresent()) {
      reject(tickets, new Refusal.Transferring(leader.transfer.get().to()));
    } else {
      List<Ticket> rest = serveConfirmedRequests(leader, tickets);
      int capacity = state.options().maxPendingReads() - leader.pendingReads;
      int taken = Math.clamp(capacity, 0, rest.size());
      leader.readsWaiting.addAll(rest.subList(0, taken));
      leader.pendingReads += taken;
      reject(rest.subList(taken, rest.size()), new Refusal.Overloaded("maxPendingReads"));
      startRound(leader);
    }
  }

  /// Serves the reads that need no round, and returns the others.
  private List<Ticket> serveConfirmedRequests(Role.Leader leader, List<Ticket> tickets) {
    List<Ticket> rest = new ArrayList<>(tickets.size());
    for (Ticket ticket : tickets) {
      Progress requester = leader.peers.get(ticket.requesterIn(state.term()));
      if (requester == null || !isConfirmedBy(leader, requester.peer())) {
        rest.add(ticket);
        continue;
      }
      if (requester.sentCommit() < state.commit()) {
        replication.heartbeat(leader, requester); // the follower must apply this index first
      }
      confirmingRequests++;
      state.emit(new Effect.ServeReads(List.of(ticket), state.commit()));
    }
    return rest;
  }

  /// Rule R7. A request has no replication session that ties it to a disk, so it does not count
  /// while the configuration, and with it a member's disk, may be changing.
  private boolean isConfirmedBy(Role.Leader leader, int peer) {
    Membership members = state.membership();
    return state.commit() >= leader.firstOfTerm
        && state.commit() >= state.membershipState().effectiveIndex()
        && !members.isJoint()
        && Quorum.reached(members, voter -> voter == state.id() || voter == peer ? 1 : 0) == 1;
  }

  /// See [Raft#confirmingRequests].
  long confirmingRequests() {
    return confirmingRequests;
  }

  /// Starts the next round if reads wait and it is due. Not before an entry of the current term is
  /// committed: until then this leader may not know the latest commit index (rule R1).
  void startRound(Role.Leader leader) {
    leader.nextRoundDue = Long.MAX_VALUE;
    if (leader.readsWaiting.isEmpty() || state.commit() < leader.firstOfTerm) {
      return;
    }
    long delay = pacer.delay(leader.openRounds.size(), state.now());
    if (delay > 0) {
      leader.nextRoundDue = delay == Long.MAX_VALUE ? delay : state.now() + delay;
      return;
    }
    pacer.started(state.now());
    leader.openRounds.add(
        new Round(++leader.round, state.commit(), state.now(), List.copyOf(leader.readsWaiting)));
    leader.readsWaiting.clear();
    // Once for each heartbeat all compete again, so that a nearer peer gets its place back.
    boolean all = state.now() >= leader.askAllFrom || pacer.isSlow();
    if (all) {
      leader.askAllFrom = state.now() + state.options().heartbeatInterval().toNanos();
    }
    for (Progress peer : leader.peers.values()) {
      // A follower that serves one of these reads waits for the commit index.
      boolean needed = all || leader.quickest.contains(peer) || peer.sentCommit() < state.commit();
      if (needed && state.membership().isVoter(peer.peer())) {
        replication.heartbeat(leader, peer);
      }
    }
    long patience = state.options().heartbeatInterval().toNanos() / PATIENCE_FRACTION;
    leader.askOthersDue = all ? Long.MAX_VALUE : state.now() + patience;
    concludeRound(leader);
  }

  boolean overlapsRounds() {
    return pacer.isSlow();
  }

  /// When [#onTick] has work.
  long due(Role.Leader leader) {
    return Math.min(leader.askOthersDue, leader.nextRoundDue);
  }

  /// Starts a round that is due, and asks the voters that were spared if a round is late.
  void onTick(Role.Leader leader) {
    if (state.now() >= leader.nextRoundDue) {
      startRound(leader);
    }
    if (state.now() >= leader.askOthersDue) {
      leader.askOthersDue = Long.MAX_VALUE;
      for (Progress peer : leader.peers.values()) {
        if (state.membership().isVoter(peer.peer()) && !leader.quickest.contains(peer)) {
          replication.heartbeat(leader, peer);
        }
      }
    }
  }

  /// Serves the reads of the rounds that a majority has confirmed.
  void concludeRound(Role.Leader leader) {
    long confirmed = leader.openRounds.isEmpty() ? 0 : confirmedRound(leader);
    Round round = null;
    while (!leader.openRounds.isEmpty() && leader.openRounds.getFirst().number <= confirmed) {
      round = leader.openRounds.removeFirst();
      leader.pendingReads -= round.reads.size();
      state.emit(new Effect.ServeReads(round.reads, round.index));
    }
    if (round == null) {
      return;
    }
    pacer.ended(state.now() - round.startedAt);
    leader.askOthersDue = Long.MAX_VALUE;
    leader.quickest.clear();
    for (Progress peer : leader.peers.values()) {
      if (peer.round() >= round.number && state.membership().isVoter(peer.peer())) {
        leader.quickest.add(peer);
      }
    }
    startRound(leader);
  }

  /// The end of the lease, by the clock of [Raft#on]: it counts from the **send** time of the
  /// latest request that a quorum responded to (rule R4). [Long#MIN_VALUE] for no lease.
  long leaseUntil(long applied) {
    if (!(state.role() instanceof Role.Leader leader)
        || leader.leaseBarred
        || leader.transfer.isPresent()
        || applied < leader.firstOfTerm) {
      return Long.MIN_VALUE;
    }
    long from =
        Quorum.reached(
            state.membership(),
            voter -> voter == state.id() ? Long.MAX_VALUE : leader.peer(voter).leaseFrom());
    return from == Long.MAX_VALUE
        ? Long.MAX_VALUE // without another voter there can be no other leader
        : from + state.options().leaseDuration().toNanos();
  }

  void rejectAll(Role.Leader leader, Refusal reason) {
    leader.openRounds.forEach(round -> reject(round.reads, reason));
    reject(leader.readsWaiting, reason);
    leader.openRounds.clear();
    leader.pendingReads = 0;
    leader.readsWaiting.clear();
  }

  private long confirmedRound(Role.Leader leader) {
    return Quorum.reached(
        state.membership(),
        voter -> voter == state.id() ? leader.round : leader.peer(voter).round());
  }

  private void reject(List<Ticket> tickets, Refusal reason) {
    for (Ticket ticket : tickets) {
      state.emit(new Effect.Refuse(ticket, reason));
    }
  }
}
