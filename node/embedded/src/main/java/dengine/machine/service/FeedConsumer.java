package dengine.machine.service;

import dengine.engine.Node;
import java.util.concurrent.TimeUnit;

/// Runs a named consumer on the leader. Its position is recorded in the log after it has processed
/// the events, so a new leader may repeat the last few, but never misses one.
final class FeedConsumer implements EventCursor.Receiver {
  private static final long FIRST_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long LAST_RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final String name;
  private final Node node;
  private final ServiceMonitor activity;
  private final EventCursor.Receiver action;
  private final BackgroundCommand recorder;
  private final Runnable wake;

  /// Whether the log knows this consumer, and the cursor has been moved to its position.
  private volatile boolean active;

  private volatile long retryAt = Long.MIN_VALUE;

  /// Owned by the thread that delivers.
  private long retryNanos = FIRST_RETRY_NANOS;

  FeedConsumer(
      String name,
      Node node,
      ServiceMonitor activity,
      EventCursor.Receiver action,
      BackgroundCommand recorder,
      Runnable wake) {
    this.name = name;
    this.node = node;
    this.activity = activity;
    this.action = action;
    this.recorder = recorder;
    this.wake = wake;
  }

  /// Does the work of a round of the [ServiceWorker], and returns the time of the next one.
  long round(EventCursor cursor, long now) {
    // In this order: a new leader has applied every position that its predecessors recorded.
    boolean leads = node.isLeading();
    ServiceSummary summary = activity.summary();
    Long recorded = summary.consumers().get(name);
    if (recorded == null) {
      active = false;
      // Only the leader adds it: in a rolling deployment, an older leader would not run it.
      return leads
          ? recorder.request(new ServiceEntry.AddConsumer(name, summary.firstEvent() - 1), now)
          : Long.MAX_VALUE;
    }
    // The feed may have moved on before the consumer was added.
    cursor.skipTo(Math.max(recorded, summary.firstEvent() - 1));
    active = leads;
    long position = cursor.position();
    long next = Long.MAX_VALUE;
    if (leads && position < summary.lastEvent()) {
      long at = retryAt;
      if (now < at) {
        next = at;
      } else {
        cursor.wake();
      }
    }
    return position > recorded
        ? Math.min(next, recorder.request(new ServiceEntry.MoveConsumer(name, position), now))
        : next;
  }

  @Override
  public boolean isReady() {
    return active && node.isLeading() && node.clock().nanoTime() >= retryAt;
  }

  @Override
  public void accept(long number, byte[] json) throws Exception {
    wake.run(); // to record the previous event, in case this one takes long
    activity.consuming.set(true);
    try {
      action.accept(number, json);
    } finally {
      activity.consuming.remove();
    }
    retryNanos = FIRST_RETRY_NANOS;
  }

  @Override
  public boolean retries(Throwable failure) {
    activity.consumerFailures.increment();
    activity.log.report(
        "consumer-failed", () -> "consumer=" + name + " detail=\"the event is retried\"", failure);
    retryAt = node.clock().nanoTime() + retryNanos;
    retryNanos = Math.min(2 * retryNanos, LAST_RETRY_NANOS);
    return true;
  }

  @Override
  public void paused() {
    wake.run();
  }
}
