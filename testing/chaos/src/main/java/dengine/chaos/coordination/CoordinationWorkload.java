package dengine.chaos.coordination;

import dengine.api.DEngineException;
import dengine.api.Transaction;
import dengine.chaos.cluster.Await;
import dengine.chaos.cluster.TestClient;
import dengine.chaos.coordination.Findings.Subject;
import dengine.chaos.workload.Anomaly;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.awaitility.core.ConditionFactory;

/// Clients of transactions, ranges, leases and locks, slow enough to run beside other workloads.
/// One thread starts and ends it.
public final class CoordinationWorkload implements AutoCloseable {

  /// The keys that all nodes must agree on in the end.
  public static final String PREFIX = RandomTransactions.ITEMS;

  /// Servers that were killed last have yet to start, on a machine that may be busy.
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int CLIENTS_OF_EACH = 3;

  private final TestClient.Delegating cluster;
  private final Findings findings = new Findings();
  private final TransactionWorkload transactions;
  private final LeaseWorkload leases;
  private final LockWorkload locks;
  private final SplittableRandom seeds;
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean running = true;

  /// @param cluster is closed with this
  /// @param anomaly what the clients pretend
  public CoordinationWorkload(TestClient.Delegating cluster, Anomaly anomaly, long seed) {
    this.cluster = cluster;
    this.seeds = new SplittableRandom(seed);
    transactions = new TransactionWorkload(cluster, findings, anomaly);
    leases = new LeaseWorkload(cluster, findings, anomaly);
    locks = new LockWorkload(cluster, findings, anomaly);
  }

  /// Starts the clients. Before any fault: the first transaction of a cluster needs all members.
  public void start() {
    patiently("the first transaction")
        .until(() -> cluster.ask(client -> client.commit(Transaction.of())).succeeded());
    patiently("a lease").untilAsserted(transactions::begin);
    repeat(Subject.WATCHES, _ -> transactions.watch(() -> running));
    for (int i = 0; i < CLIENTS_OF_EACH; i++) {
      repeat(Subject.TRANSACTIONS, transactions::step);
      repeat(Subject.LEASES, random -> leases.step(random, () -> running));
      repeat(Subject.LOCKS, locks::step);
    }
  }

  private static ConditionFactory patiently(String what) {
    return Await.await(what, PATIENCE).ignoreExceptionsInstanceOf(DEngineException.class);
  }

  private void repeat(Subject subject, Consumer<SplittableRandom> step) {
    SplittableRandom random = seeds.split();
    Runnable steps =
        () -> {
          while (running) {
            try {
              step.accept(random);
            } catch (RuntimeException failure) {
              findings.require(subject, failure instanceof DEngineException, failure::toString);
            }
            LockSupport.parkNanos(PAUSE_NANOS);
          }
        };
    threads.add(Thread.ofVirtual().name("coordination-" + threads.size()).start(steps));
  }

  /// What has fewer answers than this so far.
  public List<String> missing(int answers) {
    return findings.missing(answers);
  }

  /// Stops the clients, and judges what they were told. The cluster must be whole again.
  ///
  /// @return what was wrong
  public List<String> end() throws InterruptedException {
    running = false;
    for (Thread thread : threads) {
      thread.join();
    }
    transactions.judge(patiently("the receipts").until(transactions::readEverything, _ -> true));
    locks.judge();
    patiently("the end of leases that nobody renews").until(leases::haveAllEnded);
    return findings.violations();
  }

  /// A line for the report.
  public String summary() {
    return "coordination " + findings;
  }

  @Override
  public void close() {
    running = false;
    cluster.close();
  }
}
