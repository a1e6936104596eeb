package dengine.kv;

import dengine.api.Bytes;
import dengine.api.Entry;
import dengine.api.KeyRange;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.Supplier;

/// Turns the present records of a range into those of a past revision: what has changed since comes
/// from the history.
public final class PastVersions implements RecordVisitor {

  private final VersionHistory history;
  private final long revision;
  private final RecordVisitor visitor;
  private final NavigableMap<Bytes, Optional<Entry>> changed;

  /// @param revision to read at
  /// @param present revision of the records that are passed, which must be pinned already
  /// @param visitor gets the records of that revision
  public PastVersions(
      VersionHistory history, KeyRange keys, long revision, long present, RecordVisitor visitor) {
    this.history = history;
    this.revision = revision;
    this.visitor = visitor;
    this.changed = history.find(keys, revision, present);
  }

  @Override
  public boolean visit(long create, long mod, Supplier<Entry> entry) {
    if (changed.isEmpty()) {
      return visitor.visit(create, mod, entry);
    }
    if (visitor.onlyCounts()) {
      // No copy is needed: a record that is newer is among the changed ones, which follow.
      return mod > revision || visitor.visit(create, mod, entry);
    }
    Entry present = entry.get();
    while (!changed.isEmpty() && changed.firstKey().compareTo(present.key()) <= 0) {
      Map.Entry<Bytes, Optional<Entry>> next = changed.pollFirstEntry();
      if (!pass(next.getValue())) {
        return false;
      }
      if (next.getKey().equals(present.key())) {
        return true;
      }
    }
    return visitor.visit(create, mod, () -> present);
  }

  private boolean pass(Optional<Entry> past) {
    return past.isEmpty()
        || visitor.visit(
            past.get().keyValue().createRevision(), past.get().keyValue().modRevision(), past::get);
  }

  /// Passes the keys behind the last present one.
  ///
  /// @throws dengine.api.CompactedException if the history was shortened meanwhile
  public void finish() {
    while (!changed.isEmpty() && pass(changed.pollFirstEntry().getValue())) {}
    history.require(revision);
  }
}
