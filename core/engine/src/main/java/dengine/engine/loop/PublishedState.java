package dengine.engine.loop;

import dengine.api.lock.GuardedSet;
import dengine.api.log.SafeLogger;
import dengine.engine.Watching;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/// A state that the event loop publishes, and that any thread may read or subscribe to.
///
/// Each callback is called asynchronously, with one state at a time and in order. A bounded number
/// of states is queued for a slow callback. On overflow, only the newest is kept (*conflation*).
final class PublishedState<T> {

  private static final System.Logger LOG = SafeLogger.of(PublishedState.class.getName());

  private record Versioned<T>(long version, T state) {}

  private final Executor carrier;
  private final int maxWaiting;
  private final GuardedSet<Subscriber> subscribers = new GuardedSet<>();
  private volatile Versioned<T> current;

  /// @param maxWaiting the maximum number of states that wait for one callback; 1 keeps the newest
  ///     only
  PublishedState(T initial, Executor carrier, int maxWaiting) {
    this.current = new Versioned<>(0, initial);
    this.carrier = carrier;
    this.maxWaiting = maxWaiting;
  }

  T current() {
    return current.state;
  }

  /// Called by the event loop only. Readers see the state before any subscriber gets it.
  void publish(T state) {
    Versioned<T> next = new Versioned<>(current.version + 1, state);
    current = next;
    subscribers.forEach(subscriber -> subscriber.offer(next));
  }

  /// Passes the current state to the callback, and then each new one.
  Watching watch(Consumer<T> callback) {
    // First subscribe, then read `current`: what is published in between is then delivered.
    Subscriber subscriber = subscribe(callback);
    subscriber.offer(current);
    return subscriber;
  }

  /// Passes only the states that are published from now on.
  Watching watchNext(Consumer<T> callback) {
    return subscribe(callback);
  }

  private Subscriber subscribe(Consumer<T> callback) {
    Subscriber subscriber = new Subscriber(callback);
    subscribers.add(subscriber);
    return subscriber;
  }

  private final class Subscriber implements Watching {

    private final Consumer<T> callback;

    /// Ascending by version. The list is immutable and gets replaced.
    private final AtomicReference<List<Versioned<T>>> waiting = new AtomicReference<>(List.of());

    private final AtomicInteger pending = new AtomicInteger();
    private volatile boolean closed;

    /// Version of the last delivered state. Owned by the running task.
    private long delivered = Long.MIN_VALUE;

    Subscriber(Consumer<T> callback) {
      this.callback = callback;
    }

    /// Adds a state to deliver. Any thread.
    void offer(Versioned<T> next) {
      waiting.updateAndGet(before -> with(before, next));
      if (pending.getAndIncrement() == 0) {
        carrier.execute(this::run);
      }
    }

    private List<Versioned<T>> with(List<Versioned<T>> before, Versioned<T> next) {
      if (!before.isEmpty() && before.getLast().version >= next.version) {
        return before; // a newer one is there already
      }
      if (before.size() >= maxWaiting) {
        return List.of(next);
      }
      List<Versioned<T>> after = new ArrayList<>(before);
      after.add(next);
      return List.copyOf(after);
    }

    /// Starts no further callback. One that is running may finish.
    @Override
    public void close() {
      closed = true;
      subscribers.remove(this);
    }

    private void run() {
      int seen = -1;
      do {
        seen = pending.get();
        List<Versioned<T>> taken = waiting.getAndUpdate(this::withoutFirst);
        while (!taken.isEmpty()) {
          Versioned<T> next = taken.getFirst();
          if (next.version > delivered && !closed) {
            delivered = next.version;
            deliver(next.state);
          }
          taken = waiting.getAndUpdate(this::withoutFirst);
        }
      } while (!pending.compareAndSet(seen, 0));
    }

    private List<Versioned<T>> withoutFirst(List<Versioned<T>> all) {
      return all.isEmpty() ? all : List.copyOf(all.subList(1, all.size()));
    }

    /// An exception of the callback is the application's mistake and must not reach the engine's
    /// threads.
    private void deliver(T state) {
      try {
        callback.accept(state);
      } catch (Throwable thrown) {
        LOG.log(System.Logger.Level.ERROR, "event=callback-failed", thrown);
      }
    }
  }
}
