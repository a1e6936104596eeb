package dengine.chaos.coordination;

import dengine.api.Bytes;
import dengine.api.Condition;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.WatchEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A reference model of transactions and queries that shares no code with the store. It supports
/// only what [RandomTransactions] generates, so nothing expires. Not thread-safe.
final class StoreModel {

  /// The keys after each revision.
  private final NavigableMap<Long, NavigableMap<Bytes, Entry>> states =
      new TreeMap<>(Map.of(0L, new TreeMap<>()));

  private final NavigableMap<Long, List<WatchEvent.Change>> changes = new TreeMap<>();
  private final long lease;

  /// @param lease the only one that keys have
  StoreModel(long lease) {
    this.lease = lease;
  }

  /// Applies the transaction that follows all earlier ones.
  TransactionResult apply(Transaction transaction, long revision) {
    states.put(revision, new TreeMap<>(states.lastEntry().getValue()));
    changes.put(revision, new ArrayList<>());
    return run(transaction, revision);
  }

  private TransactionResult run(Transaction transaction, long revision) {
    // Those of a nested transaction too are about the state before the outermost one.
    boolean succeeded = transaction.conditions().stream().allMatch(one -> holds(one, revision - 1));
    List<Optional<KeyValue>> found = new ArrayList<>();
    List<RangeResult> ranges = new ArrayList<>();
    List<Long> removed = new ArrayList<>();
    List<TransactionResult> nested = new ArrayList<>();
    for (Operation operation : succeeded ? transaction.operations() : transaction.alternatives()) {
      Optional<Entry> now = Optional.ofNullable(at(revision).get(operation.key()));
      switch (operation) {
        case Operation.Put put -> put(put.key(), put.value(), put.ttl(), revision);
        case Operation.Touch touch ->
            now.ifPresent(old -> put(old.key(), old.value(), touch.ttl(), revision));
        case Operation.Delete _ -> now.ifPresent(old -> delete(old.key(), revision));
        case Operation.DeleteRange(KeyRange keys) -> {
          List<Entry> gone = find(keys, revision);
          gone.forEach(each -> delete(each.key(), revision));
          removed.add((long) gone.size());
        }
        case Operation.Get _ -> found.add(now.map(Entry::keyValue));
        case Operation.Query(RangeQuery query) -> ranges.add(query(query, revision));
        case Operation.Nested(Transaction inner) -> nested.add(run(inner, revision));
      }
    }
    return new TransactionResult(succeeded, revision, found, ranges, removed, nested);
  }

  private void put(Bytes key, Bytes value, Optional<Duration> ttl, long revision) {
    Entry old = at(revision).get(key);
    long created = old == null ? revision : old.keyValue().createRevision();
    long version = old == null ? 1 : old.keyValue().version() + 1;
    KeyValue record = new KeyValue(key, value, created, revision, version);
    boolean leased = ttl.equals(Optional.of(TimeToLive.of(lease)));
    at(revision).put(key, new Entry(record, leased ? lease : 0));
    changes.lastEntry().getValue().add(new WatchEvent.Put(revision, key, value, Optional.empty()));
  }

  private void delete(Bytes key, long revision) {
    at(revision).remove(key);
    changes
        .lastEntry()
        .getValue()
        .add(new WatchEvent.Delete(revision, key, Optional.empty(), false));
  }

  private boolean holds(Condition condition, long revision) {
    if (!(condition instanceof Condition.OfRange(KeyRange keys, Condition each))) {
      return holdsOf(at(revision).get(condition.key()), condition);
    }
    List<Entry> all = find(keys, revision);
    return all.isEmpty() ? holdsOf(null, each) : all.stream().allMatch(one -> holdsOf(one, each));
  }

  private static boolean holdsOf(@Nullable Entry entry, Condition condition) {
    if (condition instanceof Condition.OfValue(_, Condition.Comparison comparison, Bytes value)) {
      return entry != null
          && is(
              comparison, Arrays.compareUnsigned(entry.value().unsafeArray(), value.unsafeArray()));
    }
    Condition.OfCounter of = (Condition.OfCounter) condition;
    long number = entry == null ? 0 : counter(entry, of.counter());
    return is(of.comparison(), Long.compare(number, of.number()));
  }

  /// A number that the store keeps of a key.
  static long counter(Entry entry, Condition.Counter counter) {
    return switch (counter) {
      case VERSION -> entry.keyValue().version();
      case CREATE_REVISION -> entry.keyValue().createRevision();
      case MOD_REVISION -> entry.keyValue().modRevision();
      case LEASE -> entry.lease();
    };
  }

  /// Not by [Condition.Comparison#accepts], which the store uses.
  private static boolean is(Condition.Comparison comparison, int order) {
    return switch (comparison) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
    };
  }

  /// The result of a query in the order of keys, with a limit.
  ///
  /// @param revision the current revision
  RangeResult query(RangeQuery query, long revision) {
    List<Entry> all = find(query.keys(), query.revision() == 0 ? revision : query.revision());
    List<Entry> ordered = query.descending() ? all.reversed() : all;
    List<Entry> entries = ordered.stream().limit(query.limit()).toList();
    return new RangeResult(revision, entries, all.size(), entries.size() < all.size());
  }

  private List<Entry> find(KeyRange keys, long revision) {
    return List.copyOf(at(revision).subMap(keys.from(), keys.to().orElseThrow()).values());
  }

  private NavigableMap<Bytes, Entry> at(long revision) {
    return states.floorEntry(revision).getValue();
  }

  /// What a watch of these keys delivers after one revision, and up to another.
  List<WatchEvent.Change> changes(KeyRange keys, long after, long upTo) {
    return changes.subMap(after, false, upTo, true).values().stream()
        .flatMap(List::stream)
        .filter(change -> keys.contains(change.key()))
        .toList();
  }
}
