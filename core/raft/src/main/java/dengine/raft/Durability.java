package dengine.raft;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/// The write-ahead rule: tracks which writes are durable, and holds back every message until what
/// it promises is on disk.
///
/// Every message that promises something about term, vote or log is sent by [#sendWhenDurable]. It
/// leaves when everything persisted so far is durable (D1, D2, D4), however long the host takes
/// between [Effect.Persist] and [Event.Persisted].
final class Durability {

  /// The most bytes of entries in one [Effect.Persist], unless it is a single entry. This is far
  /// below what any log accepts as one change, however much was proposed or received at once.
  static final int MAX_CHANGE_BYTES = 16 << 20;

  private static final class Write {
    final long sequence;
    final long since;
    long lastIndex;

    Write(long sequence, long since, long lastIndex) {
      this.sequence = sequence;
      this.since = since;
      this.lastIndex = lastIndex;
    }
  }

  private static final class Held {
    final long sequence;
    final int to;
    Message message;

    Held(long sequence, int to, Message message) {
      this.sequence = sequence;
      this.to = to;
      this.message = message;
    }
  }

  private final RaftState state;
  private final ArrayDeque<Write> writes = new ArrayDeque<>();
  private final ArrayDeque<Held> held = new ArrayDeque<>();
  private long sequence;
  private long durableIndex;

  Durability(RaftState state, long durableIndex) {
    this.state = state;
    this.durableIndex = durableIndex;
  }

  /// The current log is durable up to this index.
  long durableIndex() {
    return durableIndex;
  }

  /// How long the oldest write has been in flight, in nanoseconds; 0 if there is none.
  long oldestWriteAge() {
    return writes.isEmpty() ? 0 : state.now() - writes.peek().since;
  }

  /// Number of writes that are not yet durable.
  int pendingWrites() {
    return writes.size();
  }

  /// Number of messages that wait for a write.
  int heldMessages() {
    return held.size();
  }

  void persistHardState() {
    persist(Optional.of(state.hardState()), 0, List.of(), Optional.empty());
  }

  void persistEntries(long truncateFrom, List<Entry> entries) {
    if (truncateFrom > 0) {
      // An in-flight write for the truncated indexes proves nothing about the entries that replace
      // them (rule L9).
      durableIndex = Math.min(durableIndex, truncateFrom - 1);
      for (Write write : writes) {
        write.lastIndex = Math.min(write.lastIndex, truncateFrom - 1);
      }
    }
    int from = 0;
    long truncate = truncateFrom;
    do {
      int end = endOfChange(entries, from);
      // Whichever parts a crash leaves, the log is one that a shorter request could have produced.
      // Messages that promise the whole wait for the last part.
      persist(Optional.empty(), truncate, entries.subList(from, end), Optional.empty());
      truncate = 0;
      from = end;
    } while (from < entries.size());
  }

  private static int endOfChange(List<Entry> entries, int from) {
    long bytes = 0;
    int end = from;
    while (end < entries.size()
        && (end == from || bytes + entries.get(end).size() <= MAX_CHANGE_BYTES)) {
      bytes += entries.get(end).size();
      end++;
    }
    return end;
  }

  /// The log continues after a snapshot. No in-flight write proves anything about the new log (rule
  /// L9).
  void persistReset(SnapshotPoint point) {
    durableIndex = 0;
    for (Write write : writes) {
      write.lastIndex = 0;
    }
    persist(Optional.empty(), 0, List.of(), Optional.of(point));
  }

  void sendWhenDurable(int to, Message message) {
    if (writes.isEmpty()) {
      state.deliver(to, message);
    } else if (!mergeIntoHeld(to, message)) {
      held.add(new Held(sequence, to, message));
    }
  }

  /// Merges a message with one of the same kind to the same peer that waits for the same write. A
  /// peer that repeats its request while the disk hangs then gets one response, not one per
  /// request.
  private boolean mergeIntoHeld(int to, Message message) {
    Iterator<Held> latestFirst = held.descendingIterator();
    while (latestFirst.hasNext()) {
      Held other = latestFirst.next();
      if (other.sequence < sequence) {
        return false;
      }
      if (other.to == to && other.message.getClass().equals(message.getClass())) {
        other.message = merged(other.message, message);
        return true;
      }
    }
    return false;
  }

  /// A message that says as much as both. The later of two acknowledgements may respond to a
  /// reordered request and confirm less than the earlier one. Both are of one term and session:
  /// otherwise there would be a write between them.
  private static Message merged(Message before, Message after) {
    return before instanceof Message.Replicated one && after instanceof Message.Replicated other
        ? new Message.Replicated(
            other.term(),
            other.session(),
            Math.max(one.matched(), other.matched()),
            Math.max(one.sentAt(), other.sentAt()))
        : after;
  }

  /// Everything up to the write with this number is durable.
  void persisted(long upTo) {
    if (upTo > sequence) {
      throw new IllegalStateException("persisted " + upTo + " of " + sequence);
    }
    while (!writes.isEmpty() && writes.peek().sequence <= upTo) {
      durableIndex = Math.max(durableIndex, writes.remove().lastIndex);
    }
    long last = state.log().lastIndex();
    Invariant.check(
        durableIndex <= last,
        "entry %d counts as durable, but the log ends at %d",
        durableIndex,
        last);
    while (!held.isEmpty() && held.peek().sequence <= upTo) {
      Held next = held.remove();
      if (isStillRelevant(next.message)) {
        state.deliver(next.to, next.message);
      }
    }
  }

  /// Responses to a leader or candidate of an earlier term are no longer needed. A node that is no
  /// longer a candidate must not ask for votes either, least of all with a log that it may no
  /// longer have.
  private boolean isStillRelevant(Message message) {
    return message.term() == state.term()
        && (!(message instanceof Message.AskVote) || state.role() instanceof Role.Candidate);
  }

  private void persist(
      Optional<HardState> hardState,
      long truncateFrom,
      List<Entry> entries,
      Optional<SnapshotPoint> reset) {
    sequence++;
    // The log already contains all parts of a larger change, but this write makes only some
    // durable.
    long last = entries.isEmpty() ? state.log().lastIndex() : entries.getLast().index();
    writes.add(new Write(sequence, state.now(), last));
    state.emit(new Effect.Persist(sequence, hardState, truncateFrom, entries, reset));
  }
}
