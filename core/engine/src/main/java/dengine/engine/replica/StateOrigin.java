package dengine.engine.replica;

import dengine.raft.Membership;
import java.util.List;

/// Tracks whether this node's state is only a copy of a peer's. Owned by the event loop.
///
/// A node that installs a snapshot inherits any error of its sender, so their equal digests prove
/// nothing. If both counted, a wrong leader and its copy would outvote the only node that is right.
/// A copy therefore counts as a witness only after one of these has happened:
///
/// - The sender has agreed with a majority since it took the snapshot. This is the usual case.
/// - Witnesses that are a majority of the voters match the copy.
/// - All other voters match it, apart from those quarantined as wrong. They may be copies too.
public final class StateOrigin {

  private final int self;
  private final PeerReports reports;

  /// The sender of the snapshot; 0 if there is none, or if the copy has been confirmed.
  private int sender;

  private long index;
  private boolean tainted;

  public StateOrigin(int self, PeerReports reports) {
    this.self = self;
    this.reports = reports;
  }

  /// This node has received the snapshot at this index from a peer.
  public void copied(int peer, long snapshotIndex) {
    sender = peer;
    index = snapshotIndex;
    tainted = false;
  }

  /// Whether this node's digests count as evidence.
  public boolean isWitness() {
    return sender == 0;
  }

  /// Whether a checkpoint belongs to the state that an unconfirmed copy has replaced.
  public boolean isSuperseded(long checkpoint) {
    return !isWitness() && checkpoint < index;
  }

  /// Whether the state is an unconfirmed copy of one that has turned out to be wrong.
  public boolean isTainted() {
    return !isWitness() && tainted;
  }

  /// Confirms the copy if a comparison that is not [superseded][#isSuperseded] allows it.
  public void compared(DigestComparison.Result result, Membership membership) {
    if (isWitness()) {
      return;
    }
    tainted |= reports.last(sender).filter(StateOrigin::isWrong).isPresent();
    List<Integer> matching = result.matching();
    if (reports.last(sender).filter(it -> it.agreedIndex() > index).isPresent()
        || DigestComparison.isMajority(
            membership, voter -> matching.contains(voter) && isWitness(voter))
        || membership.members().stream()
            .filter(node -> node != self && membership.isVoter(node))
            .allMatch(voter -> matching.contains(voter) || hasLeftAsWrong(voter))) {
      sender = 0;
    }
  }

  private static boolean isWrong(PeerReport report) {
    return report.health() == Health.SUSPECT
        || (report.health() == Health.QUARANTINED && !report.unreadable());
  }

  private boolean isWitness(int peer) {
    return reports.last(peer).filter(it -> !it.unconfirmedCopy()).isPresent();
  }

  private boolean hasLeftAsWrong(int peer) {
    return reports
        .current(peer)
        .filter(it -> it.health() == Health.QUARANTINED && isWrong(it))
        .isPresent();
  }
}
