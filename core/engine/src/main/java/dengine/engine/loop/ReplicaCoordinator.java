package dengine.engine.loop;

import dengine.api.log.SafeLogger;
import dengine.engine.Configuration;
import dengine.engine.FaultTolerance;
import dengine.engine.ReplicaStatus;
import dengine.engine.ReplicaStatus.State;
import dengine.engine.application.ApplicationCode;
import dengine.engine.application.DivergenceListener;
import dengine.engine.application.ServiceRelease;
import dengine.engine.apply.Applier;
import dengine.engine.event.LeadershipTransfer;
import dengine.engine.identity.OwnDisk;
import dengine.engine.identity.PeerGate;
import dengine.engine.log.LogWriter;
import dengine.engine.replica.Checkpoint;
import dengine.engine.replica.CommitRecord;
import dengine.engine.replica.DigestComparison;
import dengine.engine.replica.Health;
import dengine.engine.replica.MajorityClock;
import dengine.engine.replica.MemberSchemas;
import dengine.engine.replica.OriginStore;
import dengine.engine.replica.PeerReport;
import dengine.engine.replica.PeerReports;
import dengine.engine.replica.SnapshotTurn;
import dengine.engine.replica.StateOrigin;
import dengine.engine.replica.SupportedVersions;
import dengine.engine.snapshot.SnapshotTaker;
import dengine.engine.snapshot.SnapshotTransfers;
import dengine.engine.spi.Clock;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.MetaStore.Quarantine;
import dengine.engine.spi.Placement;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.StorageException;
import dengine.engine.spi.Transport;
import dengine.raft.ClusterVersion;
import dengine.raft.Event;
import dengine.raft.Membership;
import dengine.raft.Message;
import dengine.raft.Raft;
import dengine.raft.Refusal;
import dengine.raft.SnapshotPoint;
import java.lang.System.Logger;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Exchanges [PeerReport]s with all members, passes them to [VersionNegotiation], [OwnHealth],
/// [Repair], [CommitGuard], [DiskMarks], [LeaderPlacement], [Rollout], [SnapshotTurns] and
/// [TimeRecorder], and publishes the result. Owned by the event loop, unless a method says
/// otherwise.
public final class ReplicaCoordinator {

  private static final Logger LOG = SafeLogger.of(ReplicaCoordinator.class.getName());
  private static final long REPORT_NANOS = 1_000_000_000;

  /// How a node treats upgrades, wrong data and leadership.
  ///
  /// @param autoUpgrade whether the cluster's version may rise without an operator's command
  /// @param autoRepair whether a wrong state is replaced, rather than stopping the node
  /// @param syncsBeforeAcknowledging whether no crash can take back what the node has acknowledged
  public record Policy(
      boolean autoUpgrade,
      boolean autoRepair,
      boolean syncsBeforeAcknowledging,
      Placement placement,
      Duration electionTimeout) {

    /// Fails the startup of a node whose data is wrong and will not be repaired.
    public void requireRepairable(int node, Quarantine stored) {
      if (stored.permanent() || !autoRepair) {
        throw Repair.outOfServiceError(
            "node " + node + " is out of service because " + stored.reason());
      }
    }
  }

  private final int self;
  private final Raft raft;
  private final EventLoop loop;
  private final Transport transport;
  private final LogWriter writer;
  private final Applier applier;
  private final SnapshotTaker taker;
  private final SnapshotTransfers transfers;
  private final PeerGate gate;
  private final MembershipView configurations;
  private final Clock clock;
  private final Policy policy;
  private final SupportedVersions supported;
  private final PeerReports reports = new PeerReports();
  private final DigestComparison digests;
  private final VersionNegotiation versions;
  private final OwnHealth own;
  private final Repair repair;
  private final Rollout rollout;
  private final Successors successors;
  private final LeaderPlacement placement;
  private final ReplicaFeed feed;
  private final CommitGuard guard;
  private final DiskMarks marks;
  private final OriginStore origins;
  private final SnapshotTurns turns;
  private final TimeRecorder time;
  private final MajorityClock clocks;
  private final ApplicationCode application;
  private final MemberSchemas schemas;
  private final Divergences divergences = new Divergences();

  private StateOrigin.Stored storedOrigin;
  volatile boolean comparesDigests;
  private boolean stopping;
  private boolean leaving;
  private boolean announcedDrain;
  private boolean leads;
  private long reportDue;
  private Health announced = Health.NOT_COMPARED;
  private long announcedNeed;
  private @Nullable Membership membership;
  private @Nullable Configuration committed;
  private volatile boolean declinesSnapshots;
  private volatile @Nullable String outOfService;

