package dengine.raft.simulation;

import java.util.Comparator;
import java.util.PriorityQueue;

/// The simulated time, and the actions that are due in the future. Actions with the same time run
/// in the order in which they were added.
final class EventSchedule {

  private record Item(long time, long number, Runnable action) {}

  private final PriorityQueue<Item> items =
      new PriorityQueue<>(Comparator.comparingLong(Item::time).thenComparingLong(Item::number));
  private long now;
  private long count;

  long now() {
    return now;
  }

  void at(long time, Runnable action) {
    items.add(new Item(Math.max(time, now), count++, action));
  }

  void in(long delay, Runnable action) {
    at(now + delay, action);
  }

  /// Runs all actions that are due up to `time`.
  void runUntil(long time) {
    while (!items.isEmpty() && items.peek().time <= time) {
      Item item = items.remove();
      now = item.time;
      item.action.run();
    }
    now = time;
  }
}
