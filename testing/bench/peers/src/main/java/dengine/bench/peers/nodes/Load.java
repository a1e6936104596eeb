package dengine.bench.peers.nodes;

import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// The load of every side: the main thread keeps a number of writes in flight.
final class Load {

  /// The longest wait for an answer, a leader or a follower.
  static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final Duration LEAD_IN = Duration.ofMillis(500);
  private static final Duration POLL = Duration.ofMillis(5);

  /// The answers of one run of writes. Each makes room for the next write.
  private static final class Window implements Nodes.Answers {
    final Semaphore room;
    final AtomicLong failed = new AtomicLong();
    final AtomicReference<@Nullable Object> firstFailure = new AtomicReference<>();

    Window(int inFlight) {
      room = new Semaphore(inFlight);
    }

    @Override
    public void succeeded() {
      room.release();
    }

    @Override
    public void failed(Object why) {
      firstFailure.compareAndSet(null, why);
      failed.incrementAndGet();
      room.release();
    }
  }

  private final Nodes nodes;
  private long written;

  Load(Nodes nodes) {
    this.nodes = nodes;
  }

  /// Measures writes for this long, once the nodes are steady.
  ///
  /// Nodes take a suspension of their process for a long silence, and may hold an election. So the
  /// slot begins only after a lead-in without a failure, which all three nodes have applied: a
  /// leader that has lost a follower would have less to do.
  Slot slot(int inFlight, Duration time) throws Exception {
    awaitLeadIn(inFlight);
    await("all nodes to apply the same writes", () -> Set.copyOf(nodes.applied()).size() == 1);
    return write(inFlight, time);
  }

  private void awaitLeadIn(int inFlight) throws Exception {
    long start = System.nanoTime();
    Slot leadIn;
    do {
      await("a leader", nodes::findLeader);
      leadIn = write(inFlight, LEAD_IN);
    } while (leadIn.failed() > 0 && !hasPassed(PATIENCE, start));
    if (leadIn.failed() > 0) {
      throw new TimeoutException("writes keep failing: " + leadIn.firstFailure());
    }
  }

  /// Counts until the last answer has come.
  private Slot write(int inFlight, Duration time) throws Exception {
    Window window = new Window(inFlight);
    long sent = 0;
    long failuresSeen = 0;
    long start = System.nanoTime();
    while (!hasPassed(time, start) && nodes.acquire(window.room, 1, PATIENCE)) {
      if (window.failed.get() > failuresSeen) {
        failuresSeen = window.failed.get();
        await("a leader", nodes::findLeader);
      }
      nodes.put(Writes.key(written++), window);
      sent++;
    }
    boolean allAnswered = nodes.acquire(window.room, inFlight, PATIENCE);
    double seconds = (System.nanoTime() - start) / 1e9;
    long unanswered = allAnswered ? 0 : inFlight - window.room.availablePermits();
    long failed = window.failed.get() + unanswered;
    String why = Objects.toString(window.firstFailure.get(), allAnswered ? "" : "no answer");
    return new Slot((sent - failed) / seconds, failed, why);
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
