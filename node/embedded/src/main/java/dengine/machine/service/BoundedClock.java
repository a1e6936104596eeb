package dengine.machine.service;

import dengine.api.ClosedException;
import dengine.api.ClusterUnavailableException;
import dengine.api.DEngineException;
import dengine.api.RateLimitedException;
import dengine.engine.Node;
import dengine.machine.session.Submitter;
import java.time.Duration;
import java.util.Iterator;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// The time of day for the entries of a service with plain fields: this node's clock, unless it is
/// ahead of the clocks of a majority, or far behind them. Thread-safe.
final class BoundedClock {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private static final long MAX_LAG_MILLIS = 1000;
  private static final long JUMP_MILLIS = 10_000;

  /// The other nodes report their clocks once a second.
  private static final long CONFIRMATION_NANOS = TimeUnit.MILLISECONDS.toNanos(1500);

  private static final long NEVER = Long.MIN_VALUE;

  private record Waiting(long deadline, CompletableFuture<Long> time) {}

  private final Node node;

  /// When this node's clock was first seen far ahead of the bound.
  private volatile long jumpedAt = NEVER;

  private final Queue<Waiting> waiting = new LinkedBlockingQueue<>(Submitter.MAX_PENDING);

  BoundedClock(Node node) {
    this.node = node;
  }

  /// Empty while this node hears neither a majority nor another node that leads. The leader's clock
  /// is enough of a bound, because one of the two clocks is right. Also empty for a moment after
  /// this node's clock has jumped ahead.
  OptionalLong millis() {
    OptionalLong majority = node.services().timeOfDay();
    OptionalLong bound = majority.isPresent() ? majority : node.services().leadersTimeOfDay();
    long own = node.clock().wallMillis();
    if (bound.isPresent() && awaitsConfirmation(own - bound.getAsLong())) {
      return OptionalLong.empty();
    }
    return bound.isEmpty()
        ? bound
        : OptionalLong.of(
            majority.isPresent() && own < majority.getAsLong() - MAX_LAG_MILLIS
                ? majority.getAsLong()
                : Math.min(bound.getAsLong(), own));
  }

  /// After a jump of this node's clock, the others may have jumped too, and not have reported yet.
  private boolean awaitsConfirmation(long millisAhead) {
    long since = jumpedAt;
    if (millisAhead < JUMP_MILLIS) {
      if (since != NEVER && millisAhead < MAX_LAG_MILLIS) {
        jumpedAt = NEVER;
      }
      return false;
    }
    long now = node.clock().nanoTime();
    if (since == NEVER) {
      jumpedAt = now;
    }
    return since == NEVER || now - since < CONFIRMATION_NANOS;
  }

  /// Completes in a later call of [#round].
  CompletableFuture<Long> await(long deadline) {
    CompletableFuture<Long> time = new CompletableFuture<>();
    if (!waiting.offer(new Waiting(deadline, time))) {
      time.completeExceptionally(
          new RateLimitedException(
              Submitter.MAX_PENDING + " commands are waiting for a majority of the nodes",
              Duration.ofMillis(200)));
    }
    return time;
  }

  /// Ends the waits that are over, and returns the time of the next call.
  long round(long now) {
    OptionalLong known = waiting.isEmpty() ? OptionalLong.empty() : millis();
    for (Iterator<Waiting> all = waiting.iterator(); all.hasNext(); ) {
      Waiting one = all.next();
      if (known.isPresent()) {
        all.remove();
        node.executeCallback(() -> one.time.complete(known.getAsLong()));
      } else if (now - one.deadline >= 0) {
        all.remove();
        fail(
            one,
            new ClusterUnavailableException("no leader or majority was heard before the deadline"));
      }
    }
    return waiting.isEmpty() ? Long.MAX_VALUE : now + POLL_NANOS;
  }

  /// Ends all waits, because the node has stopped.
  void close() {
    for (Waiting one = waiting.poll(); one != null; one = waiting.poll()) {
      fail(one, new ClosedException("the engine"));
    }
  }

  private void fail(Waiting one, DEngineException failure) {
    node.executeCallback(() -> one.time.completeExceptionally(failure));
  }
}
