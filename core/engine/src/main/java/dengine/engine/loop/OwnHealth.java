package dengine.engine.loop;

import dengine.api.log.SafeLogger;
import dengine.engine.replica.DigestComparison;
import dengine.engine.replica.DigestComparison.Result;
import dengine.engine.replica.DigestComparison.Verdict;
import dengine.engine.replica.Health;
import dengine.engine.replica.PeerReport;
import dengine.engine.replica.PeerReports;
import dengine.engine.replica.StateOrigin;
import dengine.raft.Membership;
import java.lang.System.Logger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides whether this node's state can be trusted, from the comparisons of its digests and from
/// what its state machine reports. [Repair] acts on the decision. Owned by the event loop.
///
/// **A faulty digest never stops a majority.** A node that finds its state wrong first becomes
/// [Health#SUSPECT] and keeps serving. It leaves service only when a majority of the voters has
/// heard of that and is still sound. Of two suspects, at least one therefore knows of the other,
/// and does not count it.
final class OwnHealth {

  private static final Logger LOG = SafeLogger.of(OwnHealth.class.getName());

  /// How long a difference waits for the digests of the other voters before it is a dispute.
  private static final long DISPUTE_NANOS = 5_000_000_000L;

  /// How long an agreement counts without a newer one.
  private static final long AGREEMENT_NANOS = 30_000_000_000L;

  private final int self;
  private final PeerReports reports;
  private final StateOrigin origin;

  /// The peers that a majority has outvoted, with the index at which it did.
  private final Map<Integer, Long> outvoted = new HashMap<>();

  /// The last index at which each peer had this node's digest.
  private final Map<Integer, Long> matched = new HashMap<>();

  private Health health = Health.NOT_COMPARED;
  private long agreedIndex;
  private long agreedAt;
  private @Nullable Result dispute;
  private long disputedSince;
  private long suspicion;

  /// Reports repeat older checkpoints, and an agreement before this index clears no suspicion.
  private long outvotedIndex;

  private String reason = "";

  /// Whether the state failed its own recount, so that equal digests do not clear the suspicion.
  private boolean failedRecount;

  /// Whether the state comes from a repair, and has not matched a peer's yet.
  private boolean unverified;

  /// Whether a dispute keeps the node from catching up, so that it has nothing new to compare.
  private boolean declinedSnapshot;

  OwnHealth(int self, PeerReports reports) {
    this.self = self;
    this.reports = reports;
    this.origin = new StateOrigin(self, reports);
  }

  Health health() {
    return health;
  }

  boolean mayServe() {
    return health != Health.QUARANTINED && !unverified;
  }

  long agreedIndex() {
    return agreedIndex;
  }

  /// The last index at which a member's state is known to have been right; or 0.
  long agreedIndex(int member) {
    return member == self ? agreedIndex : matched.getOrDefault(member, 0L);
  }

  long suspicion() {
    return suspicion;
  }

  /// Why the state is suspect.
  String reason() {
    return reason;
  }

  boolean isOutvoted(int peer) {
    return outvoted.containsKey(peer);
  }

  /// Whether a difference is undecided, even if it is too recent to be reported as a dispute.
  boolean hasOpenDispute() {
    return dispute != null;
  }

  StateOrigin origin() {
    return origin;
  }

  /// Whether no voter is sound and most of them suspect their own state, which says more about the
  /// digest than about the states. A peer that cannot read its files says nothing about the digest.
  boolean isDigestFaulty(Membership membership) {
    return membership.voters().size() > 1
        && failedRecount
        && DigestComparison.isMajority(membership, voter -> voter == self || isSuspect(voter))
        && membership.voters().stream()
            .filter(voter -> voter != self)
            .allMatch(
                voter -> reports.current(voter).filter(it -> !it.health().isSound()).isPresent());
  }

  private boolean isSuspect(int peer) {
    return reports.current(peer).filter(it -> it.health() == Health.SUSPECT).isPresent();
  }

  /// A peer has left or has a new disk, so what was known about its state no longer counts.
  void forget(int peer) {
    outvoted.remove(peer);
    matched.remove(peer);
    if (dispute != null) {
      List<Integer> others = dispute.differing().stream().filter(it -> it != peer).toList();
      dispute =
          new Result(
              dispute.index(),
              dispute.verdict(),
              dispute.matching(),
              others,
              dispute.incomparable());
    }
  }

  void compared(Result result, Membership membership, long now) {
    boolean outdated = result.index() < agreedIndex || origin.isSuperseded(result.index());
    if (outdated || health == Health.QUARANTINED) {
      return;
    }
    origin.compared(result, membership);
    result.matching().forEach(peer -> matched.merge(peer, result.index(), Math::max));
    // A peer that has been upgraded since it was outvoted has no chance to match.
    Stream.concat(result.matching().stream(), result.incomparable().stream())
        .forEach(peer -> outvoted.computeIfPresent(peer, laterThan(result.index())));
    if (result.verdict() == Verdict.OUTVOTED) {
      wrongAt(result.index(), "that of the majority", now);
    } else if (result.verdict() == Verdict.AGREES && origin.isWitness()) {
      agreed(result, now);
    } else if (origin.isTainted() && result.differing().stream().anyMatch(this::isSoundWitness)) {
      wrongAt(result.index(), "that of a healthy node, after a snapshot from a faulty one,", now);
    } else {
      if (result.differing().stream().anyMatch(peer -> membership.isVoter(peer) && isSound(peer))) {
        origin.disputed(result);
      }
      undecided(result, now);
    }
  }

