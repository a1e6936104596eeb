package dengine.engine.loop;

import dengine.engine.replica.PeerReport;
import dengine.engine.replica.PeerReports;
import dengine.engine.replica.SnapshotTurn;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Decides when this node may take a snapshot that pauses its state machine. All nodes apply the
/// same log, so their snapshots are due at the same moment. Owned by the event loop.
///
/// A node announces that it is waiting, and listens for a moment. It starts once no peer is saving
/// and none with a lower id is waiting. Only availability depends on this: a late or lost report
/// merely lets two pauses overlap. A peer without a current report is not waited for.
final class SnapshotTurns {

  /// Long enough for reports that were sent at the same moment to arrive.
  static final long LISTEN_NANOS = 200_000_000;

  /// A peer that has been saving for this long may hang, and is no longer waited for.
  static final long MAX_TURN_NANOS = 60_000_000_000L;

  private final int self;
  private final PeerReports reports;
  private final Map<Integer, Long> savingSince = new HashMap<>();

  /// The peers that have been waiting since this node's last turn. It does not queue again before
  /// they have started, or the highest id would never get a turn if snapshots are frequent.
  private final Set<Integer> owed = new HashSet<>();

  private SnapshotTurn announced = SnapshotTurn.NONE;
  private long listensUntil = Long.MAX_VALUE;

  SnapshotTurns(int self, PeerReports reports) {
    this.self = self;
    this.reports = reports;
  }

  /// What this node's reports say.
  SnapshotTurn announced() {
    return announced;
  }

  /// When [#update] may have another result without a new report.
  long nextDeadline() {
    return listensUntil;
  }

  /// Notes a peer's new report.
  void reported(int peer, SnapshotTurn turn, long now) {
    if (turn == SnapshotTurn.SAVING) {
      savingSince.putIfAbsent(peer, now);
    } else {
      savingSince.remove(peer);
    }
    if (turn != SnapshotTurn.WAITING) {
      owed.remove(peer);
    }
  }

  /// Takes this node's state into account, and returns whether its turn has come.
  boolean update(SnapshotTurn own, List<Integer> members, long now) {
    if (announced == SnapshotTurn.SAVING && own != SnapshotTurn.SAVING) {
      members.stream().filter(this::isWaiting).forEach(owed::add);
    }
    if (own == SnapshotTurn.WAITING) {
      owed.removeIf(peer -> !members.contains(peer) || !isWaiting(peer));
    }
    SnapshotTurn next = own == SnapshotTurn.WAITING && !owed.isEmpty() ? SnapshotTurn.NONE : own;
    if (next != SnapshotTurn.WAITING || (next == announced && now >= listensUntil)) {
      listensUntil = Long.MAX_VALUE;
    } else if (next != announced && members.size() > 1) {
      listensUntil = now + LISTEN_NANOS;
    }
    announced = next;
    return next == SnapshotTurn.WAITING
        && listensUntil == Long.MAX_VALUE
        && members.stream().noneMatch(peer -> goesFirst(peer, now));
  }

  private boolean goesFirst(int peer, long now) {
    return switch (turnOf(peer)) {
      case NONE -> false;
      case WAITING -> peer < self;
      case SAVING -> now - savingSince.getOrDefault(peer, now) < MAX_TURN_NANOS;
    };
  }

  private boolean isWaiting(int peer) {
    return turnOf(peer) == SnapshotTurn.WAITING;
  }

  private SnapshotTurn turnOf(int peer) {
    return reports.current(peer).map(PeerReport::snapshotTurn).orElse(SnapshotTurn.NONE);
  }
}
