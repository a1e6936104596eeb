package dengine.engine.loop;

import dengine.engine.application.ServiceRelease;
import dengine.engine.application.ServiceRelease.Trait;
import dengine.engine.replica.MemberReleases;
import dengine.engine.replica.PeerReport;
import dengine.engine.replica.PeerReports;
import dengine.engine.replica.ReleaseReport;
import dengine.raft.Raft;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/// Decides which voters should lead instead of this node because of their release of the
/// application. [LeaderPlacement] makes the transfer. Followers keep the decision up to date too,
/// so that it holds from the first command of their term. Owned by the event loop, unless a method
/// says otherwise.
final class Rollout {

  /// If a transfer takes longer, callers are told again why the leader cannot run their commands.
  private static final long MAX_WAIT_NANOS = 10_000_000_000L;

  /// When a build ends, a peer may notice that a moment before the leader does.
  private static final long STAND_IN_NANOS = 500_000_000;

  private final int self;
  private final Raft raft;
  private final MemberReleases releases;

  private List<Integer> successors = List.of();
  private long waitingSince;
  private boolean isVoterStarting;
  private long startingSince;
  private long dueSince = Long.MAX_VALUE;

  /// The target of the last manual transfer away from this node, and the term that it would lead.
  private int chosenPeer;

  private long termOfChosenPeer;

  /// The last term for which an operator has chosen this node.
  private long chosenTerm;

  /// Whether a voter has had a newer release ever since that choice. Otherwise the choice was not
  /// about this rollout, and one transfer would disable all later ones.
  private boolean choiceHolds;

  private volatile @Nullable ServiceRelease described;
  private volatile List<Integer> settledPeers = List.of();
  private volatile Optional<List<ServiceRelease>> running = Optional.empty();
  private volatile Map<Integer, ServiceRelease> known = Map.of();
  private volatile boolean prevails;
  private volatile List<String> warnings = List.of();

  Rollout(int self, Raft raft, PeerReports reports) {
    this.self = self;
    this.raft = raft;
    this.releases = new MemberReleases(self, reports);
  }

  /// Sets this node's release, from the next turn on. Any thread.
  void describe(ServiceRelease release) {
    described = release;
  }

  /// See [dengine.engine.application.ServiceSupport#mayGetNewerLeader]. Any thread.
  boolean mayGetNewerLeader(int peer) {
    return !settledPeers.contains(peer);
  }

  /// See [dengine.engine.application.ServiceSupport#runsPrevailingRelease]. Any thread.
  boolean prevails() {
    return prevails;
  }

  /// Any thread.
  List<String> warnings() {
    return warnings;
  }

  /// See [dengine.engine.application.ServiceSupport#anyMemberMayHave]. Any thread.
  boolean anyMemberMayHave(String service, int feature) {
    return running.map(all -> all.stream().anyMatch(it -> it.has(service, feature))).orElse(true);
  }

  /// The releases of the members, except those that are starting. Any thread.
  Map<Integer, ServiceRelease> known() {
    return known;
  }

  /// Whether a peer should not lead yet in spite of its priority, because it waits for an index.
  boolean awaitsIndex(int peer) {
    return lacksIndex(peer) && !lacksIndex(self);
  }

  boolean lacksIndex(int member) {
    return releases.is(member, Trait.LACKS_INDEX);
  }

  /// Adopts what [#describe] has set, and returns whether the peers should be told at once.
  boolean adoptOwnRelease() {
    ServiceRelease own = described;
    if (own == null || own.hash() == releases.hashOf(self)) {
      return false;
    }
    releases.setOwn(own);
    return hasServices();
  }

  private boolean hasServices() {
    return releases.all().values().stream().anyMatch(release -> !release.services().isEmpty());
  }

  ReleaseReport reportTo(int peer) {
    return releases.reportTo(peer, peer == chosenPeer ? termOfChosenPeer : 0);
  }

  void reported(int peer, PeerReport report) {
    releases.reported(peer, report);
    long term = report.services().map(ReleaseReport::chosenTerm).orElse(0L);
    if (term > chosenTerm) {
      chosenTerm = term;
      choiceHolds = true;
    }
  }

