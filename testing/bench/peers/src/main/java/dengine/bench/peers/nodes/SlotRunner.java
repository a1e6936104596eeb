package dengine.bench.peers.nodes;

import dengine.fixtures.load.ClosedLoop;
import java.time.Duration;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Runs the slots of one side. The main thread submits every command, because Aeron's client must
/// be used and polled by a single thread.
final class SlotRunner {

  /// The longest wait for a response, a leader or a follower.
  static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final Duration LEAD_IN = Duration.ofMillis(500);
  private static final Duration POLL = Duration.ofMillis(5);

  private record Completion(BiConsumer<@Nullable Object, @Nullable Throwable> done)
      implements Nodes.Response {
    @Override
    public void succeeded(long value) {
      done.accept(value, null);
    }

    @Override
    public void failed(Object why) {
      done.accept(null, why instanceof Throwable failure ? failure : new Exception(why.toString()));
    }
  }

  private record Outcome(double perSecond, long failed, String lastFailure) {}

  private final Nodes nodes;
  private long acknowledged;
  private long failed;

  SlotRunner(Nodes nodes) {
    this.nodes = nodes;
  }

  /// Measures throughput for this long, once the nodes are steady, and verifies the counters.
  ///
  /// Nodes take a suspension of their process for a long silence, and may hold an election. So the
  /// slot begins only after a lead-in without a failure, which all three nodes have applied: a
  /// leader that has lost a follower would have less to do. The leader is then looked up again,
  /// because an engine that forwards commands gets through an election without a failure.
  Slot slot(int inFlight, Duration time) throws Exception {
    awaitLeadIn(inFlight);
    Tally before = awaitTally();
    await("a leader", nodes::findLeader);
    Outcome outcome = load(inFlight, time);
    Tally after = awaitTally();
    after.verify();
    // Failures in earlier slots and lead-ins must not excuse a mismatch in this one.
    after.since(before).verify();
    return new Slot(outcome.perSecond(), outcome.failed(), after, outcome.lastFailure());
  }

  private Tally awaitTally() throws Exception {
    Set<Long> values = new HashSet<>();
    await(
        "all nodes to have the same counter",
        () -> {
          values.clear();
          nodes.counters().forEach(counter -> values.add(counter.value()));
          return values.size() == 1;
        });
    return new Tally(acknowledged, failed, values.iterator().next());
  }

  private void awaitLeadIn(int inFlight) throws Exception {
    long start = System.nanoTime();
    Outcome leadIn;
    do {
      await("a leader", nodes::findLeader);
      leadIn = load(inFlight, LEAD_IN);
    } while (leadIn.failed() > 0 && !hasPassed(PATIENCE, start));
    if (leadIn.failed() > 0) {
      throw new TimeoutException("commands keep failing: " + leadIn.lastFailure());
    }
  }

  /// Counts until the last response has arrived.
  private Outcome load(int inFlight, Duration time) throws Exception {
    Queue<Runnable> due = new ConcurrentLinkedQueue<>();
    Semaphore ready = new Semaphore(0);
    ClosedLoop.Run run =
        ClosedLoop.async(inFlight, (_, done) -> nodes.add(Counter.INCREMENT, new Completion(done)))
            .on(
                caller -> {
                  due.add(caller);
                  ready.release();
                })
            .start();
    long start = System.nanoTime();
    long failuresSeen = 0;
    while (run.activeCallers() > 0 && nodes.acquire(ready, PATIENCE)) {
      if (hasPassed(time, start)) {
        run.stop();
      } else if (run.failed() > failuresSeen) {
        failuresSeen = run.failed();
        await("a leader", nodes::findLeader);
      }
      due.remove().run();
    }
    ClosedLoop.Totals totals = run.totals();
    long pending = run.activeCallers();
    acknowledged += totals.succeeded();
    failed += totals.failed() + pending;
    return new Outcome(
        totals.perSecond(),
        totals.failed() + pending,
        pending > 0 ? "no response" : totals.lastFailure());
  }

  private static void await(String what, Callable<Boolean> holds) throws Exception {
    long start = System.nanoTime();
    while (!holds.call()) {
      if (hasPassed(PATIENCE, start)) {
        throw new TimeoutException("waited " + PATIENCE.toSeconds() + " s for " + what);
      }
      Thread.sleep(POLL);
    }
  }

  static boolean hasPassed(Duration time, long sinceNanos) {
    return System.nanoTime() - sinceNanos >= time.toNanos();
  }
}
