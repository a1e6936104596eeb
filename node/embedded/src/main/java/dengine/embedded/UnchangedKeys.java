package dengine.embedded;

import dengine.api.Bytes;
import dengine.api.ClusterUnavailableException;
import dengine.api.CompactedException;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.kv.KeyValueStore;
import dengine.kv.access.RestoreMark;
import dengine.kv.history.History;
import org.jspecify.annotations.Nullable;

/// Lets the watch of a single key skip revisions that the history no longer has, if the key's
/// record proves that it did not change in them.
///
/// A missing key proves nothing, because deleted keys leave no trace. Neither does a revision from
/// before a restore: its client may have seen writes that were lost. After a client's compaction,
/// the watch fails as in etcd.
final class UnchangedKeys {

  private UnchangedKeys() {}

  /// Returns the revision at which a watch can continue, or `from` if it can skip nothing.
  ///
  /// @throws ClusterUnavailableException if that is unknown until the current batch or snapshot has
  ///     been applied
  static long skip(KeyValueStore store, Bytes key, long from) {
    if (from < store.history().compacted() || from <= RestoreMark.revision(store)) {
      return from;
    }
    long revision = store.revision();
    long floor = store.history().floor();
    if (floor == History.OFF) {
      return isOlder(store.entry(key), from) ? Math.max(from, revision + 1) : from;
    }
    if (floor > revision) {
      throw historyIsChanging();
    }
    try {
      // Changes after the floor do not matter, because the history has them.
      RangeResult found = store.query(RangeQuery.of(KeyRange.only(key)).keysOnly().at(floor));
      return found.entries().stream().anyMatch(entry -> isOlder(entry, from)) ? floor + 1 : from;
    } catch (CompactedException | UnsupportedOperationException unknown) {
      if (store.history().floor() != floor) {
        throw historyIsChanging();
      }
      return from; // a custom store may be unable to read past revisions
    }
  }

  private static boolean isOlder(@Nullable Entry entry, long revision) {
    return entry != null && entry.keyValue().modRevision() < revision;
  }

  private static ClusterUnavailableException historyIsChanging() {
    return new ClusterUnavailableException("the history is being compacted or replaced; retry");
  }
}
