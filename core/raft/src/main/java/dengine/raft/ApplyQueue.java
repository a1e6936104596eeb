package dengine.raft;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;

/// Hands committed entries to the state machine: in order, each once, and only `maxApplyBytes`
/// ahead of what it has reported as applied.
///
/// An entry is handed out only when it is durable on this node as well (D9): a single voter would
/// otherwise acknowledge writes that a crash could lose.
final class ApplyQueue {

  private record Batch(long lastIndex, long bytes, boolean fromMemory) {}

  private final RaftState state;
  private final ArrayDeque<Batch> outstanding = new ArrayDeque<>();
  private long outstandingBytes;
  private long totalBytes;
  private long handedOut;
  private boolean reading;

  /// @param applied last index in the state machine's recovered state
  ApplyQueue(RaftState state, long applied) {
    this.state = state;
    this.handedOut = applied;
    state.markApplied(applied, 0);
  }

  /// Bytes handed out and not yet reported as applied.
  long outstandingBytes() {
    return outstandingBytes;
  }

  /// Bytes handed out since the start.
  long totalBytes() {
    return totalBytes;
  }

  /// Hands out as much as is committed, durable and within the budget.
  void advance() {
    long upTo = Math.min(state.commit(), state.durability().durableIndex());
    while (!reading && handedOut < upTo && outstandingBytes < state.options().maxApplyBytes()) {
      long from = handedOut + 1;
      int budget = state.options().maxApplyBytes();
      Optional<List<Entry>> entries = state.log().slice(from, upTo, budget);
      if (entries.isEmpty()) {
        reading = true;
        long end = Math.min(upTo, state.log().firstInMemory() - 1);
        state.readEntries(Raft.APPLIER, from, end, budget);
      } else {
        handOut(entries.get(), true);
      }
    }
    state.evict(handedOut);
  }

  void onEntriesRead(long from, List<Entry> entries) {
    if (!reading || from != handedOut + 1) {
      throw new IllegalStateException("entries from " + from + " were read without a request");
    }
    reading = false;
    handOut(state.log().verified(from, entries), false);
    advance();
  }

  /// Index of the last entry that was handed out.
  long handedOut() {
    return handedOut;
  }

  /// Whether the disk is reading entries for the state machine.
  boolean isReading() {
    return reading;
  }

  /// The state machine gets a snapshot, and after it the entries that follow in the log. It still
  /// reports first what was handed out before.
  void skipTo(long index) {
    handedOut = index;
  }

  void onInstalled(long index) {
    state.markApplied(index, 0);
    advance();
  }

  void onApplied(long index) {
    if (index > handedOut) {
      throw new IllegalStateException("applied " + index + ", handed out only " + handedOut);
    }
    long fromMemory = 0;
    while (!outstanding.isEmpty() && outstanding.peek().lastIndex <= index) {
      Batch batch = outstanding.remove();
      outstandingBytes -= batch.bytes;
      fromMemory += batch.fromMemory ? batch.bytes : 0;
    }
    state.markApplied(index, fromMemory);
    advance();
  }

  private void handOut(List<Entry> entries, boolean fromMemory) {
    long first = entries.getFirst().index();
    long last = entries.getLast().index();
    Invariant.check(
        first == handedOut + 1, "entry %d would be applied after entry %d", first, handedOut);
    Invariant.check(
        last <= state.commit(),
        "entry %d would be applied, but only %d is committed",
        last,
        state.commit());
    long bytes = 0;
    for (Entry entry : entries) {
      bytes += entry.size();
    }
    handedOut = last;
    outstandingBytes += bytes;
    totalBytes += bytes;
    outstanding.add(new Batch(handedOut, bytes, fromMemory));
    state.emit(new Effect.Apply(entries));
  }
}
