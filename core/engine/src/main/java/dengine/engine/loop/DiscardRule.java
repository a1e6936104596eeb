package dengine.engine.loop;

import dengine.engine.replica.DigestComparison;
import dengine.engine.replica.Health;
import dengine.engine.replica.PeerReport;
import dengine.engine.replica.PeerReports;
import dengine.raft.Membership;
import java.time.Duration;
import java.util.Optional;

/// Decides whether the cluster can do without this node's state, when that has to be discarded to
/// free space for the leader's snapshot. Owned by the event loop.
///
/// The snapshot is committed. If this node's log lacks it, a majority of the voters without this
/// node has stored all that the state contains, and this node cannot win an election (§5.4.1). But
/// a voter stores the log even while it has no state, so that majority also has to have states.
/// Otherwise followers could discard theirs one after the other, until only the leader has one.
///
/// A silent voter is assumed to have a state after a while. It may never return, and recent writes
/// are then on the leader alone until this node catches up.
final class DiscardRule {

  /// A running voter reports every second. The cluster may be unavailable during this wait.
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private final int self;
  private final PeerReports reports;
  private boolean waiting;
  private long waitingSince;

  DiscardRule(int self, PeerReports reports) {
    this.self = self;
    this.reports = reports;
  }

  /// @param members as of the offered snapshot, because this node's own may be outdated
  boolean permits(int leader, Membership members, long now) {
    if (!waiting) {
      waiting = true;
      waitingSince = now;
    }
    boolean waited = now - waitingSince >= PATIENCE.toNanos();
    return health(leader).filter(it -> hasState(it) && it != Health.DISPUTED).isPresent()
        && DigestComparison.isMajority(
            members, voter -> voter != self && isPresumedToHaveState(voter, waited));
  }

  /// A voter that has fallen silent still counts as what it last reported.
  private boolean isPresumedToHaveState(int voter, boolean waited) {
    return (waited || health(voter).isPresent())
        && reports.last(voter).map(report -> hasState(report.health())).orElse(true);
  }

  private Optional<Health> health(int peer) {
    return reports.current(peer).map(PeerReport::health);
  }

  /// A peer that has just restored a healthy snapshot counts, because this node may be the only one
  /// that can verify it.
  private static boolean hasState(Health health) {
    return health.isSound() || health == Health.VERIFYING;
  }

  /// A snapshot has arrived.
  void reset() {
    waiting = false;
  }
}
