package dengine.testkit.simulation.disk;

import dengine.engine.spi.LogStore;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageEngine;
import dengine.raft.ClusterVersion;
import dengine.raft.Effect;
import dengine.raft.Entry;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import dengine.testkit.simulation.Violation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Records a node's log and snapshot writes and how far they were synced, for comparison with the
/// data that is recovered after a crash.
public final class ExpectedLog extends ForwardingStorage {

  private final LogModel synced;

  /// With what is not synced yet.
  private final LogModel current;

  private final ExpectedSnapshots snapshots;
  private final WatchedMeta watched;
  private final ArrayDeque<Effect.Persist> unsynced = new ArrayDeque<>();

  /// Up to where the log need not hold anything any more.
  private long dispensable;

  /// How many of these were certainly written; a write that did not return may or may not be.
  private int written;

  public ExpectedLog(StorageEngine engine) {
    super(engine);
    this.synced = LogModel.of(inner);
    this.current = synced.copy();
    this.snapshots = new ExpectedSnapshots(engine.snapshots());
    this.watched = new WatchedMeta(engine.meta());
  }

  @Override
  public ExpectedSnapshots snapshots() {
    return snapshots;
  }

  /// What the node has written, synced or not.
  public LogModel image() {
    return current;
  }

  /// What no power cut takes back.
  public LogModel safe() {
    return synced;
  }

  /// The configuration that applies after a restart: the last one in the log, or that of the newest
  /// snapshot, or the initial one. The snapshot of a restore does not count, because it names no
  /// disks yet.
  public Optional<Membership> lastMembership() {
    return current
        .lastMembership()
        .or(
            () ->
                snapshots
                    .latest()
                    .map(SnapshotStore.Snapshot::point)
                    .or(snapshots::discarded)
                    .filter(it -> it.membershipIndex() > 0 || !it.membership().namesNoDisk())
                    .map(SnapshotPoint::membership))
        .or(() -> meta().founders());
  }

  /// Every configuration that the node knows.
  public List<Membership> configurations() {
    List<Membership> all = new ArrayList<>();
    current.memberships().forEach(entry -> all.add(Membership.decode(entry.payload())));
    snapshots.list().forEach(snapshot -> all.add(snapshot.point().membership()));
    snapshots.discarded().ifPresent(point -> all.add(point.membership()));
    meta().founders().ifPresent(all::add);
    return all;
  }

  @Override
  public MetaStore meta() {
    return watched;
  }

  /// Calls back when the cluster is bootstrapped.
  public void whenBootstrapped(Consumer<Membership> callback) {
    watched.onBootstrap = callback;
    meta().founders().ifPresent(callback); // perhaps it died before it could say so
  }

  private static final class WatchedMeta implements MetaStore {
    private final MetaStore inner;
    private Consumer<Membership> onBootstrap = unused -> {};

    WatchedMeta(MetaStore inner) {
      this.inner = inner;
    }

    @Override
    public Optional<Identity> identity() {
      return inner.identity();
    }

    @Override
    public long incarnation() {
      return inner.incarnation();
    }

    @Override
    public Optional<Membership> founders() {
      return inner.founders();
    }

    @Override
    public Optional<Membership> restored() {
      return inner.restored();
    }

    @Override
    public boolean awaitsMembers() {
      return inner.awaitsMembers();
    }

    @Override
    public void stopAwaitingMembers() {
      inner.stopAwaitingMembers();
    }

    @Override
    public void reincarnate(long incarnation) {
      inner.reincarnate(incarnation);
    }

    @Override
    public void establish(Identity identity, long incarnation) {
      inner.establish(identity, incarnation);
    }

    @Override
    public void found(Membership initialMembers) {
      inner.found(initialMembers);
      onBootstrap.accept(initialMembers);
    }

    @Override
    public void recordVersion(ClusterVersion version) {
      inner.recordVersion(version);
    }

