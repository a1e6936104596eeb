package dengine.machine.service;

import dengine.api.ClosedException;
import dengine.api.InvalidRequestException;
import dengine.engine.Node;
import dengine.engine.spi.Execution;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.regex.Pattern;

/// Does what a service needs outside of the log, on one thread per node: it wakes subscribers and
/// consumers, records the consumers' positions, and on the leader brings timers for a time of day
/// into the log. The thread that applies only has to wake it. Thread-safe.
public final class ServiceWorker {
  private static final Pattern CONSUMER_NAME = Pattern.compile("[\\p{L}\\p{N}_.-]{1,100}");

  /// Bounds the entries that a busy consumer adds to the log.
  private static final Duration RECORD_PAUSE = Duration.ofMillis(50);

  private static final Duration STAMP_PAUSE = Duration.ofMillis(10);

  /// The wall clock may jump while the worker sleeps.
  private static final long MAX_SLEEP_MILLIS = 1000;

  /// After this many new subscriptions, closed ones are forgotten even if there are no events. A
  /// remote subscriber makes a new one for each page.
  private static final int CLEANUP_INTERVAL = 256;

  private record Running(FeedConsumer consumer, EventCursor cursor) {}

  private final Node node;
  private final EventCursor.Feed feed;
  private final ServiceMonitor activity;
  private final Function<ServiceEntry, CompletableFuture<?>> submit;
  private final Execution.Worker worker;
  private final BackgroundCommand stamps;
  private final BoundedClock clock;
  private final Queue<EventCursor> subscribers = new ConcurrentLinkedQueue<>();
  private final Map<String, Running> consumers = new ConcurrentSkipListMap<>();
  private final AtomicInteger subscriptions = new AtomicInteger();
  private volatile boolean closed;

  /// The last term in which this node has corrected the time of day. Owned by the worker.
  private long stampedTerm;

  /// @param submit never throws or blocks
  public ServiceWorker(
      Node node,
      Execution execution,
      EventCursor.Feed feed,
      ServiceMonitor activity,
      Function<ServiceEntry, CompletableFuture<?>> submit) {
    this.node = node;
    this.feed = feed;
    this.activity = activity;
    this.submit = submit;
    this.clock = new BoundedClock(node);
    this.worker = execution.worker("dengine-" + node.id() + "-service", node.clock(), this::round);
    this.stamps = new BackgroundCommand(submit, STAMP_PAUSE, worker::wake);
  }

  /// Starts the thread, which ends with the node.
  public void start() {
    activity.onChange(worker::wake);
    var unusedConditions = node.watchCondition(unused -> worker.wake());
    var unusedRepairs = node.watchReplicas(unused -> worker.wake());
    worker.start();
    node.beforeTermination(this::close);
  }

  /// Makes subscribers and consumers that are behind read the feed again.
  public void wake() {
    worker.wake();
  }

  /// Delivers the events after a position.
  ///
  /// @throws InvalidRequestException if the position is negative
  public EventCursor subscribe(long after, EventCursor.Receiver receiver) {
    if (after < 0) {
      throw new InvalidRequestException("after", after, "the number of an event, or 0");
    }
    EventCursor cursor = new EventCursor(node, feed, after, receiver);
    subscribers.add(cursor);
    if (closed) {
      cursor.end(new ClosedException("the replica"));
    }
    cursor.wake();
    if (subscriptions.incrementAndGet() % CLEANUP_INTERVAL == 0) {
      worker.wake();
    }
    return cursor;
  }

  /// The time of day for a command's entry; empty while this node hears too few others.
  public OptionalLong timeOfDay() {
    return clock.millis();
  }

  /// Waits for the [#timeOfDay] until a deadline.
  public CompletableFuture<Long> awaitTimeOfDay(long deadline) {
    CompletableFuture<Long> time = clock.await(deadline);
    if (closed) {
      clock.close();
    }
    worker.wake();
    return time;
  }

  /// The number of open subscriptions.
  public long subscribers() {
    return subscribers.stream().filter(cursor -> !cursor.isClosed()).count();
  }

  /// Runs a consumer whenever this node is the leader.
  ///
  /// @throws IllegalArgumentException if the name is invalid or in use on this node
  public void consume(String name, EventCursor.Receiver action) {
    if (!CONSUMER_NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the consumer's name is \"" + name + "\", permitted: 1 to 100 letters, digits or _.-");
    }
    if (closed) {
      throw new ClosedException("the replica");
    }
    var recorder = new BackgroundCommand(submit, RECORD_PAUSE, worker::wake);
    var consumer = new FeedConsumer(name, node, activity, action, recorder, worker::wake);
    Running running = new Running(consumer, new EventCursor(node, feed, 0, consumer));
    if (consumers.putIfAbsent(name, running) != null) {
      throw new IllegalArgumentException("this node already has the consumer \"" + name + '"');
    }
    worker.wake();
  }

  /// Stops a consumer on this node, if it runs here.
  public void stopConsumer(String name) {
    Running running = consumers.remove(name);
    if (running != null) {
      running.cursor.close();
    }
  }

  private long round() {
    if (closed) {
      return Long.MAX_VALUE;
    }
    ServiceSummary summary = activity.summary();
    subscribers.removeIf(EventCursor::isClosed);
    for (EventCursor cursor : subscribers) {
      if (cursor.position() < summary.lastEvent()) {
        cursor.wake();
      }
    }
    long now = node.clock().nanoTime();
    long next = clock.round(now);
    if (node.condition().isEnding()) {
      return next;
    }
    if (node.isLeading() && activity.logsTimeOfDay) {
      next = Math.min(next, keepTimeOfDay(summary, now));
    }
    for (Running running : consumers.values()) {
      next = Math.min(next, running.consumer.round(running.cursor, now));
    }
    return next;
  }

  /// After an outage the replicated time of day is behind, so a new leader corrects it for the
  /// timers that are about to fire.
  private long keepTimeOfDay(ServiceSummary summary, long now) {
    OptionalLong known = clock.millis();
    if (known.isEmpty()) {
      return now + STAMP_PAUSE.toNanos();
    }
    long wall = known.getAsLong();
    long term = node.role().term();
    boolean isNewLeader = term != stampedTerm && summary.timers() > 0;
    stampedTerm = term;
    if (isNewLeader || summary.nextWallTime() <= wall) {
      return stamps.request(new ServiceEntry.Stamp(wall), now);
    }
    return summary.nextWallTime() == Long.MAX_VALUE
        ? Long.MAX_VALUE
        : now
            + TimeUnit.MILLISECONDS.toNanos(
                Math.min(summary.nextWallTime() - wall, MAX_SLEEP_MILLIS));
  }

  private void close() {
    closed = true;
    worker.close();
    clock.close();
    consumers.values().forEach(running -> running.cursor.close());
    for (EventCursor cursor : subscribers) {
      node.executeCallback(() -> cursor.end(new ClosedException("the replica")));
    }
  }
}
