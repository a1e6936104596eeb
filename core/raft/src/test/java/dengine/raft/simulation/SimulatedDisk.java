package dengine.raft.simulation;

import dengine.raft.Effect;
import dengine.raft.Entry;
import dengine.raft.HardState;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.RecoveredLog;
import dengine.raft.SnapshotPoint;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;

/// A disk with a node's log, vote, newest snapshot and initial configuration. Its writes complete
/// when the test says so: a sync makes a prefix of the writes durable, each as a whole, and a crash
/// loses the others.
///
/// For simplicity an image always contains all entries from index 1 on. Those up to its base stand
/// for a snapshot, and cannot be read as entries.
public final class SimulatedDisk {

  private final ArrayDeque<Effect.Persist> writing = new ArrayDeque<>();

  /// The committed entries up to an index.
  private final LongFunction<List<Entry>> history;

  /// The contents after all writes so far, as the page cache shows them.
  private final Image written = new Image();

  /// The contents after a crash.
  private final Image durable = new Image();

  private Optional<SnapshotPoint> snapshot = Optional.empty();
  private Optional<Membership> initialMembers = Optional.empty();
  private Optional<Membership> restored = Optional.empty();

  /// @param history the committed entries up to an index, which a snapshot of that index contains
  SimulatedDisk(LongFunction<List<Entry>> history) {
    this.history = history;
  }

  /// Term, vote and entries at one point in time.
  public static final class Image {
    private final List<Entry> entries = new ArrayList<>();
    private HardState hard = HardState.INITIAL;
    private long base;

    /// The entries that the last installed snapshot replaced.
    private List<Entry> replaced = List.of();

    /// Entries up to here exist only as part of a snapshot.
    long base() {
      return base;
    }

    public HardState hard() {
      return hard;
    }

    long lastIndex() {
      return entries.size();
    }

    public Position last() {
      return at(entries.size());
    }

    public Position at(long index) {
      return index == 0 ? Position.ORIGIN : entry(index).position();
    }

    public boolean holds(Position position) {
      return position.index() <= lastIndex() && at(position.index()).equals(position);
    }

    Entry entry(long index) {
      return entries.get((int) index - 1);
    }

    public List<Entry> entries() {
      return List.copyOf(entries);
    }

    private void take(Effect.Persist write, LongFunction<List<Entry>> history) {
      write.hardState().ifPresent(next -> hard = next);
      write.reset().ifPresent(point -> reset(point, history));
      if (write.truncateFrom() > 0) {
        truncate(write.truncateFrom());
      }
      for (Entry entry : write.entries()) {
        if (entry.index() != lastIndex() + 1) {
          throw new IllegalStateException(entry + " written after " + lastIndex());
        }
        if (entry.term() > hard.term()) {
          throw new IllegalStateException(entry + " written before its term, at " + hard + " (D8)");
        }
        entries.add(entry);
      }
    }

    private void reset(SnapshotPoint point, LongFunction<List<Entry>> history) {
      int from = (int) Math.min(point.position().index(), lastIndex());
      replaced = List.copyOf(entries.subList(from, entries.size()));
      entries.clear();
      entries.addAll(history.apply(point.position().index()));
      base = point.position().index();
    }

    private void truncate(long from) {
      if (from <= base) {
        throw new IllegalStateException("truncated from " + from + ", base is " + base);
      }
      if (from > lastIndex()) {
        throw new IllegalStateException("truncated from " + from + " of " + lastIndex());
      }
      entries.subList((int) from - 1, entries.size()).clear();
    }

    private void reset(Image other) {
      entries.clear();
      entries.addAll(other.entries);
      hard = other.hard;
      base = other.base;
    }
  }

  public Image durable() {
    return durable;
  }

  public Image written() {
    return written;
  }

  void write(Effect.Persist write) {
    write
        .reset()
        .ifPresent(
            point -> {
              if (snapshot.isEmpty()
                  || snapshot.get().position().index() < point.position().index()) {
                throw new SafetyChecker.Violation(
                    "C5: reset to " + point + ", durable is " + snapshot);
              }
            });
    writing.add(write);
    written.take(write, history);
  }

  /// Sequence numbers of the writes that are not durable yet, ascending.
  public List<Long> unsynced() {
    return writing.stream().map(Effect.Persist::sequence).toList();
  }

