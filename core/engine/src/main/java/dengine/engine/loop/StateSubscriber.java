package dengine.engine.loop;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/// Delivers states to one callback, on tasks of their own: one at a time, and never an older state
/// after a newer one. The callback may be slow: a bounded number of states waits for it. When one
/// more arrives, only the newest is kept (*conflation*).
final class StateSubscriber<T> {

  private static final System.Logger LOG = System.getLogger(StateSubscriber.class.getName());

  private record Versioned<T>(long version, T state) {}

  private final Consumer<T> callback;
  private final Executor carrier;
  private final int maxWaiting;

  /// Ascending by version. The list is immutable and gets replaced.
  private final AtomicReference<List<Versioned<T>>> waiting = new AtomicReference<>(List.of());

  private final AtomicInteger pending = new AtomicInteger();
  private volatile boolean closed;

  /// Version of the last delivered state. Owned by the running task.
  private long delivered = Long.MIN_VALUE;

  /// @param maxWaiting most states that wait; 1 keeps the newest only
  StateSubscriber(Consumer<T> callback, Executor carrier, int maxWaiting) {
    this.callback = callback;
    this.carrier = carrier;
    this.maxWaiting = maxWaiting;
  }

  /// Adds a state to deliver. Any thread.
  ///
  /// @param version higher for a newer state
  void offer(long version, T state) {
    Versioned<T> next = new Versioned<>(version, state);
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
  void close() {
    closed = true;
  }

  private void run() {
    int seen = -1;
    do {
      seen = pending.get();
      List<Versioned<T>> taken = waiting.getAndUpdate(StateSubscriber::withoutFirst);
      while (!taken.isEmpty()) {
        Versioned<T> next = taken.getFirst();
        if (next.version > delivered && !closed) {
          delivered = next.version;
          deliver(next.state);
        }
        taken = waiting.getAndUpdate(StateSubscriber::withoutFirst);
      }
    } while (!pending.compareAndSet(seen, 0));
  }

  private static <T> List<Versioned<T>> withoutFirst(List<Versioned<T>> all) {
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