  /// @param callbacks runs the callbacks of subscribers
  public ReplicaCoordinator(
      int self,
      StorageEngine storage,
      Raft raft,
      EventLoop loop,
      EventLoop.Components components,
      StateMachine machine,
      Policy policy,
      Clock clock,
      Executor callbacks) {
    this.self = self;
    this.raft = raft;
    this.loop = loop;
    this.transport = components.transport();
    this.writer = components.writer();
    this.applier = components.applier();
    this.taker = components.snapshots().taker();
    this.transfers = components.snapshots().transfers();
    this.gate = components.gate();
    this.configurations = components.membership();
    this.clock = clock;
    this.policy = policy;
    this.supported = new SupportedVersions(machine);
    this.digests = new DigestComparison(self, supported::mayHaveOtherDigests);
    this.application = ApplicationCode.of(machine);
    this.schemas = new MemberSchemas(application, storage.meta());
    this.clocks = new MajorityClock(self, clock, () -> loop.run(this::announce));
    this.turns = new SnapshotTurns(self, reports);
    this.time = new TimeRecorder(raft, loop, reports, machine.usesClusterTime());
    this.versions =
        new VersionNegotiation(self, raft, supported, reports, schemas, clock, !policy.autoUpgrade);
    this.own = new OwnHealth(self, reports);
    this.rollout = new Rollout(self, raft, reports);
    this.successors = new Successors(raft, reports, rollout::preference, policy.electionTimeout);
    this.reportDue = clock.nanoTime();
    this.repair =
        new Repair(
            self, raft, loop, components, own, reports, successors, policy.autoRepair, reportDue);
    this.placement =
        new LeaderPlacement(
            self, raft, loop, writer, applier, successors, rollout, policy.placement);
    this.feed = new ReplicaFeed(self, callbacks);
    boolean syncs = policy.syncsBeforeAcknowledging;
    CommitRecord recovered = CommitRecord.recover(storage, raft, gate.record().highestMark());
    this.guard =
        new CommitGuard(
            self, raft, loop, writer, reports, recovered, syncs, repair::abandon, reportDue);
    this.marks =
        new DiskMarks(self, raft, loop, transfers, gate, guard, storage.meta(), syncs, reportDue);
    this.origins = new OriginStore(self, storage);
    this.storedOrigin = origins.effective();
  }

  /// Connects to the other components. Called once, before the first turn.
  ///
  /// @param stored the quarantine from before a restart
  /// @param corruption why the node has no state; never together with a quarantine
  /// @param hasDigest whether the state machine has one
  public void start(
      Optional<Quarantine> stored, Optional<Throwable> corruption, boolean hasDigest) {
    comparesDigests = hasDigest;
    if (hasDigest) {
      own.origin().resume(storedOrigin);
      transfers.beforeDurable(this::beforeSnapshotIsDurable);
    }
    applier.observe(
        new Applier.Observer() {
          @Override
          public void checkpoint(Checkpoint checkpoint) {
            divergences.checkpoint(checkpoint.index());
            loop.run(() -> compared(digests.add(checkpoint, raft.membership())));
          }

          @Override
          public void resumed(long index, boolean hasDigest) {
            loop.run(() -> restored(hasDigest));
          }
        });
    taker.onMismatch(
        mismatch ->
            loop.run(
                () -> own.failedRecount("its state is corrupt: " + mismatch.getMessage(), now())));
    versions.update(ClusterVersion.OLDEST);
    marks.publish();
    Optional<Runnable> resumption =
        stored
            .map(it -> repair.resume(it, hasDigest, now()))
            .or(() -> corruption.map(repair::startWithoutState));
    publish();
    resumption.ifPresent(loop::run);
  }

  private long now() {
    return clock.nanoTime();
  }

  private void compared(DigestComparison.Result result) {
    own.compared(result, raft.membership(), now());
  }

  private void restored(boolean hasDigest) {
    digests.clear();
    repair.restored(hasDigest, now());
    if (applier.isPaused()) {
      repair.corrupt(new IllegalStateException("the state is corrupt again after a repair"), now());
    }
  }

  /// Why the node serves no calls; null if it does. Any thread.
  public @Nullable String outOfService() {
    return outOfService;
  }

