package dengine.raft.simulation;

import dengine.raft.Effect;
import dengine.raft.Entry;
import dengine.raft.Event;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.Raft;
import dengine.raft.RaftOptions;
import dengine.raft.SnapshotPoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// A core with a simulated disk and state machine, watched by a [SafetyChecker]. It writes to its
/// disk; all other effects are carried out by the [Scenario] or the [SimulatedHost].
public final class SimulatedNode {

  private final int id;
  private final Membership membership;
  private final RaftOptions options;
  private final SafetyChecker checker;
  private final SimulatedDisk disk;
  private final List<Entry> applied = new ArrayList<>();
  private Optional<Raft> raft = Optional.empty();
  private long handedOut;
  private boolean expectedToFail;

  /// Incarnation of the disk; 0 if the cluster does not tell disks apart.
  private long incarnation;

  /// Whether the node is configured to join. A node that bootstrapped its cluster alone would
  /// bootstrap a second one after the loss of its disk, so its operator lets it join the cluster
  /// that has grown from it.
  private boolean joins;

  /// The entries of a wiped disk. Until the cluster has recognised the new disk they still count as
  /// held: the node does not vote, so it cannot help to elect a leader without them.
  private List<Entry> lost = List.of();

  SimulatedNode(int id, Membership membership, RaftOptions options, SafetyChecker checker) {
    this.id = id;
    this.membership = membership;
    this.options = options;
    this.checker = checker;
    this.disk = new SimulatedDisk(checker::history);
    checker.add(this);
  }

  /// Gives the disk an incarnation. A node that is not a member then waits until a leader adds it.
  void incarnate(long number) {
    incarnation = number;
  }

  public long incarnation() {
    return incarnation;
  }

  /// Replaces the disk by an empty one with another incarnation.
  public void wipe(long number) {
    lost = disk.durable().entries();
    checker.forget(id);
    disk.wipe();
    incarnation = number;
    joins = membership.members().equals(List.of(id));
  }

  /// Replaces the disk by one with another incarnation and a restored backup.
  public void restore(SnapshotPoint backup, long number) {
    wipe(number);
    disk.restore(backup, membership);
  }

  /// The configured initial members, from a restored backup or the configuration file.
  private Membership configured() {
    if (disk.restored().isPresent()) {
      return membership;
    }
    return membership.isMember(id) && !joins ? membership : Membership.NONE;
  }

  /// Whether this node holds an entry, or held it and cannot help to elect a leader without it.
  boolean holds(Position position) {
    boolean wasHere =
        position.index() <= lost.size()
            && lost.get((int) position.index() - 1).position().equals(position);
    return disk.durable().holds(position) || (wasHere && !(isUp() && raft().isRecognised()));
  }

  int id() {
    return id;
  }

  Membership membership() {
    return membership;
  }

  RaftOptions options() {
    return options;
  }

  public SimulatedDisk disk() {
    return disk;
  }

  boolean isUp() {
    return raft.isPresent();
  }

  Raft raft() {
    return raft.orElseThrow();
  }

  /// The entries that the state machine has applied, including those of its snapshot.
  public List<Entry> applied() {
    return applied;
  }

  long handedOut() {
    return handedOut;
  }

  boolean isExpectedToFail() {
    return expectedToFail;
  }

  public void expectToFail() {
    expectedToFail = true;
  }

  void start(RandomGenerator random, long now) {
    applied.clear();
    expectedToFail = false;
    disk.repair();
    long installed = disk.snapshot().map(point -> point.position().index()).orElse(0L);
    applied.addAll(checker.history(installed));
    handedOut = installed;
    SimulatedDisk.Image log = disk.durable();
    raft =
        Optional.of(
            new Raft(
                new Raft.Start(
                    id,
                    incarnation,
                    "n" + id,
                    bootstrap(),
                    disk.snapshot()
                        .filter(point -> !saysNothing(point))
                        .map(SnapshotPoint::membership)
                        .or(disk::initialMembers)
                        .orElse(
                            bootstrap() == Raft.Bootstrap.JOIN ? Membership.NONE : configured()),
                    disk.snapshot().map(SnapshotPoint::membershipIndex).orElse(0L),
                    log.entries().subList((int) log.base(), (int) log.lastIndex()).stream()
                        .filter(entry -> entry.kind() == Entry.Kind.MEMBERSHIP)
                        .toList(),
                    log.hard(),
                    disk.recovered(),
                    installed),
                options,
                random,
                now));
  }

