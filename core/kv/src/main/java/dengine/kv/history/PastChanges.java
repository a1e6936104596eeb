package dengine.kv.history;

import dengine.api.Bytes;
import dengine.api.CompactedException;
import dengine.api.Entry;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Gives watches access to the history of a store.
///
/// @param history the store's current history
/// @param records reads a key at a past revision
public record PastChanges(Supplier<History> history, Records records) {

  /// For a store without a history.
  public static PastChanges none() {
    History off = new History(new MemoryChangeLog());
    return new PastChanges(
        () -> off,
        (unused, revision) -> {
          off.require(revision);
          return null;
        });
  }

  /// Reads a key at a past revision.
  @FunctionalInterface
  public interface Records {

    /// Returns the record, or null if the key did not exist.
    ///
    /// @throws dengine.api.CompactedException if the history does not have the revision
    @Nullable Entry find(Bytes key, long revision);
  }

  /// Whether the history has all changes from a revision on.
  public boolean has(long from) {
    return from >= history.get().oldestChanges();
  }

  /// The change at a position.
  ///
  /// @throws CompactedException if it is gone
  public LoggedChange get(Position position) {
    History now = history.get();
    LoggedChange found = now.log().first(position);
    if (found == null || !found.position().equals(position)) {
      now.requireChanges(position.revision());
      throw new CompactedException(position.revision(), position.revision() + 1);
    }
    return found;
  }
}
