package dengine.engine.log;

import dengine.engine.application.CommittedEntries;
import dengine.engine.spi.LogStore;
import dengine.raft.Position;
import java.util.List;

/// Lets a reader that the Raft core does not know about read the log, without holding it back.
///
/// A read of a file that compaction closes would fail the log. So the log thread raises the floor
/// before it drops entries, and the monitor makes it wait for at most one read. Thread-safe.
public final class LogFloor {
  private Position dropped = Position.ORIGIN;

  LogFloor() {}

  synchronized void raise(Position upTo) {
    dropped = upTo.index() > dropped.index() ? upTo : dropped;
  }

  /// @param bounds what the core had when the read was requested
  synchronized CommittedEntries read(
      LogStore log, CommittedEntries bounds, long from, int maxBytes) {
    Position base = dropped.index() > bounds.base().index() ? dropped : bounds.base();
    boolean exists = from > base.index() && from <= bounds.lastIndex();
    return new CommittedEntries(
        base,
        bounds.lastIndex(),
        exists ? log.read(from, bounds.lastIndex(), maxBytes) : List.of());
  }
}
