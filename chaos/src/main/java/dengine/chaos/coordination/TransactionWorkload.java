package dengine.chaos.coordination;

import dengine.api.Bytes;
import dengine.api.Condition;
import dengine.api.DEngineException;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.RejectedException;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.chaos.cluster.TestClient;
import dengine.chaos.coordination.Findings.Subject;
import dengine.chaos.workload.Anomaly;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/// Random transactions, queries and watches of ranges over a few keys, judged by a [StoreModel].
///
/// Each transaction also writes a receipt, a key of its own. So in the end the store says which
/// took place, when and how often, those without an answer too, and no order has to be searched.
/// For any number of threads.
final class TransactionWorkload {

  static final String ITEMS = "/items/";

  private static final String RECEIPTS = "/receipts/";
  private static final int KEYS = 8;
  private static final KeyRange WATCHED = KeyRange.of(key(1), key(KEYS - 1));

  /// All are kept in memory, and their receipts are read in one answer.
  private static final int MOST_TRANSACTIONS = 100_000;

  /// @param floor the newest revision that anybody knew when it began
  /// @param outcome its result, or its exception
  private record Attempt(Transaction transaction, long floor, Object outcome) {}

  private record Read(RangeQuery query, RangeResult result) {}

  /// What a watch delivered after one revision, and up to another.
  private record Stretch(long after, long upTo, List<WatchEvent.Change> changes) {}

  private final TestClient.Delegating cluster;
  private final Findings findings;
  private final Anomaly anomaly;
  private final AtomicInteger numbers = new AtomicInteger();
  private final AtomicLong newest = new AtomicLong();
  private final Map<Bytes, Attempt> attempts = new ConcurrentHashMap<>();
  private final Queue<Read> reads = new ConcurrentLinkedQueue<>();
  private final Queue<Stretch> stretches = new ConcurrentLinkedQueue<>();

  TransactionWorkload(TestClient.Delegating cluster, Findings findings, Anomaly anomaly) {
    this.cluster = cluster;
    this.findings = findings;
    this.anomaly = anomaly;
  }

  private static String key(int number) {
    return ITEMS + number;
  }

  private static RangeQuery anyQuery(SplittableRandom random) {
    int from = random.nextInt(KEYS);
    KeyRange keys = KeyRange.of(key(from), key(random.nextInt(from, KEYS) + 1));
    RangeQuery query = RangeQuery.of(keys).limit(1 + random.nextInt(KEYS));
    return random.nextBoolean() ? query : query.reversed();
  }

  private static List<Operation> anyOperations(SplittableRandom random, String value) {
    int first = random.nextInt(KEYS - 2);
    Operation put = Operation.put(key(first), value);
    return switch (random.nextInt(8)) {
      case 0 -> List.of(put, Operation.delete(KeyRange.of(key(first + 1), key(first + 3))));
      case 1 -> List.of(put, Operation.query(anyQuery(random)));
      default -> List.of(put, Operation.put(key(first + 2), value));
    };
  }

  /// Reads a range, and writes something that depends on whether it has changed since.
  void step(SplittableRandom random) {
    if (numbers.get() >= MOST_TRANSACTIONS) {
      return;
    }
    RangeQuery query = anyQuery(random);
    // Now and then too early, so that conditions fail also where nobody is quicker.
    long since = Math.max(1, read(query) + 1 - random.nextInt(2) * random.nextLong(1000));
    Condition unchanged =
        Condition.modRevision(query.keys().from(), Condition.Comparison.LESS, since);
    int number = numbers.incrementAndGet();
    commit(
        Bytes.of(RECEIPTS + number),
        new Transaction(
            List.of(Condition.all(query.keys(), unchanged)),
            anyOperations(random, "then " + number),
            anyOperations(random, "else " + number)));
  }

  private long read(RangeQuery query) {
    long floor = newest.get();
    RangeResult result = cluster.ask(client -> client.query(query));
    findings.require(
        Subject.QUERIES, result.revision() >= floor, () -> result + " after revision " + floor);
    newest.accumulateAndGet(result.revision(), Math::max);
    reads.add(new Read(query, result));
    findings.count(Subject.QUERIES);
    return result.revision();
  }

