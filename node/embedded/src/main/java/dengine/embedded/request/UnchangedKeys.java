package dengine.embedded.request;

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
import dengine.kv.history.Skip;
import java.util.Optional;

/// Lets the watch of a single key skip revisions that the history no longer has, if the key's
/// record proves that it did not change in them, or only in the first. A client that writes a key
/// and then watches it resumes at the revision of that write.
///
/// A missing key proves nothing, because deleted keys leave no trace. Neither does a revision from
/// before a restore: its client may have seen writes that were lost. After a client's compaction,
/// the watch fails as in etcd.
public final class UnchangedKeys {

  /// Each compaction during the lookup makes it start again.
  private static final int MAX_ATTEMPTS = 8;

  private UnchangedKeys() {}

  /// Returns how a watch can continue from a revision; empty if it can skip nothing.
  ///
  /// @throws ClusterUnavailableException if that is unknown until the current batch or snapshot has
  ///     been applied
  public static Optional<Skip> skip(KeyValueStore store, Bytes key, long from) {
    if (from < store.history().compacted() || from <= RestoreMark.revision(store)) {
      return Optional.empty();
    }
    for (int attempt = 1; ; attempt++) {
      try {
        return skipToFloor(store, key, from);
      } catch (ClusterUnavailableException changing) {
        if (attempt == MAX_ATTEMPTS) {
          throw changing;
        }
      }
    }
  }

  private static Optional<Skip> skipToFloor(KeyValueStore store, Bytes key, long from) {
    long floor = store.history().floor();
    long revision = store.revision();
    if (floor == History.OFF) {
      return Optional.ofNullable(store.entry(key)).flatMap(entry -> skip(entry, from, revision));
    }
    if (floor > revision) {
      throw historyIsChanging();
    }
    try {
      // Changes after the floor do not matter, because the history has them.
      RangeResult found = store.query(RangeQuery.of(KeyRange.only(key)).at(floor));
      return found.entries().stream().findAny().flatMap(entry -> skip(entry, from, floor));
    } catch (CompactedException | UnsupportedOperationException unknown) {
      if (store.history().floor() != floor) {
        throw historyIsChanging();
      }
      return Optional.empty(); // a custom store may be unable to read past revisions
    }
  }

  /// @param entry the key's record at the revision `upTo`
  private static Optional<Skip> skip(Entry entry, long from, long upTo) {
    long written = entry.keyValue().modRevision();
    return written <= from && from <= upTo
        ? Optional.of(new Skip(written == from ? entry : null, upTo + 1))
        : Optional.empty();
  }

  private static ClusterUnavailableException historyIsChanging() {
    return new ClusterUnavailableException("the history is being compacted or replaced; retry");
  }
}
