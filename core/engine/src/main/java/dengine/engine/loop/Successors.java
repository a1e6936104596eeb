package dengine.engine.loop;

import dengine.engine.replica.PeerReport;
import dengine.engine.replica.PeerReports;
import dengine.engine.spi.Placement;
import dengine.raft.Raft;
import dengine.raft.Raft.PeerProgress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Judges which voters could take over from this node, whatever the reason for the transfer. Owned
/// by the event loop.
final class Successors {
  /// The rank of a node that is drained or stopping, which is below every priority.
  static final int DRAINED = -1;

  private static final long SILENCE_NANOS = 1_000_000_000;

  private final Raft raft;
  private final PeerReports reports;
  private Map<Integer, Long> appliedAtLastTick = Map.of();
  private Set<Integer> stalled = Set.of();
  private long lastCommit;

  /// The commit index one tick before [#lastCommit]. A report may be a whole tick old.
  private long earlierCommit;

  Successors(Raft raft, PeerReports reports) {
    this.raft = raft;
    this.reports = reports;
  }

  /// Called once a second, also on followers, so that they are informed as soon as they lead.
  void tick() {
    Map<Integer, Long> applied = new HashMap<>();
    for (int peer : raft.membership().members()) {
      reports.current(peer).ifPresent(report -> applied.put(peer, report.applied()));
    }
    stalled =
        applied.entrySet().stream()
            .filter(it -> it.getValue() < earlierCommit)
            .filter(it -> it.getValue().equals(appliedAtLastTick.get(it.getKey())))
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    appliedAtLastTick = applied;
    earlierCommit = lastCommit;
    lastCommit = raft.commit();
  }

  /// The other voters that respond; none unless this node leads. Silence is measured against the
  /// latest response of any peer, so that it works with every heartbeat interval.
  List<PeerProgress> responsive() {
    List<PeerProgress> peers = raft.peers();
    long latest = peers.stream().mapToLong(PeerProgress::lastContact).max().orElse(0);
    return peers.stream()
        .filter(peer -> raft.membership().isVoter(peer.id()))
        .filter(peer -> latest - peer.lastContact() < SILENCE_NANOS)
        // Releases up to 0.2.0 never report.
        .filter(
            peer ->
                reports.current(peer.id()).isPresent()
                    || (reports.last(peer.id()).isEmpty() && peer.match() > 0))
        .toList();
  }

  /// The most preferred of the responsive voters that suit.
  Optional<PeerProgress> best(Predicate<PeerProgress> suits) {
    return responsive().stream()
        .filter(peer -> raft.membership().voters().contains(peer.id()))
        .filter(suits)
        .max(
            Comparator.comparing(this::isHealthy)
                .thenComparingInt(this::rank)
                .thenComparingLong(PeerProgress::match)
                .thenComparingLong(PeerProgress::lastContact));
  }

  /// Whether a peer keeps up with the log, applies it, and has a sound state.
  boolean isHealthy(PeerProgress peer) {
    return Math.max(peer.match(), applied(peer)) >= earlierCommit
        && !stalled.contains(peer.id())
        && report(peer).map(it -> it.health().isSound()).orElse(true);
  }

  /// Whether a peer could be elected and would serve without first working off a backlog.
  boolean isReady(PeerProgress peer) {
    return isHealthy(peer)
        && applied(peer) >= earlierCommit
        && report(peer).filter(it -> it.candidacy().hearsQuorum()).isPresent();
  }

  int rank(PeerProgress peer) {
    return report(peer)
        .map(PeerReport::candidacy)
        .map(it -> it.drained() ? DRAINED : it.placement().priority())
        .orElse(Placement.DEFAULT.priority());
  }

  /// The last index that a peer is known to have applied correctly, or 0.
  long applied(PeerProgress peer) {
    return report(peer).filter(it -> it.health().isSound()).map(PeerReport::applied).orElse(0L);
  }

  private Optional<PeerReport> report(PeerProgress peer) {
    return reports.current(peer.id());
  }
}
