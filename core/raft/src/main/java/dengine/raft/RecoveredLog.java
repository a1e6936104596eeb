package dengine.raft;

import java.util.List;

/// Summary of the log on disk, which the core needs at startup: no entries, only where each term
/// begins.
///
/// @param base the position just before the first entry; [Position#ORIGIN] if the log was never
///     compacted
/// @param runs where each term begins, ascending, the first run at `base.index() + 1`
/// @param lastIndex index of the last entry; equals `base.index()` when there is none
/// @param lastTime cluster time of the last entry in milliseconds, 0 when there is none
public record RecoveredLog(Position base, List<TermRun> runs, long lastIndex, long lastTime) {

  /// The log of a node that never ran.
  public static final RecoveredLog EMPTY = new RecoveredLog(Position.ORIGIN, List.of(), 0, 0);

  /// All entries of one term.
  ///
  /// @param firstIndex index of the first one
  /// @param term their term
  public record TermRun(long firstIndex, long term) {}

  /// Throws [IllegalArgumentException] unless the runs are in order and cover the entries after
  /// `base` up to `lastIndex`.
  public RecoveredLog {
    runs = List.copyOf(runs);
    long index = base.index();
    long term = base.term();
    for (TermRun run : runs) {
      boolean inOrder =
          index == base.index() ? run.firstIndex == index + 1 : run.firstIndex > index;
      if (!inOrder || run.term < term || run.firstIndex > lastIndex) {
        throw new IllegalArgumentException("term runs out of order: " + runs + " after " + base);
      }
      index = run.firstIndex;
      term = run.term;
    }
    if (runs.isEmpty() != (lastIndex == base.index())) {
      throw new IllegalArgumentException("last index " + lastIndex + " with term runs " + runs);
    }
  }
}
