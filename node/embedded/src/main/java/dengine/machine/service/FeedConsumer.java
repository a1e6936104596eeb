package dengine.machine.service;

import dengine.engine.Node;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Runs a named consumer on the leader. Its position is recorded in the log after it has processed
/// the events, so a new leader may repeat the last few, but never misses one.
final class FeedConsumer implements EventCursor.Receiver {
  private static final long FIRST_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long LAST_RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// The consumer has been failing or hanging on one event.
  ///
  /// @param since by `System.nanoTime`
  /// @param cause the class of the last exception; null if it hangs
  record Trouble(long number, long since, int failures, @Nullable String cause) {
    Duration age() {
      return Duration.ofNanos(System.nanoTime() - since);
    }

    /// @param arguments name the service and the consumer on a command line
    String describe(String arguments) {
      String what =
          cause == null
              ? "has been working on event %d for %d s".formatted(number, age().toSeconds())
              : "has failed %d times on event %d with %s".formatted(failures, number, cause);
      return "%s; see the node's log, and fix it or run `dengine service skip %s %d`"
          .formatted(what, arguments, number);
    }
  }

  private final String name;
  private final Node node;
  private final ServiceMonitor monitor;
  private final EventCursor.Receiver action;
  private final BackgroundCommand recorder;
  private final Runnable wake;
  private final ConsumerCall identity;

  /// The term in which the cursor has been moved to the recorded position; 0 while it must not run.
  private volatile long activeTerm;

  private volatile long retryAt = Long.MIN_VALUE;

  /// Owned by the worker.
  private int knownDoubts;

  private volatile RunningCalls.@Nullable Call running;

  // Written by the thread that delivers. During a pause, the worker clears the failure.
  private volatile @Nullable Trouble failing;
  private volatile long attempted;
  private long retryNanos = FIRST_RETRY_NANOS;

  FeedConsumer(
      String name,
      Node node,
      ServiceMonitor monitor,
      EventCursor.Receiver action,
      BackgroundCommand recorder,
      Runnable wake) {
    this.name = name;
    this.node = node;
    this.monitor = monitor;
    this.action = action;
    this.recorder = recorder;
    this.wake = wake;
    this.identity = new ConsumerCall(monitor, name, () -> running != null, false);
  }

  /// Does the work of a round of the [ServiceWorker], and returns the time of the next one.
  ///
  /// @param term in which this node leads, and may run consumers; otherwise 0. A new leader has
  ///     then applied every position that its predecessors recorded
  long round(EventCursor cursor, long term, long now) {
    boolean leads = term != 0;
    ServiceSummary summary = monitor.summary();
    Long recorded = summary.consumers().get(name);
    if (recorded == null) {
      activeTerm = 0;
      // Only the leader adds it: in a rolling deployment, an older leader would not run it.
      return leads
          ? recorder.request(new ServiceEntry.AddConsumer(name, summary.firstEvent() - 1), now)
          : Long.MAX_VALUE;
    }
    // The feed may have moved on before the consumer was added.
    long start = Math.max(recorded, summary.firstEvent() - 1);
    int doubts = monitor.doubts.count();
    if (leads && term != activeTerm && doubts != knownDoubts) {
      activeTerm = 0;
      knownDoubts = doubts;
      cursor.moveTo(start); // what this node has done earlier may have come from a wrong state
    }
    cursor.skipTo(start);
    activeTerm = term;
    long position = cursor.position();
    long next = Long.MAX_VALUE;
    if (summary.isPaused()) {
      failing = null; // or the pause would count as time in which it was stuck
    } else if (leads && position < summary.lastEvent()) {
      long at = retryAt;
      if (now < at) {
        next = at;
      } else {
        cursor.wake();
      }
    }
    return leads && position > recorded
        ? Math.min(next, recorder.request(new ServiceEntry.MoveConsumer(name, position), now))
        : next;
  }

  /// Empty while the consumer makes progress.
  Optional<Trouble> trouble() {
    RunningCalls.Call call = running;
    if (call != null && call.age().compareTo(RunningCalls.PATIENCE) > 0) {
      long since = System.nanoTime() - call.age().toNanos();
      return Optional.of(new Trouble(call.number, since, 0, null));
    }
    return Optional.ofNullable(failing);
  }

  /// Whether the log has moved past the event that the consumer is stuck on, as after a skip.
  boolean isOvertaken() {
    long recorded = monitor.summary().consumers().getOrDefault(name, 0L);
    RunningCalls.Call call = running;
    Trouble failed = failing;
    return (call != null && call.number <= recorded)
        || (failed != null && failed.number <= recorded);
  }

  /// Interrupts the current call, and returns a consumer to take this one's place.
  FeedConsumer replace() {
    RunningCalls.Call call = running;
    if (call != null) {
      call.interrupt();
    }
    return new FeedConsumer(name, node, monitor, action, recorder, wake);
  }

  /// Whether a position is on its way into the log.
  boolean isRecording() {
    return recorder.isPending();
  }

  @Override
  public boolean isReady() {
    return activeTerm == node.role().term()
        && node.isLeading()
        && !monitor.summary().isPaused()
        && node.clock().nanoTime() >= retryAt;
  }

  @Override
  public void accept(long number, FeedEvent event) throws Exception {
    wake.run(); // to record the previous event, in case this one takes long
    identity.begin();
    attempted = number;
    try (var call = monitor.calls.begin(RunningCalls.Kind.CONSUMER, name, number)) {
      running = call;
      action.accept(number, event);
    } finally {
      running = null;
      ConsumerCall.end();
    }
    failing = null;
    retryNanos = FIRST_RETRY_NANOS;
  }

  @Override
  public boolean retries(Throwable failure) {
    monitor.consumerFailures.increment();
    CommandType.noteFailure(identity, failure);
    Trouble before = failing;
    String cause = failure.getClass().getName();
    failing =
        before != null && before.number == attempted
            ? new Trouble(attempted, before.since, before.failures + 1, cause)
            : new Trouble(attempted, System.nanoTime(), 1, cause);
    monitor.log.report(
        "consumer-failed",
        name,
        () -> "consumer=" + name + " number=" + attempted + " detail=\"the event is retried\"",
        failure);
    retryAt = node.clock().nanoTime() + retryNanos;
    retryNanos = Math.min(2 * retryNanos, LAST_RETRY_NANOS);
    return true;
  }

  @Override
  public void paused() {
    wake.run();
  }
}
