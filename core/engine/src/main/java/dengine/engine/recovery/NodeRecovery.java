package dengine.engine.recovery;

import dengine.engine.Configuration;
import dengine.engine.Persistence;
import dengine.engine.application.ApplicationCode;
import dengine.engine.apply.AppliedState;
import dengine.engine.file.DiscardableSnapshots;
import dengine.engine.replica.SupportedVersions;
import dengine.engine.spi.LogStore;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.StorageException;
import dengine.raft.ClusterVersion;
import dengine.raft.Effect;
import dengine.raft.Entry;
import dengine.raft.HardState;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.Raft;
import dengine.raft.RecoveredLog;
import dengine.raft.SnapshotPoint;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// Crash recovery of a node. Makes snapshot, state machine and log agree again, whatever a crash
/// left behind, and finds out whether this disk has taken part in the cluster before.
///
/// @param start the state to start the core with
/// @param applied the position of the state machine, for the applier
/// @param effective the newest configuration, committed or not
/// @param committed the newest committed configuration
/// @param corruption why the state machine has no usable state until a peer has repaired it
public record NodeRecovery(
    Raft.Start start,
    AppliedState applied,
    Configuration effective,
    Configuration committed,
    Optional<Throwable> corruption) {

  /// What the disk holds of the log after recovery.
  private record DiskLog(HardState hardState, RecoveredLog log, List<Entry> memberships) {}

  /// Runs the recovery. May take as long as reading a snapshot once or twice.
  ///
  /// @param mayRepair whether the node may replace a corrupt state with a peer's
  /// @throws StorageException if log, snapshots and state machine contradict each other
  public static NodeRecovery recover(NodeParts parts, boolean mayRepair) {
    StorageEngine storage = parts.storage();
    Optional<SnapshotPoint> discarded =
        storage.snapshots() instanceof DiscardableSnapshots store
            ? store.discarded()
            : Optional.empty();
    Optional<SnapshotPoint> newest =
        discarded.or(() -> storage.snapshots().latest().map(SnapshotStore.Snapshot::point));
    LogStore.Recovered recovered = storage.log().recovered();
    requireNoGap(recovered.log().base(), newest);
    ClusterVersion version =
        versionOf(newest).max(SupportedVersions.versionIn(recovered.memberships()));
    new SupportedVersions(parts.stateMachine()).requireKnown(version);
    storage.meta().recordVersion(version);
    // The state machine comes first: if the snapshot cannot be read, the log must still be
    // untouched.
    boolean repairable = mayRepair && hasOtherVoters(parts, newest, recovered.memberships());
    var state =
        discarded.isPresent()
            ? StateMachineRecovery.withoutState(parts, discarded.get(), recovered.log())
            : StateMachineRecovery.recover(parts, newest, recovered.log(), repairable);
    LogReplay replay = new LogReplay(parts, recovered.log(), state.applied(), versionOf(newest));
    if (state.corruption().isEmpty()
        && storage.meta().quarantine().isEmpty()
        && holds(recovered.log(), newest.map(SnapshotPoint::position).orElse(Position.ORIGIN))) {
      ApplicationCode.of(parts.stateMachine()).checkReplay(replay);
    }
    boolean replayed =
        replay.applied() > state.applied() && !undoesReplay(parts, newest, recovered);
    if (replayed) {
      state = new StateMachineRecovery.Result(replay.applied(), Optional.empty());
    }
    DiskLog disk = recoverLog(storage.log(), recovered, newest);
    NodeRecovery recovery = assemble(parts, newest, disk, state);
    recovery.applied.countReplay(replayed ? replay.bytes() : 0);
    return recovery;
  }

  /// With `MemFirst`, the other members may have lost entries that this node once applied.
  private static boolean undoesReplay(
      NodeParts parts, Optional<SnapshotPoint> newest, LogStore.Recovered recovered) {
    if (parts.options().persistence() instanceof Persistence.DiskFirst
        || !parts.stateMachine().discard()) {
      return false;
    }
    var unused = StateMachineRecovery.recover(parts, newest, recovered.log(), false);
    return true;
  }

  private static boolean hasOtherVoters(
      NodeParts parts, Optional<SnapshotPoint> newest, List<Entry> memberships) {
    if (newest.isEmpty()) {
      return false;
    }
    Membership latest =
        !memberships.isEmpty() && memberships.getLast().index() > newest.get().position().index()
            ? Membership.decode(memberships.getLast().payload())
            : newest.get().membership();
    return latest.voters().stream().anyMatch(voter -> voter != parts.identity().nodeId());
  }

  private static ClusterVersion versionOf(Optional<SnapshotPoint> snapshot) {
    return snapshot.map(point -> point.membership().version()).orElse(ClusterVersion.OLDEST);
  }

  private static void requireNoGap(Position base, Optional<SnapshotPoint> newest) {
    Position at = newest.map(SnapshotPoint::position).orElse(Position.ORIGIN);
    if (base.index() > at.index()) {
      throw new StorageException.Inconsistent(
          ("the log begins after %s, but the newest snapshot ends at %s: the entries in"
                  + " between are lost. Keep a copy of the directory; if the other nodes are"
                  + " healthy, replace this node with an empty one")
              .formatted(base, at));
    }
  }

  /// Resets the log to the newest snapshot if it does not reach that snapshot or contradicts it. A
  /// crash between receiving a snapshot and resetting the log leaves the disk like that (rules C1,
  /// C5).
  private static DiskLog recoverLog(
      LogStore store, LogStore.Recovered recovered, Optional<SnapshotPoint> newest) {
    RecoveredLog log = recovered.log();
    Position at = newest.map(SnapshotPoint::position).orElse(Position.ORIGIN);
    if (newest.isEmpty() || holds(log, at)) {
      return new DiskLog(recovered.hardState(), log, recovered.memberships());
    }
    // This disk has not seen the snapshot's term yet, so it has cast no vote in it.
    boolean behind = recovered.hardState().term() < at.term();
    HardState hardState = behind ? new HardState(at.term(), 0) : recovered.hardState();
    Optional<HardState> changed = behind ? Optional.of(hardState) : Optional.empty();
    store.append(List.of(new Effect.Persist(0, changed, 0, List.of(), newest)));
    store.force();
    long time = newest.get().time();
    return new DiskLog(hardState, new RecoveredLog(at, List.of(), at.index(), time), List.of());
  }

  /// Whether the log contains this entry, or begins right after it.
  static boolean holds(RecoveredLog log, Position position) {
    return position.index() <= log.lastIndex() && termAt(log, position.index()) == position.term();
  }

  /// Term of an entry in the log, or of the position right before its first entry.
  private static long termAt(RecoveredLog log, long index) {
    long term = log.base().term();
    for (RecoveredLog.TermRun run : log.runs()) {
      if (run.firstIndex() <= index) {
        term = run.term();
      }
    }
    return term;
  }

  private static NodeRecovery assemble(
      NodeParts parts,
      Optional<SnapshotPoint> newest,
      DiskLog disk,
      StateMachineRecovery.Result state) {
    Raft.Bootstrap bootstrap = bootstrap(parts, disk.log);
    Optional<Membership> storedMembers = parts.storage().meta().founders();
    Membership initial =
        bootstrap == Raft.Bootstrap.FOUND ? initialMembers(parts) : Membership.NONE;
    Membership base =
        newest
            .filter(NodeRecovery::namesDisks)
            .map(SnapshotPoint::membership)
            .or(() -> storedMembers)
            .orElse(initial);
    base = base.withVersion(base.version().max(versionOf(newest)));
    long baseIndex = newest.map(SnapshotPoint::membershipIndex).orElse(0L);
    long after = newest.map(point -> point.position().index()).orElse(0L);
    List<Entry> memberships =
        disk.memberships.stream().filter(entry -> entry.index() > after).toList();
    Raft.Start start =
        new Raft.Start(
            parts.identity().nodeId(),
            parts.storage().meta().incarnation(),
            parts.address(),
            bootstrap,
            base,
            baseIndex,
            memberships,
            disk.hardState,
            disk.log,
            state.applied());
    Configuration committed =
        bootstrap == Raft.Bootstrap.FOUND
            ? new Configuration(0, Membership.NONE, true)
            : new Configuration(baseIndex, base, true);
    Configuration effective =
        bootstrap == Raft.Bootstrap.FOUND ? new Configuration(0, base, false) : committed;
    for (Entry entry : memberships) {
      // What the state machine has applied is committed, and the core does not report it again.
      boolean isCommitted = entry.index() <= state.applied();
      effective = configuration(entry, isCommitted);
      committed = isCommitted ? effective : committed;
    }
    return new NodeRecovery(
        start, applied(parts, newest, start), effective, committed, state.corruption());
  }

  /// Whether a snapshot names the members' disks. The backup that a cluster was restored from does
  /// not: with its membership, other nodes could mistake this disk for a lost one.
  private static boolean namesDisks(SnapshotPoint point) {
    return point.membershipIndex() > 0 || !point.membership().namesNoDisk();
  }

  /// The initial members. If a backup was restored here for certain members, they take precedence
  /// over the configured ones.
  private static Membership initialMembers(NodeParts parts) {
    return parts.storage().meta().restored().orElse(parts.membership());
  }

  private static Raft.Bootstrap bootstrap(NodeParts parts, RecoveredLog log) {
    MetaStore meta = parts.storage().meta();
    int self = parts.identity().nodeId();
    boolean unfounded = log.lastIndex() == 0 || meta.restored().isPresent();
    if (!unfounded || meta.founders().isPresent()) {
      return Raft.Bootstrap.DONE;
    }
    Membership members = initialMembers(parts);
    if (members.equals(Membership.NONE)) {
      return Raft.Bootstrap.JOIN;
    }
    if (!members.members().equals(List.of(self))) {
      return Raft.Bootstrap.FOUND;
    }
    String restored = members.member(self).address();
    String address = meta.restored().isEmpty() || restored.isEmpty() ? parts.address() : restored;
    TreeMap<Integer, Membership.Member> details = new TreeMap<>();
    details.put(self, new Membership.Member(address, meta.incarnation(), false, 0));
    meta.found(members.withDetails(details));
    return Raft.Bootstrap.DONE;
  }

  private static AppliedState applied(
      NodeParts parts, Optional<SnapshotPoint> newest, Raft.Start start) {
    long index = start.appliedIndex();
    Position position = Position.ORIGIN;
    long time = 0;
    if (newest.isPresent() && newest.get().position().index() == index) {
      position = newest.get().position();
      time = newest.get().time();
    } else if (index > 0) {
      Entry entry = parts.storage().log().read(index, index, Long.MAX_VALUE).getFirst();
      position = entry.position();
      time = entry.time();
    }
    Membership membership =
        start.bootstrap() == Raft.Bootstrap.DONE ? start.membership() : Membership.NONE;
    long membershipIndex = start.membershipIndex();
    for (Entry entry : start.memberships()) {
      if (entry.index() <= index) {
        membership = Membership.decode(entry.payload());
        membershipIndex = entry.index();
      }
    }
    AppliedState state =
        new AppliedState(
            position,
            time,
            membership,
            membershipIndex,
            start.log().base().index(),
            parts.options().snapshots());
    state.reach(versionOf(newest));
    return state;
  }

  private static Configuration configuration(Entry entry, boolean committed) {
    return new Configuration(entry.index(), Membership.decode(entry.payload()), committed);
  }
}
