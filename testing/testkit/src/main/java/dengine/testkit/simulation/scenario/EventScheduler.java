package dengine.testkit.simulation.scenario;

import java.util.PriorityQueue;

/// A queue of events ordered by simulated time in nanoseconds. Events that are due at the same time
/// run in insertion order.
public final class EventScheduler {

  private record Item(long time, long number, Runnable action) implements Comparable<Item> {
    @Override
    public int compareTo(Item other) {
      return time == other.time
          ? Long.compare(number, other.number)
          : Long.compare(time, other.time);
    }
  }

  private final PriorityQueue<Item> items = new PriorityQueue<>();
  private Thread owner = Thread.currentThread();
  private Runnable afterEach = () -> {};
  private long now;
  private long entered;
  private long done;

  /// What is done after each item.
  public void afterEach(Runnable check) {
    afterEach = check;
  }

  /// Makes this the one thread that may schedule events. The previous one must wait meanwhile.
  public void handTo(Thread next) {
    owner = next;
  }

  public long now() {
    return now;
  }

  /// Items done so far.
  public long done() {
    return done;
  }

  public void at(long time, Runnable action) {
    if (!Thread.currentThread().equals(owner)) {
      throw new IllegalStateException("a second thread: the simulation is not closed");
    }
    items.add(new Item(Math.max(time, now), entered++, action));
  }

  public void in(long delay, Runnable action) {
    at(now + delay, action);
  }

  /// Lets everything happen that is due up to `time`.
  public void runUntil(long time) {
    while (!items.isEmpty() && items.peek().time <= time) {
      Item item = items.remove();
      now = item.time;
      done++;
      item.action.run();
      afterEach.run();
    }
    now = Math.max(now, time);
  }
}
