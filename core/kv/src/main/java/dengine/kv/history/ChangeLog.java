package dengine.kv.history;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The storage for a [History]'s records and index, either in memory or in RocksDB.
///
/// The thread that applies entries writes it. Any thread may read, and sees at least everything
/// that was written before the store published its latest batch.
public interface ChangeLog extends ChangeReader {

  /// Space for the next record, which the caller fills and passes to [#append].
  LoggedChange reserve(int size);

  void append(LoggedChange change);

  /// Removes the records before a position. Some may remain until a later call.
  void dropBefore(Position position);

  /// Indexes the record that was appended last.
  void addToIndex(IndexEntry entry);

  void removeFromIndex(IndexEntry entry);

  /// Passes the entries of the index from one on, until the visitor returns false. Entries of
  /// revisions before that of `from` may be left out, and those of dropped records may be included.
  ///
  /// @param end the key at which to stop, exclusive and above that of `from`; null for none
  void scanIndex(IndexEntry from, @Nullable Bytes end, Predicate<IndexEntry> visitor);

  /// The last key of a range that has an entry in the index; null if none has. Entries of dropped
  /// records may count.
  @Nullable Bytes lastIndexedKey(KeyRange keys);
}
