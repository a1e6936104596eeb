package dengine.api.subscriber;

import dengine.api.lock.BargingLock;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;

/// Bounds the memory of the events that all subscribers of a node or a client hold. Thread-safe.
///
/// A listener keeps its event for as long as it blocks, and nothing can take it back. Fast, slow
/// and new subscribers therefore have a third of the memory each, so that one group cannot starve
/// another. A subscriber reads ahead only while its group has used less than half of that. If the
/// group has used all of it, those with a large event wait in arrival order, and hold nothing.
public final class SubscriberMemory {
  /// The next event does not count up to this size, so it never waits. It costs about as much as
  /// the thread of its listener.
  static final int SMALL_BYTES = 2 << 10;

  static final int MAX_PAGE_EVENTS = 256;

  /// A subscriber is fast if its listener has returned within this time in one of its recent calls.
  /// A single call says little, because a garbage collection can delay it.
  private static final long FAST_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int RECENT_CALLS = 3;

  /// A subscriber reads ahead no more than its listener processes in this time.
  private static final long READ_AHEAD_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int OVERHEAD_BYTES = 128;

  private static final class Group {
    volatile long used;
    final Set<Claim> waiting = new LinkedHashSet<>();
  }

  private enum State {
    EMPTY,
    WAITING,
    /// Memory is reserved for the event that the subscriber has waited for.
    GRANTED,
    HOLDING
  }

  /// Guards the groups and the claims, which the threads of all listeners change.
  private final BargingLock lock = new BargingLock();

  private final long groupBytes;
  private final Group fast = new Group();
  private final Group slow = new Group();
  private final Group fresh = new Group();

  /// Each group may exceed its part of the limit by one event, so that any event fits.
  public SubscriberMemory(long maxBytes) {
    this.groupBytes = maxBytes / 3;
  }

  /// Returns the claim of a new subscriber.
  ///
  /// @param wake makes the subscriber read again after it has waited; must not block
  public Claim claim(Runnable wake) {
    return new Claim(wake);
  }

  /// An event exists as JSON, and as the object that the listener gets.
  private static long costOf(int jsonBytes) {
    return 2L * jsonBytes + OVERHEAD_BYTES;
  }

  /// The memory of one subscriber, which delivers one page at a time.
  public final class Claim {
    private final Runnable wake;

    // Changed under the lock.
    private volatile State state = State.EMPTY;
    private volatile long held;
    private Group charged = fresh;
    private long awaited;
    private boolean closed;

    // Changed by the thread that delivers.
    private volatile Group group = fresh;
    private volatile long lastCallNanos = READ_AHEAD_NANOS;
    private int slowCalls;

    private Claim(Runnable wake) {
      this.wake = wake;
    }

    /// The number of events that are worth reading now; at least 1.
    public int wantedEvents() {
      long events = group.used < groupBytes / 2 ? READ_AHEAD_NANOS / lastCallNanos : 1;
      return (int) Math.max(1, Math.min(events, MAX_PAGE_EVENTS));
    }

    /// Returns the first events of a page, which stay claimed until [#release]. The caller must
    /// drop the others. If none fits, the subscriber waits, and is woken to read the page again.
    public <T> List<T> keep(List<T> page, ToIntFunction<T> jsonBytes) {
      int count;
      try (var held = lock.hold()) {
        count = closed || state == State.WAITING ? 0 : admit(page, jsonBytes);
      }
      return List.copyOf(page.subList(0, count));
    }

    private <T> int admit(List<T> page, ToIntFunction<T> jsonBytes) {
      if (state == State.EMPTY) {
        charged = group;
        int first = page.isEmpty() ? 0 : jsonBytes.applyAsInt(page.get(0));
        if (first > SMALL_BYTES && (charged.used >= groupBytes || !charged.waiting.isEmpty())) {
          awaited = costOf(first);
          state = State.WAITING;
          charged.waiting.add(this);
          return 0;
        }
        charge(first > SMALL_BYTES ? costOf(first) : 0);
      }
      state = State.HOLDING;
      int count = Math.min(1, page.size());
      for (; count < page.size(); count++) {
        long cost = costOf(jsonBytes.applyAsInt(page.get(count)));
        if (charged.used + cost > groupBytes / 2) {
          break;
        }
        charge(cost);
      }
      return count;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // under the lock
    private void charge(long bytes) {
      held += bytes;
      charged.used += bytes;
    }

    /// Records how long the listener has taken for an event.
    public void listenerTook(long nanos) {
      lastCallNanos = Math.max(1, nanos);
      slowCalls = nanos < FAST_NANOS ? 0 : Math.min(slowCalls + 1, RECENT_CALLS);
      if (slowCalls == 0) {
        group = fast;
      } else if (slowCalls == RECENT_CALLS) {
        group = slow;
      }
    }

    /// Returns the memory of the page that was kept, if there is one.
    public void release() {
      free(false);
    }

    /// Ends a wait, and all later ones. A page that is being delivered still needs [#release].
    public void close() {
      free(true);
    }

    private void free(boolean closes) {
      List<Claim> granted = new ArrayList<>();
      try (var locked = lock.hold()) {
        closed |= closes;
        if (closes ? state != State.HOLDING : state == State.HOLDING) {
          charged.waiting.remove(this);
          charge(-held);
          state = State.EMPTY;
          grantWaiting(granted);
        }
      }
      granted.forEach(claim -> claim.wake.run());
    }

    private void grantWaiting(List<Claim> granted) {
      for (var all = charged.waiting.iterator(); charged.used < groupBytes && all.hasNext(); ) {
        Claim next = all.next();
        all.remove();
        next.charge(next.awaited);
        next.state = State.GRANTED;
        granted.add(next);
      }
    }

    /// Whether the subscriber's next event has not fitted, and it has yet to be woken.
    public boolean isWaiting() {
      return state == State.WAITING;
    }

    /// The memory that counts for this subscriber.
    public long bytes() {
      return held;
    }
  }
}