  private void wrongAt(long index, String other, long now) {
    origin.decided(index);
    outvotedIndex = Math.max(outvotedIndex, index);
    suspect(
        "its state differs from %s at index %d, and last agreed at index %d"
            .formatted(other, index, agreedIndex),
        now);
  }

  private static BiFunction<Integer, Long, @Nullable Long> laterThan(long index) {
    return (unused, at) -> at > index ? at : null;
  }

  private void agreed(Result result, long now) {
    agreedIndex = result.index();
    agreedAt = now;
    origin.decided(result.index());
    if (dispute != null && dispute.index() <= result.index()) {
      dispute = null;
    }
    result.differing().forEach(peer -> outvoted.put(peer, result.index()));
    boolean stillDisputed = health == Health.DISPUTED && dispute != null;
    if (!failedRecount && result.index() >= outvotedIndex && !stillDisputed) {
      become(Health.AGREES);
    }
  }

  private void undecided(Result result, long now) {
    if (result.differing().stream().anyMatch(this::isSoundWitness)) {
      disputedSince = dispute == null ? now : disputedSince;
      dispute = dispute != null && dispute.index() > result.index() ? dispute : result;
    } else if (health == Health.VERIFYING && verifiesRepair(result)) {
      become(Health.NOT_COMPARED);
    }
  }

  /// A repair does not wait for a majority: the other voters may be down, may run a release without
  /// digests, or may all be suspects or unconfirmed copies. During an upgrade of the application,
  /// none of them may have a digest that can be compared.
  private boolean verifiesRepair(Result result) {
    boolean answered = !result.matching().isEmpty() || !result.incomparable().isEmpty();
    return result.matching().stream().anyMatch(this::isSoundWitness)
        || (answered && result.differing().isEmpty());
  }

  private boolean isSound(int peer) {
    return reports.last(peer).filter(it -> it.health().isSound()).isPresent();
  }

  private boolean isSoundWitness(int peer) {
    return reports
        .last(peer)
        .filter(it -> it.health().isSound() && !it.unconfirmedCopy())
        .isPresent();
  }

  /// The state machine found that its records do not match its digest.
  void failedRecount(String why, long now) {
    if (health != Health.QUARANTINED) {
      failedRecount = true;
      suspect(why, now);
    }
  }

  private void suspect(String why, long now) {
    if (health != Health.SUSPECT) {
      health = Health.SUSPECT;
      suspicion = now | 1;
      reason = why;
    }
  }

  /// Whether the state is suspect, and the cluster has confirmed that it can do without this node.
  boolean mustLeaveService(Membership membership) {
    return health == Health.SUSPECT
        && DigestComparison.isMajority(
            membership,
            voter ->
                reports
                    .current(voter)
                    .filter(peer -> peer.health().isSound() && peer.heardSuspicion() == suspicion)
                    .isPresent());
  }

  void quarantined(String why) {
    health = Health.QUARANTINED;
    reason = why;
    suspicion = 0;
    failedRecount = false;
    dispute = null;
  }

  /// The state was replaced.
  ///
  /// @param hasDigest whether it can be verified
  void restored(boolean hasDigest) {
    unverified = hasDigest;
    health = hasDigest ? Health.VERIFYING : Health.NOT_COMPARED;
  }

  private void become(Health sound) {
    health = sound;
    suspicion = 0;
    unverified = false;
  }

  /// A peer that can no longer read its state may still have been right, and has its snapshots.
  private boolean sustainsDispute(int peer) {
    return isSoundWitness(peer) || reports.last(peer).filter(PeerReport::unreadable).isPresent();
  }

  void declinedSnapshot() {
    declinedSnapshot = true;
  }

  /// Lets disputes and agreements age.
  void tick(long now) {
    declinedSnapshot &= origin.isDisputed();
    Result open = dispute;
    if (open != null && open.differing().stream().noneMatch(this::sustainsDispute)) {
      dispute = null;
      open = null;
    }
    if (!health.isSound()) {
      return;
    }
    if (declinedSnapshot) {
      health = Health.DISPUTED;
    } else if (open == null || now - disputedSince < DISPUTE_NANOS) {
      boolean expired = health == Health.DISPUTED || now - agreedAt > AGREEMENT_NANOS;
      health = expired ? Health.NOT_COMPARED : health;
    } else if (health != Health.DISPUTED) {
      health = Health.DISPUTED;
      LOG.log(
          Logger.Level.ERROR,
          ("node=%d event=replicas-disputed index=%d peers=%s agreed=%d detail=\"the states differ"
                  + " and no majority agrees, so all keep serving; start the missing voters\"")
              .formatted(self, open.index(), open.differing(), agreedIndex));
    }
  }
}