  /// See [dengine.engine.Node#trustedIndex]. Any thread.
  public long trustedIndex() {
    return repair.trustedIndex();
  }

  /// The status for readers and subscribers on any thread.
  public ReplicaFeed feed() {
    return feed;
  }

  /// Any thread.
  public LeaderPlacement placement() {
    return placement;
  }

  void watchDivergences(DivergenceListener listener) {
    divergences.add(listener);
  }

  /// See [Divergences#doubtedIndex]. Any thread.
  long doubtedIndex() {
    return divergences.doubtedIndex();
  }

  void describeRelease(ServiceRelease release) {
    boolean isNews = rollout.describe(release);
    rollout.update(placement::permitsRolloutTo, now());
    if (isNews) {
      raft.membership().members().forEach(this::sendReport);
    }
  }

  Rollout rollout() {
    return rollout;
  }

  CommitGuard guard() {
    return guard;
  }

  /// See [Repair#abandon].
  void abandon(String reason) {
    repair.abandon(reason);
  }

  /// The preferred voter for a transfer that names none; 0 leaves the choice to the core.
  int successor() {
    return successors.best(successors::isReady).map(Raft.PeerProgress::id).orElse(0);
  }

  /// This node is about to stop, so its successor must not hand the leadership back.
  void leave() {
    if (!leaving) {
      time.leave(!announcedDrain);
    }
    leaving = true;
  }

  /// See [TimeRecorder#isRecorded]. Any thread.
  public boolean hasRecordedTime() {
    return time.isRecorded();
  }

  /// The state machine cannot read its state. Any thread.
  public void corrupt(Throwable cause) {
    if (!applier.isPaused()) {
      applier.pause();
      loop.run(() -> repair.corrupt(cause, now()));
    }
  }

  /// Raises the cluster's version in spite of a hold. Any thread.
  public CompletableFuture<ClusterVersion> upgrade() {
    CompletableFuture<ClusterVersion> done = new CompletableFuture<>();
    loop.run(
        () -> {
          updateVersions();
          versions.upgrade(done);
          updateVersions();
          loop.post(new Event.Tick(), false);
        });
    return done;
  }

  /// Whether this node's snapshots may hold a wrong state. Those of a state that has become
  /// unreadable do not.
  boolean distrustsSnapshots() {
    return own.health() == Health.QUARANTINED && !repair.isUnreadable();
  }

  /// See [VersionNegotiation#rejectionOf].
  @Nullable Refusal rejectionOf(byte[] command) {
    return versions.rejectionOf(command, configurations.committed().membership());
  }

  /// Stops the node rather than let it store data of a version that it does not know.
  void requireKnown(ClusterVersion version) {
    supported.requireKnown(version);
  }

  /// Looks at an event before the core does.
  ///
  /// @return whether the event is not for the core
  boolean intercept(Event event, long now) {
    switch (event) {
      case Event.Received(int from, Message.Transfer.Piece carrier) -> {
        PeerReport.of(carrier).ifPresent(report -> received(from, report, now));
        return true;
      }
      case Event.Received(int from, Message message) when !guard.admits(from, message) -> {
        return true;
      }
      case Event.Received(int from, Message.OfferSnapshot offer) when mustDecline(from, offer) -> {
        repair.decline(from, offer);
        return true;
      }
      case Event.Received(int from, Message.OfferSnapshot offer)
          when offer.session() == Repair.SESSION -> {
        requireKnown(offer.point().membership().version());
        repair.offered(from, offer);
        return true;
      }
      case Event.Received(int unused, Message.CampaignNow(long term)) ->
          rollout.askedToCampaign(term);
      case Event.SnapshotFetched(SnapshotPoint point) -> {
        if (comparesDigests) {
          int sender = transfers.lastSender();
          own.origin().copied(sender, point.position().index());
        }
        repair.fetched(point);
      }
      case Event.FetchFailed unused -> transfers.submit(origins::dropFailedTransfer);
      case Event.Unreachable(int peer) when reports.current(peer).isPresent() -> {
        reports.expire(peer);
        updateVersions();
        publish();
      }
      case Event.TransferAsked(LeadershipTransfer transfer, int to) when transfer.isManual() ->
          chosenByOperator(to);
      default -> {}
    }
    return false;
  }

  private void chosenByOperator(int to) {
    int target = to == 0 ? successor() : to;
    if (rollout.chosen(target, to != 0)) {
      sendReport(target);
      publish();
    }
  }

