package dengine.api;

import java.util.List;
import java.util.Optional;

/// The result of a [Transaction].
///
/// @param succeeded whether all conditions were true, and the operations ran; otherwise the
///     alternatives did
/// @param revision the revision of the transaction and of all its writes; for a
///     [read-only][Transaction#isReadOnly] transaction, the revision that it read
/// @param found one for each [Operation.Get] that ran, in order; empty where the key does not exist
/// @param ranges one for each [Operation.Query] that ran
/// @param removed number of keys that each [Operation.DeleteRange] removed
/// @param nested one for each [Operation.Nested] that ran
public record TransactionResult(
    boolean succeeded,
    long revision,
    List<Optional<KeyValue>> found,
    List<RangeResult> ranges,
    List<Long> removed,
    List<TransactionResult> nested) {
  /// Makes unmodifiable copies of the lists.
  public TransactionResult {
    found = List.copyOf(found);
    ranges = List.copyOf(ranges);
    removed = List.copyOf(removed);
    nested = List.copyOf(nested);
  }

  /// The result of a transaction that reads and writes single keys.
  public TransactionResult(boolean succeeded, long revision, List<Optional<KeyValue>> found) {
    this(succeeded, revision, found, List.of(), List.of(), List.of());
  }
}
