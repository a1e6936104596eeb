package dengine.kv;

import dengine.api.Bytes;
import dengine.api.Entry;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.kv.encoding.StoredRecord;
import dengine.kv.history.History;
import dengine.kv.history.IndexEntry;
import dengine.kv.history.Position;
import dengine.kv.history.VersionLookup;
import java.util.Arrays;
import java.util.function.Supplier;
import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/// Reconstructs a range at a past revision from its current records. The work depends on the keys
/// that the range has or had, and not on changes elsewhere.
///
/// @hidden
@ApiStatus.Internal
@SuppressWarnings({"exports", "InvalidBlockTag"})
public final class PastVersions implements RecordVisitor {

  /// Reads a range of a store at its pinned revision.
  ///
  /// @hidden
  @FunctionalInterface
  public interface CurrentRecords {

    /// Passes the records in ascending order.
    ///
    /// @param time at which expired keys are left out
    void visit(long time, RecordVisitor visitor);
  }

  private final History history;
  private final VersionLookup lookup;
  private final long revision;
  private final @Nullable Bytes end;
  private final RecordVisitor visitor;

  /// The next key with an indexed change after the revision; null if none is left.
  private @Nullable IndexEntry indexed;

  private boolean stopped;

  /// @param revision the revision to read at
  /// @param present the revision of the records that are passed, which must be pinned already
  /// @param visitor receives the records of the past revision
  public PastVersions(
      VersionHistory history, KeyRange keys, long revision, long present, RecordVisitor visitor) {
    this.history = history.current();
    this.lookup = new VersionLookup(this.history, revision);
    this.revision = revision;
    this.end = keys.to().orElse(null);
    this.visitor = visitor;
    this.indexed = present == revision ? null : lookup.nextIndexed(keys.from(), end);
  }

  /// Runs a query at the current revision or a past one.
  ///
  /// @param revision of the current records
  /// @param time their cluster time
  public static RangeResult collect(
      RangeCollector collector,
      VersionHistory history,
      long revision,
      long time,
      CurrentRecords records) {
    RangeQuery query = collector.query();
    long at = query.revision();
    if (at > revision) {
      throw new InvalidRequestException("revision", at, "0 to " + revision);
    }
    if (at == 0 || at == revision) {
      records.visit(time, collector);
    } else {
      PastVersions past = new PastVersions(history, query.keys(), at, revision, collector);
      records.visit(past.lookup.time(), past);
      past.finish();
    }
    return collector.result(revision);
  }

  @Override
  public boolean visit(long create, long mod, Supplier<Entry> entry) {
    if (indexed == null && (mod <= revision || create > revision || visitor.onlyCounts())) {
      stopped = create <= revision && !visitor.visit(create, mod, entry);
      return !stopped;
    }
    Entry current = entry.get();
    Bytes key = current.key();
    passDeletedBefore(key);
    if (stopped) {
      return false;
    }
    IndexEntry own = indexed != null && indexed.key().equals(key) ? takeIndexed(indexed) : null;
    if (mod <= revision || (create <= revision && visitor.onlyCounts())) {
      stopped = !visitor.visit(create, mod, () -> current);
    } else if (own != null || create <= revision) {
      pass(key, own != null ? own.position() : Position.startOf(mod));
    }
    return !stopped;
  }

  @Override
  public boolean onlyCounts() {
    return visitor.onlyCounts();
  }

  /// Passes the keys that the store no longer has, up to a key or to the end of the range.
  private void passDeletedBefore(@Nullable Bytes key) {
    while (!stopped && indexed != null && (key == null || indexed.key().compareTo(key) < 0)) {
      IndexEntry deleted = takeIndexed(indexed);
      pass(deleted.key(), deleted.position());
    }
  }

  private IndexEntry takeIndexed(IndexEntry next) {
    Bytes following = Bytes.wrap(Arrays.copyOf(next.key().unsafeArray(), next.key().length() + 1));
    indexed = lookup.nextIndexed(following, end);
    return next;
  }

  private void pass(Bytes key, Position laterChange) {
    StoredRecord old = lookup.version(key, laterChange);
    stopped = old != null && !visitor.visit(old.create, old.mod, () -> old.entry(key));
  }

  /// Passes the remaining keys, which sort after the last current record, to the visitor.
  ///
  /// @throws dengine.api.CompactedException if the history was compacted meanwhile
  public void finish() {
    passDeletedBefore(null);
    history.require(revision);
  }
}