    @Override
    public long clusterIdentity() {
      return inner.clusterIdentity();
    }

    @Override
    public void setClusterIdentity(long identity) {
      inner.setClusterIdentity(identity);
    }

    @Override
    public Optional<Quarantine> quarantine() {
      return inner.quarantine();
    }

    @Override
    public Optional<byte[]> stateOrigin() {
      return inner.stateOrigin();
    }

    @Override
    public void setStateOrigin(byte[] bytes) {
      inner.setStateOrigin(bytes);
    }

    @Override
    public Optional<byte[]> commitRecord() {
      return inner.commitRecord();
    }

    @Override
    public void setCommitRecord(byte[] bytes) {
      inner.setCommitRecord(bytes);
    }

    @Override
    public Optional<byte[]> outcomeRecord() {
      return inner.outcomeRecord();
    }

    @Override
    public void setOutcomeRecord(byte[] bytes) {
      inner.setOutcomeRecord(bytes);
    }

    @Override
    public Optional<byte[]> memberSchemas() {
      return inner.memberSchemas();
    }

    @Override
    public void setMemberSchemas(byte[] bytes) {
      inner.setMemberSchemas(bytes);
    }

    @Override
    public Optional<byte[]> peerRecord() {
      return inner.peerRecord();
    }

    @Override
    public void setPeerRecord(byte[] bytes) {
      inner.setPeerRecord(bytes);
    }

    @Override
    public boolean isDrained() {
      return inner.isDrained();
    }

    @Override
    public void setDrained(boolean drained) {
      inner.setDrained(drained);
    }

    @Override
    public void setQuarantine(Optional<Quarantine> quarantine) {
      inner.setQuarantine(quarantine);
    }
  }

  /// How many entries came after the newest snapshot.
  public long sinceSnapshot() {
    return current.lastIndex() - snapshots.newest(current.lastIndex());
  }

  /// How many bytes of entries a log on disk still has that are so far before the newest snapshot.
  public long bytesBefore(LogStore found, long entries) {
    LogModel there = LogModel.of(found);
    long end = snapshots.newest(current.lastIndex()) - entries;
    long bytes = 0;
    for (long index = there.base().index() + 1; index <= end; index++) {
      bytes += there.entry(index).map(entry -> entry.payload().length).orElse(0);
    }
    return bytes;
  }

  /// Compares what was found after this log's node died.
  ///
  /// @param complete whether everything that was written must be there, synced or not
  /// @throws Violation if what was found is nothing that the node wrote
  public void compare(LogStore log, SnapshotStore found, boolean complete) {
    snapshots.compare(found);
    LogModel there = LogModel.of(log);
    if (!there.memberships().equals(log.recovered().memberships())) {
      throw new Violation(
          "the log has the configurations "
              + there.memberships()
              + ", recovery reports "
              + log.recovered().memberships());
    }
    LogModel expected = synced.copy();
    int needed = complete ? written : 0;
    if (needed == 0 && there.isLeftOf(expected, dispensable)) {
      return;
    }
    int applied = 0;
    for (Effect.Persist change : unsynced) {
      expected.apply(change);
      applied++;
      if (applied >= needed && there.isLeftOf(expected, dispensable)) {
        return;
      }
    }
    throw new Violation("wrote " + expected + ", found " + there);
  }

  @Override
  public void append(List<Effect.Persist> changes) {
    unsynced.addAll(changes);
    inner.append(changes);
    changes.forEach(current::apply);
    written = unsynced.size();
  }

  @Override
  public void force() {
    inner.force();
    unsynced.forEach(synced::apply);
    unsynced.clear();
    written = 0;
  }

  @Override
  public void compact(Position upTo) {
    dispensable = Math.max(dispensable, upTo.index());
    inner.compact(upTo);
  }

  /// The entry at an index, if it was written in this life or found at its beginning.
  Optional<Entry> entry(long index) {
    return current.entry(index);
  }
}