  /// This includes the repair of an unreadable state, whose snapshots may still be correct.
  private boolean mustDecline(int from, Message.OfferSnapshot offer) {
    return !own.origin().yieldsTo(from)
        && offer.term() >= raft.hardState().term()
        && (offer.session() == Repair.SESSION || offer.point().position().index() > raft.commit());
  }

  /// The wall clocks of the members. Any thread.
  public MajorityClock clocks() {
    return clocks;
  }

  /// Runs on the transfer thread.
  private void beforeSnapshotIsDurable(int sender, long index) {
    if (declinesSnapshots) {
      throw new IllegalStateException("the node's state became disputed during the transfer");
    }
    origins.receiving(sender, index);
  }

  private void received(int from, PeerReport report, long now) {
    Optional<PeerReport> before = reports.current(from);
    reports.add(from, report, now);
    clocks.reported(from, report.wallMillis(), report.clockCheck(), now);
    guard.reported(from, report);
    marks.reported(from, report, now);
    // An older copy of the directory may not know the leader as a member.
    if (!mayHaveLostEntries() && hasLost(report.acknowledged())) {
      repair.abandon(
          ("%s, or its disk has lost synced writes: it has acknowledged the log up to index %d, but"
                  + " its log ends at %d")
              .formatted(OwnDisk.OLDER_COPY, report.acknowledged().index(), raft.last().index()));
    }
    if (!raft.membership().isMember(from)) {
      return;
    }
    clocks.follow(raft.membership());
    if (report.health() != Health.QUARANTINED && !guard.excludes(from)) {
      digests.compare(from, report, raft.membership()).forEach(this::compared);
    }
    if (schemas.reported(from, report, raft.membership())) {
      storeSchemas();
    }
    turns.reported(from, report.snapshotTurn(), now);
    time.reported(before, report);
    rollout.reported(from, report);
    if (report.neededIndex() > 0) {
      repair.help(from, report, now);
    }
    if (report.candidacy().drained()) {
      placement.declined(from);
    }
    if (report.lostEntries()) {
      raft.restartReplication(from);
    }
    updateVersions();
    publish();
    long schema = report.application().schemaHash();
    if (before
        .filter(last -> last.suspicion() == report.suspicion())
        .filter(last -> last.application().schemaHash() == schema)
        .filter(last -> last.clockCheck().asked() == report.clockCheck().asked())
        .isEmpty()) {
      sendReport(from);
    }
  }

  /// An outdated record only matters after a restart, so a full disk need not stop the node.
  private void storeSchemas() {
    Consumer<MetaStore> store = schemas.store();
    writer.changeMeta(
        meta -> {
          try {
            store.accept(meta);
          } catch (StorageException failure) {
            LOG.log(Logger.Level.WARNING, "node=" + self + " event=schemas-not-stored", failure);
          }
        });
  }

  /// Whether the operator has accepted that this node lacks entries that it has acknowledged.
  private boolean mayHaveLostEntries() {
    return !policy.syncsBeforeAcknowledging || gate.record().awaitsLeader();
  }

  /// Only a leader of a later term may shorten a log, so this holds however late the report is.
  private boolean hasLost(PeerReport.Acknowledged acknowledged) {
    return acknowledged.incarnation() == raft.incarnation()
        && acknowledged.term() >= raft.hardState().term()
        && acknowledged.index() > raft.last().index();
  }

  /// When [#endTurn] has work even if nothing happens.
  long nextDeadline() {
    return Math.min(reportDue, Math.min(guard.nextDeadline(), turns.nextDeadline()));
  }

  /// Draws the conclusions from a turn, and sends the reports that are due.
  @SuppressWarnings("ReferenceEquality") // it is called in every turn
  void endTurn(long now) {
    boolean due = now - reportDue >= 0;
    if (due) {
      reportDue = now + REPORT_NANOS;
      reports.expire(now, raft.membership());
      marks.store(now);
      own.tick(now);
      repair.tick(now);
      placement.tick(now);
      successors.tick();
      applier.requestCheckpoint();
    }
    if (own.mustLeaveService(raft.membership())) {
      publish(); // names the node, even if it stops now
      repair.begin(now);
    }
    repair.finishIfVerified();
    storeOrigin();
    declinesSnapshots =
        own.origin().isDisputed() && !own.origin().yieldsTo(raft.roleChange().leader());
    guard.endTurn(now);
    successors.endTurn(now);
    placement.endTurn(now);
    time.endTurn();
    boolean turnChanged = updateSnapshotTurn(now);
    boolean changed =
        versions.endsReplay()
            || own.health() != announced
            || repair.neededIndex() != announcedNeed
            || declinesToLead() != announcedDrain;
    boolean reconfigured =
        raft.membership() != membership || configurations.committed() != committed;
    if (due || changed || reconfigured || leads != raft.leadsAndHasCaughtUp()) {
      updateVersions();
      publish();
    }
    if (due) {
      feed.notifySubscribers();
    }
    if (due || changed || turnChanged) {
      announce();
    }
  }

