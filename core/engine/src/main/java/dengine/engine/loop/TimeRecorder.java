package dengine.engine.loop;

import dengine.engine.event.EventQueue;
import dengine.engine.replica.PeerReport;
import dengine.engine.replica.PeerReports;
import dengine.raft.Event;
import dengine.raft.Raft;
import dengine.raft.RoleChange;
import java.util.Optional;

/// Gets the current cluster time into the log before a node stops, if the state machine uses it
/// (rule T12). Owned by the event loop, unless a method says otherwise.
///
/// The leader appends an entry whenever any member starts to shut down. Doing so only for its own
/// shutdown would be too late if the followers stop first: they can elect a leader without that
/// entry after the restart.
final class TimeRecorder {

  private final Raft raft;
  private final EventQueue loop;
  private final PeerReports reports;
  private final boolean enabled;

  /// The index of the entry that this node waits for before it stops; or 0.
  private volatile long awaitedIndex;

  TimeRecorder(Raft raft, EventQueue loop, PeerReports reports, boolean enabled) {
    this.raft = raft;
    this.loop = loop;
    this.reports = reports;
    this.enabled = enabled;
    if (enabled) {
      raft.keepClusterTime();
    }
  }

  /// Whether this node need not wait any longer before it stops. Any thread.
  boolean isRecorded() {
    return awaitedIndex == 0;
  }

  /// This node is about to stop.
  ///
  /// @param isNews whether the leader can tell that from this node's next report
  void leave(boolean isNews) {
    if (enabled && (isNews || leads())) {
      awaitedIndex = raft.last().index() + 1;
      appendIfLeading();
    }
  }

  /// A member has sent a report.
  void reported(Optional<PeerReport> before, PeerReport report) {
    if (enabled
        && report.candidacy().drained()
        && before.filter(it -> it.candidacy().drained()).isEmpty()) {
      appendIfLeading();
    }
  }

  void endTurn() {
    if (awaitedIndex != 0 && (raft.last().index() >= awaitedIndex || !hasLeader())) {
      awaitedIndex = 0;
    }
  }

  private void appendIfLeading() {
    if (leads()) {
      raft.requireLogUpTo(raft.last().index() + 1);
      loop.post(new Event.Tick(), false);
    }
  }

  private boolean hasLeader() {
    return leads() || reports.current(raft.roleChange().leader()).isPresent();
  }

  private boolean leads() {
    return raft.roleChange().role() == RoleChange.Kind.LEADER;
  }
}
