package dengine.engine.recovery;

import dengine.engine.application.ApplicationCode;
import dengine.engine.replica.EntryBatch;
import dengine.engine.replica.SupportedVersions;
import dengine.engine.spi.LogStore;
import dengine.engine.spi.StateMachine;
import dengine.raft.ClusterVersion;
import dengine.raft.Entry;
import dengine.raft.RecoveredLog;
import java.util.List;

/// Applies the log after the newest snapshot before the node starts, as far as the application's
/// code asks for it. Used once.
final class LogReplay implements ApplicationCode.Replay {
  private static final int READ_BYTES = 1 << 20;

  private final StateMachine machine;
  private final LogStore store;
  private final RecoveredLog log;
  private final SupportedVersions versions;
  private ClusterVersion version;
  private int machineVersion;
  private long applied;
  private long bytes;

  /// @param applied the index of the snapshot that the machine has restored, or 0
  /// @param version of that snapshot
  LogReplay(NodeParts parts, RecoveredLog log, long applied, ClusterVersion version) {
    this.machine = parts.stateMachine();
    this.store = parts.storage().log();
    this.log = log;
    this.versions = new SupportedVersions(machine);
    this.applied = applied;
    this.version = version;
  }

  long applied() {
    return applied;
  }

  /// The size of the entries that were applied.
  long bytes() {
    return bytes;
  }

  @Override
  public long lastIndex() {
    return log.lastIndex();
  }

  @Override
  public boolean holds(long index, long term, long time) {
    if (index <= log.base().index() || index > log.lastIndex()) {
      return false;
    }
    Entry entry = store.read(index, index, Long.MAX_VALUE).getFirst();
    return entry.term() == term && entry.time() == time;
  }

  @Override
  public void upTo(long index) {
    while (applied < index) {
      List<Entry> entries = store.read(applied + 1, index, READ_BYTES);
      int from = 0;
      for (int i = 0; i < entries.size(); i++) {
        if (entries.get(i).kind() == Entry.Kind.MEMBERSHIP || i == entries.size() - 1) {
          apply(entries.subList(from, i + 1));
          from = i + 1;
        }
      }
    }
  }

  /// Only the last entry can be a configuration, which may change the version for the next batch.
  private void apply(List<Entry> entries) {
    if (entries.stream().anyMatch(entry -> entry.kind() == Entry.Kind.COMMAND)) {
      versions.requireNotRetired(version);
    }
    if (machineVersion != version.stateMachine()) {
      machineVersion = version.stateMachine();
      machine.setVersion(machineVersion);
    }
    machine.apply(new EntryBatch(entries));
    applied = entries.getLast().index();
    bytes += entries.stream().mapToLong(Entry::size).sum();
    version = version.max(SupportedVersions.versionIn(entries));
  }
}
