package dengine.raft;

import java.util.List;

/// The follower's side of log replication (§5.3): appends entries, resolves conflicts and learns
/// the commit index.
final class FollowerLogic {

  private final RaftState state;

  /// The log is known to equal the leader's up to `matchedIndex`, in term `matchedTerm`.
  private long matchedTerm;

  private long matchedIndex;

  FollowerLogic(RaftState state) {
    this.state = state;
  }

  /// AppendEntries.
  void onReplicate(int from, Message.Replicate message) {
    Position previous = message.previous();
    if (previous.index() < state.log().base().index()) {
      onReplicateBelowBase(from, message);
      return;
    }
    if (!state.log().holds(previous)) {
      Position hint = state.log().findConflictByTerm(previous.index(), previous.term());
      state.send(
          from, new Message.Conflict(message.term(), message.session(), previous.index(), hint));
      return;
    }
    if (!message.entries().isEmpty() && isOverloaded()) {
      // The entries are dropped without a response. The leader notices the gap and retries, by then
      // to a disk and a state machine that may have caught up.
      recordMatch(previous.index());
      advanceCommit(message.commit());
      return;
    }
    if (!appendEntries(message.entries())) {
      return;
    }
    long matched = previous.index() + message.entries().size();
    recordMatch(matched);
    advanceCommit(message.commit());
    acknowledge(from, message, matched);
  }

  private void acknowledge(int from, Message.Replicate message, long matched) {
    Message response =
        new Message.Replicated(message.term(), message.session(), matched, message.sentAt());
    state.durability().sendWhenDurable(from, response);
  }

  /// The request begins with entries that this log has already compacted. They are committed, so
  /// every leader has the same ones; a leader that provably does not has lost committed entries.
  private void onReplicateBelowBase(int from, Message.Replicate message) {
    Position base = state.log().base();
    long known = base.index() - message.previous().index();
    List<Entry> entries = message.entries();
    int covered = (int) Math.min(known, entries.size());
    Position last = covered == 0 ? message.previous() : entries.get(covered - 1).position();
    // Terms never decrease along a log, so an entry before the base has at most its term.
    if (last.index() == base.index() ? last.term() != base.term() : last.term() > base.term()) {
      throw new IllegalStateException(
          ("node %d leads term %d with %s, and %s is committed here (rule L5). If this node was"
                  + " restored from a backup after its cluster had started, start it with an empty"
                  + " directory instead")
              .formatted(from, message.term(), last, base));
    }
    if (known < entries.size()) {
      onReplicate(
          from,
          new Message.Replicate(
              message.term(),
              message.session(),
              base,
              entries.subList((int) known, entries.size()),
              message.commit(),
              message.sentAt()));
      return;
    }
    long matched = message.previous().index() + entries.size();
    recordMatch(matched);
    acknowledge(from, message, matched);
  }

  void onHeartbeat(int from, Message.Heartbeat message) {
    advanceCommit(message.commit());
    // This response promises nothing that must be on disk, so it does not wait for the disk (D7).
    state.send(
        from,
        new Message.HeartbeatAck(
            message.term(), message.session(), message.round(), message.sentAt()));
    if (message.commit() > state.commit() && !isWholeLogMatched()) {
      // This node restarted. The leader may know that it holds everything, and have no new
      // writes: unless it asks, it would not learn the commit index before the next write.
      state.send(
          from, new Message.Conflict(message.term(), message.session(), 0, state.log().last()));
    }
  }

  /// A delayed request or a repeated offer of a snapshot confirms only a part of the log.
  /// Committed entries, such as those of a repair's snapshot, need no confirmation.
  private boolean isWholeLogMatched() {
    return matchedTerm == state.term()
        && Math.max(matchedIndex, state.commit()) >= state.log().lastIndex();
  }

  /// Appends the entries that the log does not hold yet. Truncates only from the first entry that
  /// really conflicts: a duplicated or reordered message must not shorten the log (rule L4).
  ///
  /// @return false if the log may not be truncated right now
  private boolean appendEntries(List<Entry> entries) {
    RaftLog log = state.log();
    int known = 0;
    while (known < entries.size() && log.holds(entries.get(known).position())) {
      known++;
    }
    if (known == entries.size()) {
      return true;
    }
    List<Entry> fresh = List.copyOf(entries.subList(known, entries.size()));
    long start = fresh.getFirst().index();
    if (start > log.lastIndex()) {
      state.append(0, fresh);
      return true;
    }
    if (start <= state.commit()) {
      throw new IllegalStateException(
          "leader of term "
              + state.term()
              + " contradicts the committed entry "
              + start
              + ": have term "
              + log.termAt(start)
              + ", got "
              + fresh.getFirst()
              + ", committed up to "
              + state.commit());
    }
    if (state.isReadingForPeers()) {
      // This node led until a moment ago, and its disk may still be reading these very entries for
      // a peer. If they vanished now, the log would look corrupt (rule L10). The leader retries its
      // request when it gets no response.
      return false;
    }
    state.append(start, fresh);
    return true;
  }

  /// Whether this follower has to drop entries, because its disk or its state machine is too slow.
  ///
  /// Durable entries are evicted from memory beyond `maxUnappliedBytes`, so there are more only
  /// while the disk is slow. If the state machine is slow, the committed entries that it needs next
  /// are on disk only. Uncommitted entries on disk are no reason to drop more: waiting would not
  /// reduce them, and what is dropped might be needed to commit them. Nor does waiting help a
  /// quarantined node, whose leader may need its acknowledgements before it can repair it.
  private boolean isOverloaded() {
    RaftOptions options = state.options();
    RaftLog log = state.log();
    return log.tailBytes() > options.maxTailBytes() + 2 * options.maxUnappliedBytes()
        || (state.applied() < Math.min(state.commit(), log.evictedUnapplied())
            && !state.isQuarantined());
  }

  /// In this term the log is known to equal the leader's up to `matched`.
  void recordMatch(long matched) {
    if (matchedTerm != state.term()) {
      matchedTerm = state.term();
      matchedIndex = 0;
    }
    matchedIndex = Math.max(matchedIndex, matched);
  }

  /// Follows the leader's commit index, but only as far as this log is known to equal the leader's:
  /// beyond that it may still hold an old tail (L2, L3).
  private void advanceCommit(long leaderCommit) {
    if (matchedTerm == state.term()) {
      state.commitTo(Math.min(leaderCommit, matchedIndex));
    }
  }
}
