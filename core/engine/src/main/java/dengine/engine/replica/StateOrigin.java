package dengine.engine.replica;

import dengine.raft.Membership;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Tracks whether this node's state is only a copy of a peer's. Owned by the event loop.
///
/// A node that installs a snapshot inherits any error of its sender, so their equal digests prove
/// nothing. If both counted, a wrong leader and its copy would outvote the only node that is right.
/// A copy therefore counts as a witness only after one of these has happened:
///
/// - The copy matches a witness that has agreed with a majority since the snapshot was taken. This
///   is the usual case. Agreement alone is not enough: a restart may have corrected the sender.
/// - Witnesses that are a majority of the voters match the copy.
/// - All other voters match it, apart from those quarantined as wrong. They may be copies too.
///
/// Conversely, a witness that differs from a voter may have the only correct state. It must not
/// become a copy before a majority has decided. [OriginStore] keeps all of this across restarts.
public final class StateOrigin {

  /// The fields that survive a restart.
  public record Stored(int sender, long index, boolean tainted, long disputedIndex) {

    /// An undisputed state that the node has computed itself.
    public static final Stored OWN = new Stored(0, 0, false, 0);

    static Stored copy(int sender, long index) {
      return new Stored(sender, index, false, 0);
    }
  }

  private final int self;
  private final PeerReports reports;

  /// The sender of the snapshot; 0 if there is none, or if the copy has been confirmed.
  private int sender;

  private long index;
  private boolean tainted;

  /// Where this witness first differed from a voter without a majority's verdict; or 0.
  private long disputedIndex;

  /// The peers that are on this node's side of the dispute.
  private final Set<Integer> allies = new HashSet<>();

  public StateOrigin(int self, PeerReports reports) {
    this.self = self;
    this.reports = reports;
  }

  /// This node has received the snapshot at this index from a peer.
  public void copied(int peer, long snapshotIndex) {
    sender = peer;
    index = snapshotIndex;
    tainted = false;
    disputedIndex = 0;
  }

  public Stored stored() {
    return new Stored(sender, index, tainted, disputedIndex);
  }

  /// Continues from before a restart.
  public void resume(Stored stored) {
    sender = stored.sender;
    index = stored.index;
    tainted = stored.tainted;
    disputedIndex = stored.disputedIndex;
  }

  /// The state differs from a voter's, and no majority has decided.
  public void disputed(DigestComparison.Result result) {
    if (isWitness() && disputedIndex == 0) {
      disputedIndex = result.index();
      allies.clear();
      allies.addAll(result.matching());
    }
  }

  /// The state up to this index has been found right or wrong.
  public void decided(long upTo) {
    if (upTo >= disputedIndex) {
      disputedIndex = 0;
    }
  }

  /// Whether a snapshot from this peer may replace the state.
  public boolean yieldsTo(int peer) {
    return disputedIndex == 0
        || (allies.contains(peer) && isWitness(peer))
        || hasAgreedAfter(peer, disputedIndex);
  }

  public boolean isDisputed() {
    return disputedIndex > 0;
  }

  private boolean hasAgreedAfter(int peer, long after) {
    return isWitness(peer) && reports.last(peer).filter(it -> it.agreedIndex() > after).isPresent();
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
    if (disputedIndex > 0 && result.index() >= disputedIndex) {
      allies.addAll(result.matching());
      result.differing().forEach(allies::remove);
    }
    if (isWitness()) {
      return;
    }
    tainted |= reports.last(sender).filter(StateOrigin::isWrong).isPresent();
    List<Integer> matching = result.matching();
    if (matching.stream().anyMatch(peer -> hasAgreedAfter(peer, index))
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
