package dengine.chaos.coordination;

import dengine.api.DEngineException;
import dengine.api.KeyRange;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.chaos.cluster.TestClient;
import dengine.chaos.coordination.Findings.Subject;
import dengine.chaos.workload.Anomaly;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Leases with two keys each. The keys go together, not before the time of the last acknowledged
/// renewal is over, and at once with a revocation. For any number of threads.
final class LeaseWorkload {

  private static final String PREFIX = "/leased/";
  private static final Duration TTL = Duration.ofSeconds(1);

  /// The cluster's time counts in whole milliseconds, and passes from leader to leader.
  private static final long CERTAIN_NANOS = TTL.toNanos() / 10 * 9;

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(40);

  private final TestClient.Delegating cluster;
  private final Findings findings;
  private final Anomaly anomaly;

  LeaseWorkload(TestClient.Delegating cluster, Findings findings, Anomaly anomaly) {
    this.cluster = cluster;
    this.findings = findings;
    this.anomaly = anomaly;
  }

  /// One lease from its grant to its end.
  void step(SplittableRandom random, BooleanSupplier running) {
    long renewed = System.nanoTime();
    long id = cluster.ask(client -> client.leases().grant(TTL)).id();
    String prefix = PREFIX + id + "/";
    Transaction both =
        Transaction.of(
            Operation.put(prefix + "a", "", TimeToLive.of(id)),
            Operation.put(prefix + "b", "", TimeToLive.of(id)));
    var _ = cluster.ask(client -> client.commit(both));
    if (anomaly == Anomaly.EARLY_LEASE_END) {
      revoke(id);
    }
    int renewals = random.nextInt(30);
    boolean expires = random.nextBoolean();
    while (running.getAsBoolean() && (expires || renewals > 0)) {
      if (hasEnded(prefix, renewed)) {
        return;
      }
      if (renewals-- > 0) {
        renewed = renew(id, renewed);
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    revoke(id);
    findings.require(Subject.LEASES, count(prefix) == 0, () -> prefix + " outlives its revocation");
  }

  private boolean hasEnded(String prefix, long renewed) {
    long keys;
    try {
      keys = count(prefix);
    } catch (DEngineException noLeader) {
      return false; // what the next one makes of the lease is what matters most
    }
    long age = System.nanoTime() - renewed;
    findings.count(Subject.LEASES);
    findings.require(
        Subject.LEASES,
        keys == 2 || (keys == 0 && age >= CERTAIN_NANOS),
        () -> prefix + " has " + keys + " keys " + Duration.ofNanos(age) + " after its renewal");
    return keys == 0;
  }

  /// @return when the last renewal was sent that is known to have counted
  private long renew(long id, long before) {
    try {
      return cluster.ask(
          client -> {
            long sentAt = System.nanoTime();
            client.leases().renew(id);
            return sentAt;
          });
    } catch (DEngineException notKnown) {
      return before;
    }
  }

  private void revoke(long id) {
    var _ =
        cluster.ask(
            client -> {
              client.leases().revoke(id);
              return id;
            });
  }

  private long count(String prefix) {
    RangeQuery query = RangeQuery.of(KeyRange.prefix(prefix)).countOnly();
    return cluster.ask(client -> client.query(query)).count();
  }

  /// Whether the keys of all leases are gone, as they must be once nobody renews them.
  boolean haveAllEnded() {
    return count(PREFIX) == 0;
  }
}
