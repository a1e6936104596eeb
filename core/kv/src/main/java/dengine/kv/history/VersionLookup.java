package dengine.kv.history;

import dengine.api.Bytes;
import dengine.kv.encoding.StoredDeadline;
import dengine.kv.encoding.StoredRecord;
import org.jspecify.annotations.Nullable;

/// Finds the versions that keys had at one past revision.
///
/// Each version names the revision that wrote it, and the change at that revision has the version
/// before it. A lookup follows this chain from the key's first indexed change after the revision,
/// or from the current record if there is none. The index keeps the walk short, and also lists the
/// keys that were deleted since.
///
/// Not thread-safe. The caller must call [History#require] after its last lookup.
public final class VersionLookup {

  private final History history;
  private final long revision;
  private final long time;

  /// @throws dengine.api.CompactedException if the history does not have the revision
  public VersionLookup(History history, long revision) {
    history.require(revision);
    this.history = history;
    this.revision = revision;
    this.time = history.expiredUntil(revision);
  }

  /// See [History#expiredUntil].
  public long time() {
    return time;
  }

  /// The version of a key at the revision; null if it did not exist or had expired.
  ///
  /// @param later a change of the key after the revision, with no delete of the key in between.
  ///     Other changes of its own revision may precede it
  public @Nullable StoredRecord version(Bytes key, Position later) {
    StoredRecord version = replacedAt(key, later);
    while (version.exists && version.create <= revision && version.mod > revision) {
      version = replacedAt(key, Position.startOf(version.mod));
    }
    boolean existed = version.exists && version.create <= revision;
    return existed && !StoredDeadline.hasExpired(version.deadline, time) ? version : null;
  }

  private StoredRecord replacedAt(Bytes key, Position from) {
    LoggedChange change =
        history.log().first(from, one -> one.hasKey(key) || one.revision() > from.revision());
    StoredRecord version = change == null ? null : change.replaced();
    if (change == null
        || version == null
        || change.revision() != from.revision()
        || version.mod >= from.revision()) {
      history.require(revision);
      throw new IllegalStateException("the history lacks a change at revision " + from.revision());
    }
    return version;
  }
}
