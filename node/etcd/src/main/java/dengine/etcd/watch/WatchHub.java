package dengine.etcd.watch;

import dengine.api.CompactedException;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.kv.KeyValueStore;
import dengine.kv.VersionHistory;
import dengine.kv.access.RestoreMark;
import dengine.kv.watch.Watches;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/// Connects etcd watches to the node's dispatcher. It tracks where they may start, and which have
/// ended as compacted. All methods run on the dispatcher's thread.
final class WatchHub {

  /// The maximum number of compacted watches that are remembered; some clients never cancel them.
  private static final int MAX_COMPACTED = 10_000;

  final Watches.Dispatch dispatch;

  private final KeyValueStore store;
  private final SequencedSet<WatchKey> compacted = new LinkedHashSet<>();

  /// Names a watch without keeping its stream in memory.
  record WatchKey(long stream, long id) {}

  WatchHub(KeyValueStore store, Watches.Dispatch dispatch) {
    this.store = store;
    this.dispatch = dispatch;
  }

  /// The revision at which a new watch starts.
  ///
  /// @param requested 0 for the next revision
  /// @throws CompactedException if the history does not reach back that far
  long start(KeyRange keys, long requested) {
    long next = dispatch.revision() + 1;
    if (requested == 0 || (requested < next && isUnchangedBeyondTheHistory(keys, requested))) {
      return next;
    }
    if (requested < next) {
      store.history().requireChanges(requested);
    }
    return requested;
  }

  /// Whether the record of a single key proves that a watch from before the history has missed
  /// nothing. A range or a missing key proves nothing, because deleted keys leave no trace. After a
  /// client's compaction, the watch fails as in etcd. A revision from before a restore proves
  /// nothing either: its client may have seen writes that were lost.
  private boolean isUnchangedBeyondTheHistory(KeyRange keys, long from) {
    VersionHistory history = store.history();
    if (!keys.isOneKey()
        || from >= history.oldestChanges()
        || from < history.compacted()
        || from <= RestoreMark.revision(store)) {
      return false;
    }
    Entry current = store.entry(keys.from());
    return current != null && current.keyValue().modRevision() < from;
  }

  /// Notes a watch that has ended as compacted.
  void rememberCompacted(WatchKey watch) {
    compacted.add(watch);
    if (compacted.size() > MAX_COMPACTED) {
      compacted.removeFirst();
    }
  }

  /// Forgets a watch that has ended as compacted, and returns whether it was one.
  boolean forgetCompacted(WatchKey watch) {
    return compacted.remove(watch);
  }
}
