package dengine.engine.replica;

import dengine.engine.spi.StateMachine;
import dengine.raft.ClusterVersion;
import dengine.raft.Entry;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.Consumer;

/// Drives a state machine offline, as a node would. Not thread-safe.
public final class LogReplay {
  private final StateMachine machine;
  private final SupportedVersions supported;
  private ClusterVersion version = ClusterVersion.OLDEST;
  private Position position = Position.ORIGIN;
  private long time;

  /// Starts with an empty machine.
  ///
  /// @param first the cluster version before the first entry
  public LogReplay(StateMachine machine, ClusterVersion first) {
    this.machine = machine;
    this.supported = new SupportedVersions(machine);
    reach(first);
  }

  /// Restores a snapshot, before any entry is applied.
  public void restore(SnapshotPoint point, InputStream state) throws IOException {
    position = point.position();
    time = point.time();
    supported.requireNotRetired(version);
    machine.restore(state, position.index(), position.term(), time);
  }

  /// Applies entries. A batch ends with a configuration, whose version applies to those after it.
  public void apply(List<Entry> entries, Consumer<EntryBatch> applied) {
    for (int from = 0; from < entries.size(); ) {
      int last = from;
      while (last + 1 < entries.size() && entries.get(last).kind() != Entry.Kind.MEMBERSHIP) {
        last++;
      }
      EntryBatch batch = new EntryBatch(entries.subList(from, last + 1));
      if (batch.entries().stream().anyMatch(entry -> entry.kind() == Entry.Kind.COMMAND)) {
        supported.requireNotRetired(version);
      }
      machine.apply(batch);
      position = batch.entries().getLast().position();
      time = batch.entries().getLast().time();
      reach(SupportedVersions.versionIn(batch.entries()));
      applied.accept(batch);
      from += batch.size();
    }
  }

  private void reach(ClusterVersion next) {
    version = version.max(next);
    supported.requireKnown(version);
    machine.setVersion(version.stateMachine());
  }

  /// Where the machine is, with these members at the cluster version of that index.
  public SnapshotPoint point(Membership members, long membershipIndex) {
    return new SnapshotPoint(position, time, members.withVersion(version), membershipIndex);
  }
}
