package dengine.chaos.coordination;

import dengine.api.Bytes;
import dengine.api.Condition;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.WatchEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// What transactions and queries mean, in the simplest way and without the store's code. It knows
/// what [TransactionWorkload] asks, and no more. For one thread.
final class StoreModel {

  /// The keys after each revision.
  private final NavigableMap<Long, NavigableMap<Bytes, KeyValue>> states =
      new TreeMap<>(Map.of(0L, new TreeMap<>()));

  private final NavigableMap<Long, List<WatchEvent.Change>> changes = new TreeMap<>();

  /// Applies the transaction that follows all earlier ones.
  TransactionResult apply(Transaction transaction, long revision) {
    boolean succeeded = transaction.conditions().stream().allMatch(one -> holds(one, revision));
    NavigableMap<Bytes, KeyValue> state = new TreeMap<>(states.lastEntry().getValue());
    List<WatchEvent.Change> events = new ArrayList<>();
    states.put(revision, state);
    changes.put(revision, events);
    List<RangeResult> ranges = new ArrayList<>();
    List<Long> removed = new ArrayList<>();
    for (Operation operation : succeeded ? transaction.operations() : transaction.alternatives()) {
      if (operation instanceof Operation.Put(Bytes key, Bytes value, _)) {
        KeyValue old = state.getOrDefault(key, new KeyValue(key, value, revision, 0, 0));
        state.put(key, new KeyValue(key, value, old.createRevision(), revision, old.version() + 1));
        events.add(new WatchEvent.Put(revision, key, value, Optional.empty()));
      } else if (operation instanceof Operation.DeleteRange(KeyRange keys)) {
        List<KeyValue> gone = find(keys, revision);
        for (KeyValue each : gone) {
          state.remove(each.key());
          events.add(new WatchEvent.Delete(revision, each.key(), Optional.empty(), false));
        }
        removed.add((long) gone.size());
      } else {
        ranges.add(query(((Operation.Query) operation).query(), revision));
      }
    }
    return new TransactionResult(succeeded, revision, List.of(), ranges, removed, List.of());
  }

  /// Each condition is that no key of a range was written since some revision.
  private boolean holds(Condition condition, long revision) {
    Condition.OfRange range = (Condition.OfRange) condition;
    long since = ((Condition.OfCounter) range.each()).number();
    return find(range.keys(), revision).stream().allMatch(one -> one.modRevision() < since);
  }

  /// The answer to a query in the order of keys, with a limit.
  RangeResult query(RangeQuery query, long revision) {
    List<KeyValue> all = find(query.keys(), revision);
    List<KeyValue> ordered = query.descending() ? all.reversed() : all;
    List<Entry> entries =
        ordered.stream().limit(query.limit()).map(one -> new Entry(one, 0)).toList();
    return new RangeResult(revision, entries, all.size(), entries.size() < all.size());
  }

  private List<KeyValue> find(KeyRange keys, long revision) {
    return List.copyOf(
        states
            .floorEntry(revision)
            .getValue()
            .subMap(keys.from(), keys.to().orElseThrow())
            .values());
  }

  /// What a watch of these keys delivers after one revision, and up to another.
  List<WatchEvent.Change> changes(KeyRange keys, long after, long upTo) {
    return changes.subMap(after, false, upTo, true).values().stream()
        .flatMap(List::stream)
        .filter(change -> keys.contains(change.key()))
        .toList();
  }
}