  /// Returns whether the peers have to be told.
  private boolean updateSnapshotTurn(long now) {
    SnapshotTurn before = turns.announced();
    if (before == SnapshotTurn.NONE && taker.turn() == SnapshotTurn.NONE) {
      return false;
    }
    List<Integer> members = raft.membership().members();
    if (turns.update(taker.turn(), members, now)) {
      taker.grantTurn();
      var unused = turns.update(taker.turn(), members, now);
    }
    return turns.announced() != before;
  }

  private void storeOrigin() {
    StateOrigin.Stored current = own.origin().stored();
    if (comparesDigests && !current.equals(storedOrigin)) {
      storedOrigin = current;
      transfers.submit(() -> origins.update(current));
    }
  }

  /// Sends a last report. What callers see stays as it is, because no repair follows.
  void announceStop() {
    stopping = true;
    announce();
  }

  private boolean declinesToLead() {
    return leaving || placement.isDrained();
  }

  private boolean hearsQuorum() {
    List<Integer> voters = raft.membership().voters();
    return 2 * voters.stream().filter(id -> id == self || reports.current(id).isPresent()).count()
        > voters.size();
  }

  private void announce() {
    marks.publish();
    announcedDrain = declinesToLead();
    announced = own.health();
    announcedNeed = repair.neededIndex();
    raft.membership().members().forEach(this::sendReport);
  }

  private void updateVersions() {
    Membership before = membership;
    membership = raft.membership();
    if (before != null && !before.equals(membership)) {
      forgetReplaced(before, raft.membership());
    }
    committed = configurations.committed();
    versions.update(committed.membership().version());
  }

  private void forgetReplaced(Membership before, Membership now) {
    for (int peer : before.members()) {
      boolean replaced = before.member(peer).incarnation() != now.member(peer).incarnation();
      if (peer != self && (replaced || !now.isMember(peer))) {
        digests.forget(peer);
        own.forget(peer);
      }
    }
  }

  /// Sends a report along with a message whose receiver needs it. Initial members must know each
  /// other's versions, and a voter must know whether a returning candidate's log has forked.
  void beforeSend(int to, Message message) {
    if (message instanceof Message.Introduce
        || (message instanceof Message.AskVote && reports.current(to).isEmpty())) {
      sendReport(to);
    }
  }

  void sendReport(int to) {
    if (to == self) {
      return;
    }
    Optional<PeerReport> its = reports.last(to);
    PeerReport report =
        new PeerReport(
            SupportedVersions.RELEASE,
            supported.newest(),
            !policy.autoUpgrade,
            own.health(),
            !own.origin().isWitness(),
            repair.isUnreadable(),
            own.agreedIndex(),
            repair.repairs(),
            own.suspicion(),
            its.map(PeerReport::suspicion).orElse(0L),
            repair.neededIndex(),
            acknowledgedBy(to),
            mayHaveLostEntries()
                && its.map(PeerReport::acknowledged).filter(this::hasLost).isPresent(),
            digests.latest(),
            digests.repliesFor(its),
            applier.applied(),
            new PeerReport.Candidacy(policy.placement, declinesToLead(), hearsQuorum()),
            guard.terms(),
            turns.announced(),
            clock.wallMillis(),
            schemas.reportTo(to, its, versions.isReplaying()),
            new PeerReport.ClockCheck(
                clocks.asked(), its.map(last -> last.clockCheck().asked()).orElse(0)),
            Optional.of(rollout.reportTo(to)));
    transport.send(to, report.toMessage());
  }

  private PeerReport.Acknowledged acknowledgedBy(int peer) {
    long disk = raft.membership().member(peer).incarnation();
    return raft.peers().stream()
        .filter(progress -> progress.id() == peer && disk != 0)
        .findFirst()
        .map(it -> new PeerReport.Acknowledged(raft.hardState().term(), disk, it.match()))
        .orElse(PeerReport.Acknowledged.NOTHING);
  }

