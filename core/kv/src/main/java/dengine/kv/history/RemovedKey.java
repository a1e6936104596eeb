package dengine.kv.history;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Finds when a deleted or expired key last existed. The history's index lists every removal, so
/// this takes at most 64 seeks, however long the history is. It checks no permissions.
public record RemovedKey(History history, Bytes key) {

  /// Returns an earlier revision at which to look for the key, or 0 if the history has none. The
  /// key may have expired before that revision too; if so, call this again.
  ///
  /// @param absentAt a revision at which the key did not exist
  public long revisionBefore(long absentAt) {
    // An expired key is invisible before its removal is recorded.
    Position later = firstIndexed(absentAt + 1);
    LoggedChange change = later == null ? null : history.log().first(later);
    if (change != null && change.position().equals(later)) {
      long written = Math.max(change.replaced().mod, history.floor());
      if (written < absentAt) {
        return written;
      }
    }
    // The index can only be read forward, so its last entry up to `absentAt` takes a binary search.
    long found = 0;
    long low = history.floor();
    long high = absentAt;
    while (low < high) {
      long middle = (low + high) >>> 1;
      Position next = firstIndexed(middle + 1);
      if (next == null || next.revision() > high) {
        high = middle;
      } else {
        low = next.revision();
        found = low - 1;
      }
    }
    return found;
  }

  private @Nullable Position firstIndexed(long from) {
    List<Position> found = new ArrayList<>(1);
    Bytes end = KeyRange.only(key).to().orElseThrow();
    history
        .log()
        .scanIndex(
            new IndexEntry(key, Position.startOf(from)),
            end,
            entry -> !found.add(entry.position()));
    return found.isEmpty() ? null : found.getFirst();
  }
}