  private void commit(Bytes receipt, Transaction transaction) {
    Transaction sent =
        new Transaction(
            transaction.conditions(),
            with(receipt, transaction.operations()),
            with(receipt, transaction.alternatives()));
    long floor = newest.get();
    try {
      TransactionResult result =
          cluster.ask(
              client -> {
                if (anomaly == Anomaly.DOUBLE_TRANSACTION) {
                  var _ = client.commit(sent);
                }
                return client.commit(sent);
              });
      newest.accumulateAndGet(result.revision(), Math::max);
      attempts.put(receipt, new Attempt(transaction, floor, result));
      findings.count(Subject.TRANSACTIONS);
    } catch (DEngineException failure) {
      attempts.put(receipt, new Attempt(transaction, floor, failure));
    }
  }

  private List<Operation> with(Bytes receipt, List<Operation> operations) {
    return Stream.concat(
            operations.stream().skip(anomaly == Anomaly.TORN_TRANSACTION ? 1 : 0),
            Stream.of(Operation.put(receipt, Bytes.EMPTY)))
        .toList();
  }

  /// Follows a range until the watch ends, or the run.
  void watch(BooleanSupplier running) {
    long after = read(RangeQuery.of(WATCHED).limit(KEYS));
    WatchOptions options = WatchOptions.DEFAULT.from(after + 1);
    List<WatchEvent.Change> open = new ArrayList<>();
    try (Watch watch = cluster.ask(client -> client.watchRange(WATCHED, options))) {
      while (running.getAsBoolean()) {
        WatchEvent event = watch.poll(Duration.ofMillis(100)).orElse(null);
        if (event instanceof WatchEvent.Canceled) {
          return;
        }
        if (event instanceof WatchEvent.Change change) {
          if (change.revision() - 1 > after) {
            stretches.add(new Stretch(after, change.revision() - 1, List.copyOf(open)));
            findings.count(Subject.WATCHES);
            after = change.revision() - 1;
            open.clear();
          }
          if (anomaly != Anomaly.TORN_EVENTS || open.isEmpty()) {
            open.add(change);
          }
        }
      }
    }
  }

  /// Reads the keys for the last time, and then the receipts in the order of their revisions.
  List<KeyValue> readEverything() {
    read(RangeQuery.of(KeyRange.prefix(ITEMS)).limit(KEYS));
    RangeQuery all =
        RangeQuery.of(KeyRange.prefix(RECEIPTS)).orderBy(RangeQuery.Order.CREATE_REVISION);
    return cluster.ask(client -> client.query(all)).entries().stream()
        .map(Entry::keyValue)
        .toList();
  }

  /// Judges all answers, when no step is under way any more.
  void judge(List<KeyValue> receipts) {
    StoreModel model = new StoreModel();
    receipts.forEach(receipt -> replay(receipt, model));
    for (Attempt left : attempts.values()) {
      findings.require(
          Subject.TRANSACTIONS, left.outcome instanceof DEngineException, () -> "lost: " + left);
    }
    for (Read read : reads) {
      RangeResult due = model.query(read.query, read.result.revision());
      findings.require(Subject.QUERIES, due.equals(read.result), () -> read + " instead of " + due);
    }
    for (Stretch seen : stretches) {
      List<WatchEvent.Change> due = model.changes(WATCHED, seen.after, seen.upTo);
      findings.require(
          Subject.WATCHES, due.equals(seen.changes), () -> seen + " instead of " + due);
    }
  }

  private void replay(KeyValue receipt, StoreModel model) {
    Attempt attempt = attempts.remove(receipt.key());
    findings.require(
        Subject.TRANSACTIONS,
        attempt != null && receipt.version() == 1,
        () -> "applied more often than sent: " + receipt);
    if (attempt != null) {
      TransactionResult due = model.apply(attempt.transaction, receipt.createRevision());
      boolean unknown =
          attempt.outcome instanceof DEngineException
              && !(attempt.outcome instanceof RejectedException);
      findings.require(
          Subject.TRANSACTIONS,
          due.revision() > attempt.floor && (unknown || due.equals(attempt.outcome)),
          () -> attempt + " instead of " + due);
    }
  }
}
