package dengine.raft;

import java.util.List;

/// Linearizable reads that write nothing to the log: ReadIndex rounds and the leader's lease
/// (thesis §6.4).
///
/// One round of heartbeats confirms the leadership for all reads that wait. Reads that arrive
/// during a round wait for the next one, which starts as soon as this one is confirmed. A round
/// number is never used twice, and a response counts only for its own term (rule R2).
///
/// Rounds in quick succession ask only the majority that responded first. That halves the messages,
/// and changes nothing about what confirms a round.
final class ReadIndex {

  /// The other voters are asked after this fraction of the heartbeat interval.
  private static final int PATIENCE_FRACTION = 20;

  private final RaftState state;
  private final Replication replication;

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
      int pending = leader.readsWaiting.size() + leader.readsInRound.size();
      int capacity = state.options().maxPendingReads() - pending;
      int taken = Math.clamp(capacity, 0, tickets.size());
      leader.readsWaiting.addAll(tickets.subList(0, taken));
      reject(tickets.subList(taken, tickets.size()), new Refusal.Overloaded("maxPendingReads"));
      startRound(leader);
    }
  }

  /// Starts the next round if reads wait and no round is in flight. Not before an entry of the
  /// current term is committed: until then this leader may not know the latest commit index (rule
  /// R1).
  void startRound(Role.Leader leader) {
    boolean idle = leader.readsInRound.isEmpty() && !leader.readsWaiting.isEmpty();
    if (!idle || state.commit() < leader.firstOfTerm) {
      return;
    }
    leader.readsInRound.addAll(leader.readsWaiting);
    leader.readsWaiting.clear();
    leader.round++;
    leader.roundIndex = state.commit();
    // Once for each heartbeat all compete again, so that a nearer peer gets its place back.
    boolean all = state.now() >= leader.askAllFrom;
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

  /// Asks the voters that were spared, if the round is late.
  void onTick(Role.Leader leader) {
    if (state.now() >= leader.askOthersDue) {
      leader.askOthersDue = Long.MAX_VALUE;
      for (Progress peer : leader.peers.values()) {
        if (state.membership().isVoter(peer.peer()) && !leader.quickest.contains(peer)) {
          replication.heartbeat(leader, peer);
        }
      }
    }
  }

  /// Serves the reads of the current round if a majority has confirmed it.
  void concludeRound(Role.Leader leader) {
    if (leader.readsInRound.isEmpty() || confirmedRound(leader) < leader.round) {
      return;
    }
    state.emit(new Effect.ServeReads(List.copyOf(leader.readsInRound), leader.roundIndex));
    leader.readsInRound.clear();
    leader.askOthersDue = Long.MAX_VALUE;
    leader.quickest.clear();
    for (Progress peer : leader.peers.values()) {
      if (peer.round() >= leader.round && state.membership().isVoter(peer.peer())) {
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
    reject(leader.readsInRound, reason);
    reject(leader.readsWaiting, reason);
    leader.readsInRound.clear();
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
