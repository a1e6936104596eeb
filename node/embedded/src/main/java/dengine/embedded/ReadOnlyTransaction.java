package dengine.embedded;

import dengine.api.Bytes;
import dengine.api.CompactedException;
import dengine.api.Condition;
import dengine.api.Entry;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.grpc.call.ResultSize;
import dengine.kv.TransactionCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Runs a [read-only][Transaction#isReadOnly] transaction without a log entry. It reads the keys of
/// the conditions and operations one after the other, all at the same revision.
///
/// Only each single read is bounded, so it gives up on large transactions. They go through the log,
/// which limits a transaction as a whole.
final class ReadOnlyTransaction {

  private static final long MAX_BYTES = 256 << 10;
  private static final long MAX_KEYS = 10_000;

  private final long revision;
  private final Function<RangeQuery, RangeResult> store;
  private long bytes;
  private long keys;

  private ReadOnlyTransaction(long revision, Function<RangeQuery, RangeResult> store) {
    this.revision = revision;
    this.store = store;
  }

  /// Returns nothing if the transaction is too large, or if a write intervenes and the store cannot
  /// read the past revision.
  static Optional<TransactionResult> run(
      Transaction transaction, long revision, Function<RangeQuery, RangeResult> store) {
    if (revision == 0) {
      return Optional.empty(); // in a query, 0 means the latest revision
    }
    try {
      return Optional.of(new ReadOnlyTransaction(revision, store).run(transaction));
    } catch (CompactedException | InvalidRequestException | UnsupportedOperationException gaveUp) {
      return Optional.empty();
    }
  }

  private TransactionResult run(Transaction transaction) {
    boolean succeeded = transaction.conditions().stream().allMatch(this::holds);
    List<Optional<KeyValue>> found = new ArrayList<>();
    List<RangeResult> ranges = new ArrayList<>();
    for (Operation operation : succeeded ? transaction.operations() : transaction.alternatives()) {
      if (operation instanceof Operation.Get(Bytes key)) {
        List<Entry> entries = read(RangeQuery.of(KeyRange.only(key))).entries();
        found.add(entries.stream().findFirst().map(Entry::keyValue));
      } else if (operation instanceof Operation.Query(RangeQuery query)) {
        ranges.add(read(query));
      } // etcd wraps a branch whose past reads have failed in a transaction that does nothing
    }
    return new TransactionResult(succeeded, revision, found, ranges, List.of(), List.of());
  }

  private boolean holds(Condition condition) {
    Condition.OfRange range =
        condition instanceof Condition.OfRange given
            ? given
            : new Condition.OfRange(KeyRange.only(condition.key()), condition);
    RangeQuery query = RangeQuery.of(range.keys());
    RangeResult found = read(range.each() instanceof Condition.OfValue ? query : query.keysOnly());
    return TransactionCommand.holdsForAll(range.each(), found.entries());
  }

  private RangeResult read(RangeQuery query) {
    if (bytes > MAX_BYTES || keys > MAX_KEYS) {
      throw new InvalidRequestException("the transaction is too large to read step by step");
    }
    RangeResult found = store.apply(query.at(revision));
    keys += found.count();
    bytes += ResultSize.of(found);
    return new RangeResult(revision, found.entries(), found.count(), found.more());
  }
}
