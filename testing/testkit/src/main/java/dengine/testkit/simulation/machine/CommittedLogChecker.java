package dengine.testkit.simulation.machine;

import dengine.engine.spi.SnapshotStore;
import dengine.raft.Entry;
import dengine.raft.Position;
import dengine.testkit.simulation.disk.ExpectedLog;
import dengine.testkit.simulation.disk.LogModel;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Checks that all nodes and snapshots agree with the entry that was first applied at each index,
/// regardless of later changes to the logs.
public final class CommittedLogChecker {

  private final InvariantChecker checker;
  private final MembershipChecker memberships;
  private final List<Entry> entries = new ArrayList<>();

  /// The index before the first entry: that of the backup in a restored cluster, otherwise 0.
  private long base;

  CommittedLogChecker(InvariantChecker checker, MembershipChecker memberships) {
    this.checker = checker;
    this.memberships = memberships;
  }

  /// The cluster was restored from a backup, and its log starts after this index.
  public void startAfter(long index) {
    base = index;
  }

  public long lastIndex() {
    return base + entries.size();
  }

  /// The commands that were committed, in log order.
  public List<byte[]> commands() {
    return entries.stream()
        .filter(entry -> entry.kind() == Entry.Kind.COMMAND)
        .map(Entry::payload)
        .toList();
  }

  /// The cluster time of a committed entry, in milliseconds.
  public long timeAt(long index) {
    return entry(index).time();
  }

  Position last() {
    return entries.isEmpty() ? Position.ORIGIN : entries.getLast().position();
  }

  /// A committed entry.
  public Entry entry(long index) {
    return entries.get((int) (index - base) - 1);
  }

  /// A node has the state of `upTo`, and had that of `from` before.
  void applied(SimulatedMachine node, long from, long upTo) {
    ExpectedLog log = node.disk().log().orElseThrow();
    LogModel image = log.image();
    // A snapshot replaces a log whose entries may differ until the log is rewritten.
    long installed = log.snapshots().newest(upTo);
    checker.check(
        installed <= lastIndex(), node, "it has a snapshot of entries that no node applied");
    for (long index = Math.max(base, Math.max(from, installed)) + 1; index <= upTo; index++) {
      Optional<Entry> own = image.entry(index);
      if (index <= lastIndex()) {
        Entry known = entry(index);
        checker.check(
            own.isEmpty() || own.get().equals(known),
            node,
            "at index " + index + " it applied " + own + ", but another node applied " + known);
      } else {
        checker.check(
            own.isPresent(), node, "it has the state of " + upTo + ", which no node applied");
        entries.add(own.orElseThrow());
        memberships.committed(node, own.orElseThrow());
      }
    }
  }

  /// A node has a snapshot, its own or a copy of another one's.
  void hasSnapshot(SimulatedMachine node, SnapshotStore.Snapshot snapshot) {
    Position at = snapshot.point().position();
    checker.check(
        at.index() <= lastIndex(), node, "it has a snapshot of " + at + ", which no node applied");
    if (at.index() <= base) {
      return;
    }
    Entry there = entry(at.index());
    checker.check(
        there.position().equals(at) && there.time() == snapshot.point().time(),
        node,
        "it has a snapshot of " + snapshot.point() + " where others applied " + there);
    memberships.snapshotHas(node, snapshot.point());
  }
}
