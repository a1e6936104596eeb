package dengine.raft;

import java.util.List;
import java.util.Optional;

/// The leader's side of log replication (§5.3): keeps the window of every peer full and processes
/// the responses.
final class Replication {

  private final RaftState state;

  Replication(RaftState state) {
    this.state = state;
  }

  void toAll(Role.Leader leader) {
    for (Progress peer : leader.peers.values()) {
      fillWindow(peer);
    }
  }

  /// Sends what the peer's state and window allow.
  void fillWindow(Progress peer) {
    while (true) {
      if (peer.isReading()) {
        return;
      }
      if (!peer.isReplicating()) {
        if (peer.mayProbe()) {
          sendNext(peer);
        }
        return;
      }
      if (peer.windowIsFull(state.options()) || peer.next() > state.log().lastIndex()) {
        return;
      }
      sendNext(peer);
    }
  }

  /// Sends a heartbeat with the commit index and the current ReadIndex round.
  void heartbeat(Role.Leader leader, Progress peer) {
    peer.requestSent(state.commit(), peer.lastSentAt());
    state.send(
        peer.peer(),
        new Message.Heartbeat(
            state.term(), peer.session(), state.commit(), leader.round, state.now()));
  }

  /// Handles the response to AppendEntries.
  ///
  /// @return whether the peer's match index advanced
  boolean onReplicated(Progress peer, Message.Replicated message) {
    if (message.matched() > state.log().lastIndex()) {
      return false; // impossible: no peer can hold more of our log than we do
    }
    long before = peer.match();
    peer.renewLease(message.sentAt());
    peer.acknowledged(message.matched(), state.now());
    if (peer.match() >= state.commit()) {
      peer.caughtUp();
    }
    fillWindow(peer);
    return peer.match() > before;
  }

  /// The peer rejected AppendEntries: its log does not contain the previous entry.
  void onConflict(Progress peer, Message.Conflict message) {
    if (message.previous() == 0) {
      peer.peerRestarted();
      fillWindow(peer);
      return;
    }
    if (peer.isStaleConflict(message.previous())) {
      return;
    }
    Position agreed = state.log().findConflictByTerm(message.hint().index(), message.hint().term());
    peer.probeFrom(Math.min(message.previous(), agreed.index() + 1));
    fillWindow(peer);
  }

  /// The peer responds to heartbeats, so a request that has had no response for a long time was
  /// lost (rule L13). A probe is then repeated. If a window has had no response, an empty request
  /// follows: the response either acknowledges the window or shows the gap.
  void onHeartbeatAck(Progress peer, Message.HeartbeatAck message) {
    peer.renewLease(message.sentAt());
    peer.confirmRound(message.round());
    long patience = state.options().heartbeatInterval().toNanos();
    if (peer.isAwaitingResponse() && state.now() - peer.lastSentAt() >= patience) {
      if (peer.isReplicating()) {
        if (!needsSnapshot(peer)) {
          send(peer, List.of());
        }
      } else {
        peer.allowProbe();
      }
    }
    fillWindow(peer);
  }

  /// The transfer of a snapshot to the peer has ended, successfully or not (rule C8).
  void onSnapshotSent(Progress peer, long session) {
    if (peer.session() == session && peer.isAwaitingSnapshot()) {
      peer.snapshotSent();
      fillWindow(peer);
    }
  }

  void onEntriesRead(Progress peer, long from, List<Entry> entries) {
    if (!peer.isReadingFrom(from)) {
      return; // this node asked for them when it led an earlier term
    }
    peer.readingDone();
    // In the meantime the peer may have come to need something else.
    if (from == peer.next() && !peer.isAwaitingSnapshot()) {
      sendEntries(peer, state.log().verified(from, entries));
    }
    fillWindow(peer);
  }

  private void sendNext(Progress peer) {
    if (needsSnapshot(peer)) {
      return;
    }
    long from = peer.next();
    long last = state.log().lastIndex();
    if (from > last) {
      sendEntries(peer, List.of());
      return;
    }
    int budget = state.options().maxMessageBytes();
    Optional<List<Entry>> entries = state.log().slice(from, last, budget);
    if (entries.isPresent()) {
      sendEntries(peer, entries.get());
    } else {
      peer.readingFrom(from);
      long end = Math.min(last, state.log().firstInMemory() - 1);
      state.readEntries(peer.peer(), from, end, budget);
    }
  }

  private void sendEntries(Progress peer, List<Entry> entries) {
    send(peer, entries);
    if (!peer.isReplicating()) {
      peer.probeSent();
    } else if (!entries.isEmpty()) {
      int bytes = 0;
      for (Entry entry : entries) {
        bytes += entry.size();
      }
      peer.entriesSent(entries.getLast().index(), bytes);
    }
  }

  /// Whether the peer needs entries that the log no longer holds; if so, asks the host to send it a
  /// snapshot.
  private boolean needsSnapshot(Progress peer) {
    if (peer.next() > state.log().base().index()) {
      return false;
    }
    peer.awaitSnapshot();
    state.emit(new Effect.SendSnapshot(peer.peer(), state.term(), peer.session()));
    return true;
  }

  private void send(Progress peer, List<Entry> entries) {
    long previous = peer.next() - 1;
    peer.requestSent(state.commit(), state.now());
    state.send(
        peer.peer(),
        new Message.Replicate(
            state.term(),
            peer.session(),
            new Position(previous, state.log().termAt(previous)),
            entries,
            state.commit(),
            state.now()));
  }
}