  /// An operator asks for a transfer, which may be to the leader itself.
  ///
  /// @param isNamed false if the operator has left the choice of the target to this node
  /// @return whether that counts as a choice, which the target must be told
  boolean chosen(int target, boolean isNamed) {
    if (!leads()
        || !hasServices()
        || !raft.membership().isVoter(target)
        || !(isNamed || releases.isWorseLeader(target))) {
      return false;
    }
    if (target == self) {
      chosenTerm = raft.hardState().term();
      choiceHolds = true;
    } else {
      chosenPeer = target;
      termOfChosenPeer = raft.hardState().term() + 1;
    }
    return true;
  }

  private boolean leads() {
    return raft.roleChange().leader() == self;
  }

  /// The running voters that should take over from this node.
  List<Integer> successors() {
    return successors;
  }

  /// Orders the targets of a transfer that happens for any reason; higher is better.
  int preference(int peer) {
    if (awaitsIndex(peer)) {
      return Successors.UNPREPARED;
    }
    if (releases.isWorseLeader(peer)) {
      return releases.is(peer, Trait.SERVER) || releases.is(peer, Trait.INCOMPATIBLE) ? -2 : -1;
    }
    if (hasServices() && releases.isStarting(peer)) {
      return -1; // it may have been restarted with a release that ends rollbacks
    }
    return successors.contains(peer) ? 1 : 0;
  }

  /// Draws the conclusions from the latest reports.
  ///
  /// @param mayLead whether priorities and drains permit a transfer to a peer
  void update(IntPredicate mayLead, long now) {
    if (releases.hashOf(self) == 0) {
      return;
    }
    releases.retain(raft.membership());
    List<Integer> voters = raft.membership().voters();
    choiceHolds =
        choiceHolds
            && chosenTerm >= raft.hardState().term()
            && (lacksIndex(self)
                || voters.stream()
                    .anyMatch(id -> releases.isNewer(id) || releases.awaitsDescription(id)));
    prevails =
        releases.hasMajority(self, voters) || (leads() && chosenTerm == raft.hardState().term());
    running = releases.running(raft.membership().members());
    Map<Integer, ServiceRelease> settled = new TreeMap<>(releases.all());
    settled.keySet().removeIf(id -> id != self && releases.isStarting(id));
    known = settled;
    List<Integer> due = releases.dueToLead(voters);
    dueSince = due.isEmpty() ? Long.MAX_VALUE : Math.min(dueSince, now);
    if (lacksIndex(self) && now - STAND_IN_NANOS < dueSince) {
      due = List.of();
    }
    if (successors.isEmpty() || !leads()) {
      waitingSince = now;
    }
    successors =
        due.stream()
            .filter(id -> !choiceHolds && releases.isCurrent(id) && mayLead.test(id))
            .toList();
    // A voter can be ready just before its release is known, and that may complete the majority.
    boolean wasStarting = isVoterStarting;
    isVoterStarting = voters.stream().anyMatch(releases::isStarting);
    startingSince = wasStarting ? startingSince : now;
    boolean isImminent =
        (!successors.isEmpty() && now - waitingSince < MAX_WAIT_NANOS)
            || (isVoterStarting && now - startingSince < MAX_WAIT_NANOS);
    settledPeers =
        raft.membership().members().stream()
            .filter(id -> releases.isCurrent(id) && !(isImminent && releases.isNewer(id)))
            .toList();
    warnings = leads() ? ReleaseWarnings.of(self, releases, outlook(due, mayLead)) : List.of();
  }

  private ReleaseWarnings.Outlook outlook(List<Integer> due, IntPredicate mayLead) {
    List<Integer> newer = raft.membership().voters().stream().filter(releases::isNewer).toList();
    if (newer.isEmpty()) {
      return ReleaseWarnings.Outlook.NONE_NEWER;
    }
    if (choiceHolds) {
      return ReleaseWarnings.Outlook.CHOSEN;
    }
    if (newer.stream().allMatch(this::awaitsIndex)) {
      return ReleaseWarnings.Outlook.AWAITS_INDEX;
    }
    if (newer.stream().allMatch(releases::isWorseLeader)) {
      return newer.stream().anyMatch(id -> releases.is(id, Trait.ENDS_ROLLBACK))
          ? ReleaseWarnings.Outlook.ENDS_ROLLBACK
          : ReleaseWarnings.Outlook.NONE_NEWER;
    }
    if ((due.isEmpty() ? newer : due).stream().noneMatch(mayLead::test)) {
      return ReleaseWarnings.Outlook.OUTRANKED;
    }
    return due.isEmpty() ? ReleaseWarnings.Outlook.MINORITY : ReleaseWarnings.Outlook.MOVING;
  }
}
