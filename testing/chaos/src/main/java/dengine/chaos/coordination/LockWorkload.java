package dengine.chaos.coordination;

import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.chaos.cluster.TestClient;
import dengine.chaos.coordination.Findings.Subject;
import dengine.chaos.workload.Anomaly;
import dengine.recipes.DistributedLock;
import dengine.recipes.Holding;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Programs that take turns with a lock. No two believe at once that they hold it, and the cluster
/// accepts no holder's transaction after that of a later one. For any number of threads.
final class LockWorkload {

  private static final Duration TTL = Duration.ofSeconds(2);
  private static final Duration WAIT = Duration.ofSeconds(1);
  private static final long WORK_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

  private final TestClient.Delegating cluster;
  private final Findings findings;
  private final Anomaly anomaly;
  private final Set<Holding> holders = ConcurrentHashMap.newKeySet();

  /// The fencing token of each transaction that was accepted, by its revision.
  private final Map<Long, Long> tokens = new ConcurrentSkipListMap<>();

  LockWorkload(TestClient.Delegating cluster, Findings findings, Anomaly anomaly) {
    this.cluster = cluster;
    this.findings = findings;
    this.anomaly = anomaly;
  }

  /// One turn, if the lock is free in time.
  void step(SplittableRandom random) {
    String name = anomaly == Anomaly.DOUBLE_LOCK ? "chaos " + random.nextInt(2) : "chaos";
    cluster
        .ask(client -> DistributedLock.of(client, name).withTimeToLive(TTL).tryLock(WAIT))
        .ifPresent(this::work);
  }

  private void work(Holding held) {
    holders.add(held);
    try (held) {
      for (Holding other : holders) {
        findings.require(
            Subject.LOCKS,
            other.equals(held) || !other.isHeld() || !held.isHeld(),
            () -> held + " beside " + other);
      }
      write(held);
      LockSupport.parkNanos(WORK_NANOS);
      write(held);
      findings.count(Subject.LOCKS);
    } finally {
      holders.remove(held);
    }
  }

  private void write(Holding held) {
    TransactionResult result =
        cluster.ask(client -> client.commit(Transaction.when(held.condition())));
    if (result.succeeded()) {
      tokens.put(result.revision(), held.fencingToken());
    } else {
      findings.require(Subject.LOCKS, !held.isHeld(), () -> held + " is gone without notice");
    }
  }

  /// Judges the tokens, when no step is under way any more.
  void judge() {
    long highest = 0;
    for (Map.Entry<Long, Long> write : tokens.entrySet()) {
      findings.require(
          Subject.LOCKS,
          write.getValue() >= highest,
          () -> "token " + write.getValue() + " at " + write.getKey() + ", after a higher one");
      highest = Math.max(highest, write.getValue());
    }
  }
}