  private void publish() {
    if (stopping) {
      return;
    }
    outOfService = own.mayServe() ? null : "repairing its state";
    TreeMap<Integer, ReplicaStatus.Member> members = new TreeMap<>();
    raft.membership().members().forEach(id -> members.put(id, statusOf(id)));
    members.put(
        self,
        new ReplicaStatus.Member(
            self,
            SupportedVersions.RELEASE,
            Optional.of(supported.newest()),
            !policy.autoUpgrade,
            stateOf(own.health()),
            repair.repairs()));
    List<Integer> unhealthy =
        members.values().stream()
            .filter(ReplicaFeed::isWrong)
            .map(ReplicaStatus.Member::id)
            .toList();
    raft.setUnhealthy(unhealthy, unhealthy.stream().filter(this::isQuarantined).toList());
    Map<Integer, Placement> placements = new TreeMap<>(Map.of(self, policy.placement));
    for (int id : members.keySet()) {
      reports.last(id).ifPresent(report -> placements.put(id, report.candidacy().placement()));
    }
    tellListeners(members.values());
    rollout.update(placement::permitsRolloutTo, now());
    leads = raft.leadsAndHasCaughtUp();
    feed.publish(
        versions.version(),
        versions.supported(),
        own.agreedIndex(),
        List.copyOf(members.values()),
        placements,
        leads ? Optional.of(tolerance(placements)) : Optional.empty(),
        own.reason());
  }

  /// Equal digests say nothing about a state that they leave out.
  private State stateOf(Health health) {
    State state = ReplicaFeed.stateOf(health);
    return state == State.AGREES && !application.comparesState() ? State.NOT_COMPARED : state;
  }

  private void tellListeners(Collection<ReplicaStatus.Member> members) {
    Set<Integer> doubted = new HashSet<>();
    for (ReplicaStatus.Member member : members) {
      boolean was = feed.current().member(member.id()).filter(ReplicaFeed::isWrong).isPresent();
      if (!ReplicaFeed.isWrong(member)) {
        divergences.isRight(member.id(), applier.applied());
      } else if (!was && !isOnlyUnreadable(member.id())) {
        divergences.isWrong(member.id(), own.agreedIndex(member.id()));
      }
      Optional<Health> reported =
          member.id() == self
              ? Optional.of(own.health())
              : reports.current(member.id()).map(PeerReport::health);
      if (reported.filter(it -> it == Health.SUSPECT || it == Health.DISPUTED).isPresent()) {
        divergences.doubtsItself(member.id());
      }
      if (reported.isPresent()
          && (member.state() == State.DIVERGED || member.state() == State.DISPUTED)) {
        doubted.add(member.id());
      }
    }
    divergences.mayServeWrongData(doubted, applier.applied());
  }

  /// Whether nothing spoke against a member's state until it could no longer be read.
  private boolean isOnlyUnreadable(int id) {
    return id == self
        ? repair.isUnreadable() && repair.trustedIndex() == Long.MAX_VALUE
        : reports.last(id).filter(PeerReport::unreadable).isPresent()
            && !own.isOutvoted(id)
            && !own.hasOpenDispute();
  }

  private boolean isQuarantined(int id) {
    return id == self
        ? own.health() == Health.QUARANTINED
        : reports.last(id).filter(it -> it.health() == Health.QUARANTINED).isPresent();
  }

  private FaultTolerance tolerance(Map<Integer, Placement> placements) {
    List<Integer> healthy =
        successors.responsive().stream()
            .filter(successors::isHealthy)
            .map(Raft.PeerProgress::id)
            .toList();
    return FaultTolerance.of(
        raft.membership(),
        id -> id == self ? own.health().isSound() : healthy.contains(id),
        placements);
  }

  private ReplicaStatus.Member statusOf(int peer) {
    Optional<PeerReport> current = reports.current(peer);
    State state = current.map(it -> stateOf(it.health())).orElse(State.NOT_COMPARED);
    boolean wasUnsound =
        current.isEmpty() && reports.last(peer).filter(it -> !it.health().isSound()).isPresent();
    return new ReplicaStatus.Member(
        peer,
        current.map(PeerReport::release).orElse(""),
        current.map(PeerReport::newest),
        current.filter(PeerReport::holdsUpgrade).isPresent(),
        state != State.REPAIRING && (wasUnsound || own.isOutvoted(peer)) ? State.DIVERGED : state,
        reports.last(peer).map(PeerReport::repairs).orElse(0));
  }
}
