package dengine.engine.replica;

import dengine.engine.application.ServiceRelease;
import dengine.engine.application.ServiceRelease.Trait;
import dengine.raft.Membership;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/// Knows the last [ServiceRelease] of each member, and compares it with that of this node. A member
/// keeps its release while it is down or starting. Owned by the event loop.
public final class MemberReleases {

  private final int self;
  private final PeerReports reports;
  private final SortedMap<Integer, ServiceRelease> releases = new TreeMap<>();

  public MemberReleases(int self, PeerReports reports) {
    this.self = self;
    this.reports = reports;
  }

  /// Sets the release of this node.
  public void setOwn(ServiceRelease own) {
    releases.put(self, own);
  }

  /// Takes in a peer's report.
  public void reported(int peer, PeerReport report) {
    report
        .services()
        .ifPresentOrElse(
            its ->
                its.release()
                    .or(() -> of(self).filter(own -> own.hash() == its.hash()))
                    .ifPresent(release -> releases.put(peer, release)),
            () -> releases.remove(peer));
  }

  /// Forgets the nodes that have left the cluster.
  public void retain(Membership membership) {
    releases.keySet().removeIf(id -> id != self && !membership.isMember(id));
  }

  /// The part of a report to a peer.
  public ReleaseReport reportTo(int peer, long chosenTerm) {
    long own = hashOf(self);
    boolean isNeeded =
        reports
            .current(peer)
            .flatMap(PeerReport::services)
            .filter(its -> its.hash() != own && its.heardHash() != own)
            .isPresent();
    return new ReleaseReport(own, hashOf(peer), chosenTerm, of(self).filter(unused -> isNeeded));
  }

  /// The hash of a member's release; 0 if it is not known.
  public long hashOf(int member) {
    ServiceRelease release = releases.get(member);
    return release == null ? 0 : release.hash();
  }

  public Optional<ServiceRelease> of(int member) {
    return Optional.ofNullable(releases.get(member));
  }

  /// The known releases by member, including this node's.
  public SortedMap<Integer, ServiceRelease> all() {
    return Collections.unmodifiableSortedMap(releases);
  }

  public boolean is(int member, Trait trait) {
    return runs(member, release -> release.is(trait));
  }

  private boolean runs(int member, Predicate<ServiceRelease> condition) {
    return of(member).filter(condition).isPresent();
  }

  /// Whether a peer is running, and there is nothing more to learn about its release.
  public boolean isCurrent(int peer) {
    return reports
        .current(peer)
        .map(it -> it.services().map(its -> isKnown(peer, its)).orElse(true))
        .orElse(false);
  }

  /// Whether a peer is running, but its release is not known yet.
  public boolean isStarting(int peer) {
    return reports.current(peer).isPresent() && !isCurrent(peer);
  }

  private boolean isKnown(int peer, ReleaseReport its) {
    return its.hash() != 0 && its.hash() == hashOf(peer);
  }

  /// Whether a peer has named a release whose description has yet to arrive.
  public boolean awaitsDescription(int peer) {
    return reports
        .current(peer)
        .flatMap(PeerReport::services)
        .filter(its -> its.hash() != 0 && its.hash() != hashOf(self) && !isKnown(peer, its))
        .isPresent();
  }

  /// Whether a peer's release only adds to that of this node.
  public boolean isNewer(int peer) {
    return runs(peer, its -> runs(self, its::addsTo));
  }

  /// Whether something that works under this node would not work, or could not be undone, if the
  /// peer led instead.
  public boolean isWorseLeader(int peer) {
    return is(peer, Trait.ENDS_ROLLBACK)
        || is(peer, Trait.LACKS_INDEX)
        || is(peer, Trait.INCOMPATIBLE)
        || runs(peer, its -> runs(self, own -> !its.covers(own)));
  }

  /// The voters whose release should lead instead of this node's. They all add to it, so a series
  /// of transfers cannot loop. A node that lacks an index makes way instead, and is no target.
  public List<Integer> dueToLead(List<Integer> voters) {
    if (is(self, Trait.LACKS_INDEX)) {
      return voters.stream().filter(this::canStandIn).toList();
    }
    List<Integer> newer = voters.stream().filter(id -> isNewer(id) && !isWorseLeader(id)).toList();
    List<Integer> due =
        newer.stream().filter(id -> is(id, Trait.EAGER) || hasMajority(id, voters)).toList();
    // Any application is better than a server, under which no command runs at all.
    return is(self, Trait.SERVER) && due.stream().noneMatch(this::isCurrent) ? newer : due;
  }

  /// Whether a peer runs this node's services, and has all that its own release needs.
  private boolean canStandIn(int peer) {
    if (of(peer).isEmpty()) {
      return isCurrent(peer); // it runs 0.5.0, which has no indexes
    }
    ServiceRelease own = of(self).orElseThrow();
    return runs(
        peer,
        its ->
            its.services().containsAll(own.services())
                && !its.is(Trait.LACKS_INDEX)
                && !its.is(Trait.INCOMPATIBLE)
                && !its.is(Trait.ENDS_ROLLBACK));
  }

  /// The releases of the running members; empty while that of one is not known.
  public Optional<List<ServiceRelease>> running(List<Integer> members) {
    List<Integer> up =
        members.stream().filter(id -> id == self || reports.current(id).isPresent()).toList();
    return up.stream().allMatch(id -> id == self || isCurrent(id))
        ? Optional.of(up.stream().flatMap(id -> of(id).stream()).toList())
        : Optional.empty();
  }

  /// Whether most voters, not counting servers, have all that a member's known release has.
  public boolean hasMajority(int member, List<Integer> voters) {
    ServiceRelease release = of(member).orElseThrow();
    return 2 * voters.stream().filter(id -> runs(id, its -> its.covers(release))).count()
        > voters.stream().filter(id -> !is(id, Trait.SERVER)).count();
  }
}
