package dengine.storage.log;

import dengine.raft.HardState;
import dengine.raft.Position;
import dengine.raft.RecoveredLog;
import dengine.raft.RecoveredLog.TermRun;
import java.util.ArrayList;
import java.util.List;

/// The current state of the log: term, vote, first and last position, and where each term begins.
/// Both writing and recovery apply changes through this class, so nothing is written that recovery
/// would reject. Belongs to the log thread.
final class LogState {

  private HardState hardState;

  /// The position right before the first entry.
  private Position base;

  private long baseTime;
  private long lastIndex;
  private long released;
  private final List<TermRun> runs = new ArrayList<>();

  /// The state at the start of a file, as its header has it.
  LogState(Segment.Start start) {
    hardState = start.hardState();
    base = start.last();
    baseTime = start.lastTime();
    lastIndex = base.index();
    released = start.released();
  }

  HardState hardState() {
    return hardState;
  }

  /// Cluster time at the base, in milliseconds.
  long baseTime() {
    return baseTime;
  }

  boolean isEmpty() {
    return lastIndex == base.index();
  }

  /// The position of the last entry; the base if there is none.
  Position last() {
    return new Position(lastIndex, runs.isEmpty() ? base.term() : runs.getLast().term());
  }

  /// Number of the first file that must exist; earlier ones may have been deleted.
  long released() {
    return released;
  }

  /// @throws IllegalArgumentException when the term would go back
  void hardState(HardState next) {
    if (next.term() < hardState.term()) {
      throw new IllegalArgumentException(
          "the term must not decrease from " + hardState + " to " + next);
    }
    hardState = next;
  }

  /// Drops all entries. The log continues after this position.
  ///
  /// @throws IllegalArgumentException when no entry can have this position
  void reset(Position position, long time) {
    if (position.index() < 1 || position.term() < 1) {
      throw new IllegalArgumentException("invalid reset to " + position);
    }
    runs.clear();
    base = position;
    baseTime = time;
    lastIndex = position.index();
  }

  /// Drops the entries from `from` on.
  ///
  /// @throws IllegalArgumentException when the log does not reach `from - 1`
  void truncate(long from) {
    if (from <= base.index() || from > lastIndex + 1) {
      throw new IllegalArgumentException(
          "invalid truncation from " + from + " of " + (base.index() + 1) + ".." + lastIndex);
    }
    while (!runs.isEmpty() && runs.getLast().firstIndex() >= from) {
      runs.removeLast();
    }
    lastIndex = from - 1;
  }

  /// Adds an entry.
  ///
  /// @throws IllegalArgumentException when it is not the next one, or of an earlier term
  void append(long index, long term) {
    Position last = last();
    if (index != lastIndex + 1 || term < 1 || term < last.term()) {
      throw new IllegalArgumentException(
          "entry " + index + "/" + term + " cannot follow " + last.index() + "/" + last.term());
    }
    if (isEmpty() || term > last.term()) {
      runs.add(new TermRun(index, term));
    }
    lastIndex = index;
  }

  /// Allows files before this number to be deleted.
  ///
  /// @throws IllegalArgumentException when this would bring a file back, or allow the current one
  ///     to be deleted
  void release(long number, long current) {
    if (number < released || number > current) {
      throw new IllegalArgumentException(
          "cannot release the files before "
              + number
              + ": the log has files "
              + released
              + ".."
              + current);
    }
    released = number;
  }

  /// Forgets the entries up to this position, which compaction deleted.
  void forgetUpTo(Position position, long time) {
    if (position.index() <= base.index()) {
      return;
    }
    long first = position.index() + 1;
    long term = 0;
    while (!runs.isEmpty() && runs.getFirst().firstIndex() <= first) {
      term = runs.removeFirst().term();
    }
    if (first <= lastIndex && term > 0) {
      runs.addFirst(new TermRun(first, term));
    }
    base = position;
    baseTime = time;
  }

  /// Term and vote after a restart. The term is at least that of the last entry, also if it was not
  /// stored separately; a vote belongs to its term, and is forgotten with it (rule D8).
  HardState repairedHardState() {
    return last().term() > hardState.term() ? new HardState(last().term(), 0) : hardState;
  }

  /// The log as the core sees it.
  RecoveredLog toRecoveredLog(long lastTime) {
    return new RecoveredLog(base, runs, lastIndex, lastTime);
  }
}