  /// Whether this snapshot comes from the backup that the cluster was restored from, and names no
  /// disks.
  private boolean saysNothing(SnapshotPoint point) {
    return incarnation != 0 && point.membershipIndex() == 0 && point.membership().namesNoDisk();
  }

  /// The effective configuration of this node, or the one it would start with.
  Membership currentMembership() {
    if (isUp()) {
      return raft().membership();
    }
    SimulatedDisk.Image log = disk.durable();
    return log.entries().stream()
        .filter(entry -> entry.kind() == Entry.Kind.MEMBERSHIP)
        .reduce((earlier, later) -> later)
        .map(entry -> Membership.decode(entry.payload()))
        .or(disk::initialMembers)
        .orElse(configured());
  }

  /// Whether this node takes part, or would after a start.
  boolean mayTakePart() {
    return isUp() ? raft().isRecognised() : bootstrap() == Raft.Bootstrap.DONE;
  }

  private Raft.Bootstrap bootstrap() {
    boolean restored = disk.restored().isPresent();
    boolean used =
        (disk.durable().lastIndex() > 0 && !restored) || disk.initialMembers().isPresent();
    if (used || incarnation == 0 || configured().members().equals(List.of(id))) {
      return Raft.Bootstrap.DONE;
    }
    return configured().isMember(id) ? Raft.Bootstrap.FOUND : Raft.Bootstrap.JOIN;
  }

  /// The point at which a snapshot could be taken now; empty while this node knows no
  /// configuration.
  public Optional<SnapshotPoint> point() {
    if (applied.isEmpty()) {
      return Optional.empty();
    }
    Entry last = applied.getLast();
    Optional<Entry> configuration =
        applied.stream()
            .filter(entry -> entry.kind() == Entry.Kind.MEMBERSHIP)
            .reduce((earlier, later) -> later);
    return Optional.of(
            new SnapshotPoint(
                last.position(),
                last.time(),
                configuration
                    .map(entry -> Membership.decode(entry.payload()))
                    .or(disk::initialMembers)
                    .orElse(configured()),
                configuration.map(Entry::index).orElse(0L)))
        .filter(point -> !point.membership().voters().isEmpty());
  }

  /// Replaces the state of the state machine by that of a snapshot.
  void install(SnapshotPoint point) {
    applied.clear();
    applied.addAll(checker.history(point.position().index()));
  }

  void handOutAfter(long index) {
    handedOut = index;
  }

  void crash() {
    raft = Optional.empty();
    disk.crash();
  }

  /// Passes an event to the core and returns the effects. The disk has already received the writes.
  List<Effect> on(long now, Event event) {
    List<Effect> effects = new ArrayList<>();
    long commit = raft().commit();
    raft()
        .on(
            now,
            event,
            effect -> {
              checker.see(this, effect);
              if (effect instanceof Effect.Persist write) {
                disk.write(write);
              }
              effects.add(effect);
            });
    checker.seeState(this, commit);
    return effects;
  }

  void handOut(Entry entry) {
    handedOut = entry.index();
  }

  void apply(List<Entry> entries) {
    if (entries.getFirst().index() != applied.size() + 1) {
      throw new IllegalStateException(entries.getFirst() + " applied after " + applied.size());
    }
    applied.addAll(entries);
  }

  @Override
  public String toString() {
    String state =
        raft.map(
                r ->
                    "%s %s last=%s commit=%d applied=%d"
                        .formatted(
                            r.roleChange(), r.hardState(), r.last(), r.commit(), r.applied()))
            .orElse("down");
    return "node " + id + ": " + state + ", durable " + disk.durable().last();
  }
}