  /// Makes everything up to and including this write durable.
  void sync(long upTo) {
    while (!writing.isEmpty() && writing.peek().sequence() <= upTo) {
      durable.take(writing.remove(), history);
    }
  }

  void crash() {
    writing.clear();
    written.reset(durable);
  }

  /// Changes or loses durable data, as a faulty disk does. Only for injected bugs and rule L16.
  void corrupt(HardState hard, long keepUpTo) {
    durable.hard = hard;
    if (keepUpTo < durable.lastIndex()) {
      durable.truncate(keepUpTo + 1);
    }
    written.reset(durable);
  }

  /// Brings back the entries that a snapshot replaced. Only for injected bugs.
  void regainReplaced() {
    if (durable.lastIndex() == durable.base) {
      durable.entries.addAll(durable.replaced);
    }
    durable.replaced = List.of();
    written.reset(durable);
  }

  /// The newest durable snapshot.
  public Optional<SnapshotPoint> snapshot() {
    return snapshot;
  }

  public void save(SnapshotPoint point) {
    if (snapshot.isEmpty() || snapshot.get().position().index() < point.position().index()) {
      snapshot = Optional.of(point);
    }
  }

  /// Drops entries that a snapshot covers.
  void compact(Position upTo) {
    if (snapshot.isEmpty() || snapshot.get().position().index() < upTo.index()) {
      throw new SafetyChecker.Violation("C5: compacts up to " + upTo + ", durable is " + snapshot);
    }
    written.base = Math.max(written.base, upTo.index());
    // If the log was reset in the meantime, it has another base once that is durable.
    if (durable.lastIndex() >= upTo.index()) {
      durable.base = Math.max(durable.base, upTo.index());
    }
  }

  Optional<Membership> initialMembers() {
    return initialMembers;
  }

  void bootstrap(Membership membership) {
    initialMembers = Optional.of(membership);
    restored = Optional.empty();
  }

  /// The members that are to bootstrap a cluster from a backup, and have not done so yet.
  Optional<Membership> restored() {
    return restored;
  }

  /// Restores a backup of this state for these members on a new disk.
  void restore(SnapshotPoint backup, Membership members) {
    Position position = backup.position();
    snapshot = Optional.of(new SnapshotPoint(position, backup.time(), members, 0));
    restored = Optional.of(members);
    repair();
  }

  /// Recovers from a crash between the snapshot and the reset of the log after it.
  void repair() {
    snapshot
        .filter(point -> !durable.holds(point.position()))
        .ifPresent(
            point -> {
              durable.reset(point, history);
              long term = point.position().term();
              if (durable.hard.term() < term) {
                durable.hard = new HardState(term, 0); // D8
              }
              written.reset(durable);
            });
  }

  /// Replaces the disk by an empty one.
  void wipe() {
    writing.clear();
    durable.entries.clear();
    durable.hard = HardState.INITIAL;
    durable.base = 0;
    written.reset(durable);
    snapshot = Optional.empty();
    initialMembers = Optional.empty();
    restored = Optional.empty();
  }

  /// Reads durable entries for [Effect.ReadEntries]; none if the log ends before `from`.
  List<Entry> read(long from, long upTo, long maxBytes) {
    List<Entry> read = new ArrayList<>();
    if (from <= durable.base) {
      throw new SafetyChecker.Violation(
          "reads " + from + ", where the log begins after " + durable.base);
    }
    long bytes = 0;
    for (long i = from; i <= Math.min(upTo, durable.lastIndex()); i++) {
      Entry entry = durable.entry(i);
      bytes += entry.size();
      if (bytes > maxBytes && !read.isEmpty()) {
        break;
      }
      read.add(entry);
    }
    return read;
  }

  /// The log as a starting node finds it.
  RecoveredLog recovered() {
    List<RecoveredLog.TermRun> runs = new ArrayList<>();
    Position base = durable.at(durable.base);
    long term = 0;
    for (Entry entry : durable.entries.subList((int) durable.base, durable.entries.size())) {
      if (entry.term() != term) {
        term = entry.term();
        runs.add(new RecoveredLog.TermRun(entry.index(), term));
      }
    }
    long time =
        Optional.of(durable.entries)
            .filter(e -> !e.isEmpty())
            .map(e -> e.getLast().time())
            .orElse(0L);
    return new RecoveredLog(base, runs, durable.lastIndex(), time);
  }
}
